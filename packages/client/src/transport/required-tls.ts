// Passes a client's TLS options to its transport. A custom transport may encrypt by its own means, so one that does not
// confirm TLS gets a warning instead of a refusal.

import type { Link, LinkEvents, Target, Transport } from './transport.ts';

/** TLS options that `tcpTransport` has applied. They prove TLS even if a wrapping transport omits `Link.secure`. */
export const appliedTls = new WeakSet<object>();

/** Wraps a transport to check that it uses TLS. `wanted` returns the TLS options, or undefined for plain text. */
export function requireTls(transport: Transport, wanted: () => object | undefined): Transport {
  let hasWarned = false;
  return {
    resolve: (host) => transport.resolve(host),
    open(target: Target, events: LinkEvents): Link {
      if (wanted() === undefined) return transport.open(target, events);
      const tls = { ...wanted() };
      const link = transport.open({ ...target, tls }, events);
      if (hasWarned || link.secure === true || appliedTls.has(tls)) return link;
      hasWarned = true;
      console.warn(
        'corral: TLS is configured, but the custom transport may send plain text: apply target.tls and return a link with secure: true',
      );
      return link;
    },
  };
}
