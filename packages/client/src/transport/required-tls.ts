// Passes a client's TLS options to its transport. A custom transport may encrypt by its own means, so one that does not
// confirm TLS gets a warning instead of a refusal.

import type { Link, LinkEvents, Target, Transport } from './transport.ts';

/** Values of `Target.tls` that `tcpTransport` has applied. A transport that wraps its links may drop `Link.secure`. */
export const appliedTls = new WeakSet<object>();

/** `wanted` returns the TLS options, or undefined if plain text is allowed. */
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
