// Passes a client's TLS options to its transport, and sends nothing over a link that does not confirm them.

import type { Link, LinkEvents, Target, Transport } from './transport.ts';

/** TLS options that `tcpTransport` has applied. They prove TLS even if a wrapping transport omits `Link.secure`. */
export const appliedTls = new WeakSet<object>();

const unconfirmed =
  'TLS is configured, but the custom transport may send plain text: apply target.tls and return a link with secure: true';

/** Wraps a transport to check that it uses TLS. `wanted` returns the TLS options, or undefined for plain text. */
export function requireTls(transport: Transport, wanted: () => object | undefined): Transport {
  return {
    resolve: (host) => transport.resolve(host),
    open(target: Target, events: LinkEvents): Link {
      if (wanted() === undefined) return transport.open(target, events);
      const tls = { ...wanted() };
      // Checked this late, because a wrapper may call `tcpTransport` only after it has returned its own link.
      const opened = (): void => {
        if (link.secure === true || appliedTls.has(tls)) return events.opened();
        link.close();
        events.closed(new Error(unconfirmed));
      };
      const link = transport.open({ ...target, tls }, { ...events, opened });
      return link;
    },
  };
}
