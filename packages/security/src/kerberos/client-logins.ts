// Paces the Kerberos tokens of clients. Few are verified at a time, so a burst of logins neither fills an event loop
// turn nor delays the logins of members. A connection has at most one token here.

import { gssapiTokenBytesMax } from '@corral/protocol';
import type { DeferredSaslStep, DeferredToken, SaslAcceptor } from '@corral/protocol';
import { startsKerberos } from './kerberos.ts';
import type { KerberosAcceptor } from './kerberos.ts';

const inFlightMax = 8;
const waitingBytesMax = 32 << 20;

interface Waiting {
  readonly request: DeferredToken;
  readonly token: Uint8Array;
  readonly accept: KerberosAcceptor;
}

export class ClientLogins {
  /** Passes the result of verifying a token to the engine. Never called while the engine is handling another event. */
  answer: (request: DeferredToken, step: DeferredSaslStep) => void = () => undefined;
  readonly #waiting: Waiting[] = [];
  #waitingBytes = 0;
  #inFlight = 0;

  /** Returns the server's side of a SASL login. The client's first token selects Kerberos or DIGEST-MD5. */
  acceptor(accept: KerberosAcceptor, digest: SaslAcceptor | undefined): SaslAcceptor {
    let isKerberos: boolean | undefined;
    const defer = (token: Uint8Array, request: DeferredToken): boolean => {
      const isFirst = isKerberos === undefined;
      isKerberos ??= digest === undefined || startsKerberos(token);
      if (!isKerberos) return false;
      // Copy at most one byte more than the size limit: that is enough for an oversized token to be refused.
      this.#add({ request, accept, token: new Uint8Array(token.subarray(0, gssapiTokenBytesMax + 1)) }, isFirst);
      return true;
    };
    return Object.assign((token: Uint8Array) => digest!(token), { defer });
  }

  #add(waiting: Waiting, isFirst: boolean): void {
    if (this.#waitingBytes > waitingBytesMax) {
      const reason = `more than ${waitingBytesMax} bytes of Kerberos tokens are waiting`;
      return queueMicrotask(() => this.answer(waiting.request, { kind: 'aborted', reason }));
    }
    this.#waitingBytes += waiting.token.length;
    // Logins in progress go first: otherwise, all logins of a burst would finish late.
    if (isFirst) this.#waiting.push(waiting);
    else this.#waiting.unshift(waiting);
    if (this.#inFlight < inFlightMax) void this.#drain();
  }

  async #drain(): Promise<void> {
    this.#inFlight++;
    for (let next = this.#waiting.shift(); next !== undefined; next = this.#waiting.shift()) {
      this.#waitingBytes -= next.token.length;
      if (!next.request.connection.isOpen) continue;
      const step = await next.accept(next.token);
      this.answer(next.request, step);
    }
    this.#inFlight--;
  }
}
