// A client that asks for TLS sends nothing over a connection without it, whichever transport it has.

import type { Link, LinkEvents, Target, Transport } from './transport.ts';

/** Values of `Target.tls` that `tcpTransport` has applied. A transport that wraps its links may drop `Link.secure`. */
export const appliedTls = new WeakSet<object>();

/** `wanted` returns the TLS options, or undefined if plain text is allowed. */
export function requireTls(transport: Transport, wanted: () => object | undefined): Transport {
  return {
    resolve: (host) => transport.resolve(host),
    open(target: Target, events: LinkEvents): Link {
      if (wanted() === undefined) return transport.open(target, events);
      const tls = { ...wanted() };
      const link = transport.open({ ...target, tls }, events);
      if (link.secure === true || appliedTls.has(tls)) return link;
      link.close();
      const error = new TypeError(
        'TLS is required, but the custom transport does not confirm it: apply target.tls and return a link with secure: true',
      );
      throw Object.assign(error, { code: 'ERR_TLS_REFUSED' });
    },
  };
}
