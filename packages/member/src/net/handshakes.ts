// Pending TLS and SASL handshakes, limited in duration and number. At the limit, the oldest handshake of the address
// with the most is evicted, so idle connections cannot lock out other clients.

import { timeShare } from '@corral/platform';
import { plainAddress } from './client.ts';
import type { PendingSocket } from './client.ts';
import { NothingSent } from './tls.ts';

export interface HandshakeOptions {
  /** Maximum number of concurrent handshakes; 0 or less means no limit. */
  readonly max: number;
  readonly timeoutMs: number;
  readonly failed: (address: string, reason: string) => void;
}

type Abort = (reason?: string) => void;

export class Handshakes {
  readonly #options: HandshakeOptions;
  readonly #byAddress = new Map<string, Set<Abort>>();
  size = 0;
  failures = 0;
  /** How many of the `failures` were pending handshakes evicted to make room for newer ones. */
  displaced = 0;

  constructor(options: HandshakeOptions) {
    this.#options = options;
  }

  from(address: string): number {
    return this.#byAddress.get(address)?.size ?? 0;
  }

  /** Tracks the handshake `work`: calls `done` if it succeeds before the timeout, else destroys the socket. */
  run<T>(socket: PendingSocket, work: Promise<T>, done: (result: T) => void): void {
    const { max, timeoutMs, failed } = this.#options;
    if (max > 0 && this.size >= max) this.#evictOldest();
    if (max > 0 && this.size >= max / 2) timeShare.hurry();
    const address = plainAddress(socket.remoteAddress ?? '');
    const own = this.#byAddress.get(address) ?? new Set();
    const end = (): boolean => {
      if (!own.delete(abort)) return false;
      if (own.size === 0) this.#byAddress.delete(address);
      this.size--;
      clearTimeout(timer);
      return true;
    };
    const abort: Abort = (reason) => {
      if (!end()) return;
      socket.destroy();
      if (reason === undefined) return;
      this.failures++;
      failed(address, reason);
    };
    const timer = setTimeout(() => abort(`the peer did not finish the handshake within ${timeoutMs} ms`), timeoutMs);
    this.#byAddress.set(address, own.add(abort));
    this.size++;
    socket.on('error', () => socket.destroy());
    work.then(
      (result) => end() && done(result),
      (error: unknown) => abort(error instanceof NothingSent ? undefined : (error as Error).message),
    );
  }

  #evictOldest(): void {
    const [oldest] = [...this.#byAddress.values()].reduce((most, one) => (one.size > most.size ? one : most));
    this.displaced++;
    oldest(`more than ${this.#options.max} handshakes are unfinished, so this connection was closed to make room`);
  }

  abortAll(): void {
    for (const aborts of this.#byAddress.values()) for (const abort of aborts) abort();
  }
}
