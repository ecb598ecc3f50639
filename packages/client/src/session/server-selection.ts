// Server selection: tries one address after another, and backs off when a whole round has failed. It starts again when
// an established connection is lost.
//
//   idle -> dialing -> handshaking -> (authenticating) -> (syncing) -> live -> backoff -> dialing ...   any -> closed
//
// An attempt keeps its full time unless another server proves better. A short limit would fail slow handshakes, two
// connect requests would race for the session, and asking all servers would multiply a reconnect storm.

import { Silence } from '../lib/connect-errors.ts';
import type { EffectQueue, SessionOptions } from './session-events.ts';

export type Phase =
  | { readonly kind: 'idle' | 'closed' }
  | { readonly kind: 'dialing' | 'handshaking'; readonly link: number; readonly since: number; readonly until: number }
  | {
      readonly kind: 'authenticating' | 'syncing';
      readonly link: number;
      readonly readOnly: boolean;
      readonly until: number;
    }
  | { readonly kind: 'live'; readonly link: number; readonly since: number; readonly readOnly: boolean }
  | { readonly kind: 'backoff'; readonly until: number };

/** Only a connection that lasted this long resets the backoff. This prevents tight reconnect loops. */
const stableMs = 1000;

export class ServerSelection {
  readonly #options: SessionOptions;
  readonly #effects: EffectQueue;
  #phase: Phase = { kind: 'idle' };
  #links = 0;
  #attempt = 0;

  constructor(options: SessionOptions, effects: EffectQueue) {
    this.#options = options;
    this.#effects = effects;
  }

  get phase(): Phase {
    return this.#phase;
  }

  /** The phase of the connection with id `link`; undefined if that connection is no longer the current one. */
  phaseOf(link: number): Extract<Phase, { readonly link: number }> | undefined {
    const phase = this.#phase;
    return 'link' in phase && phase.link === link ? phase : undefined;
  }

  /** Connects to the next server address. */
  dial(now: number): void {
    const link = ++this.#links;
    this.#phase = { kind: 'dialing', link, since: now, until: now + this.#options.attemptTimeoutMs };
    this.#effects.add({ kind: 'dial', link });
  }

  /** True while connection `link` is being opened. A DNS result that arrives later must be ignored. */
  awaits(link: number): boolean {
    return this.#phase.kind === 'dialing' && this.#phase.link === link;
  }

  /** Sends the connect request once the socket is open. */
  handshake(connectRequest: Uint8Array, now: number): void {
    if (this.#phase.kind !== 'dialing') return;
    this.#phase = { ...this.#phase, kind: 'handshaking', since: now };
    this.#effects.send(this.#phase.link, connectRequest, now);
  }

  /** The server has accepted the session; authentication or the `sync` of a probe comes next. */
  prepare(kind: 'authenticating' | 'syncing', link: number, readOnly: boolean, now: number): void {
    this.#phase = { kind, link, readOnly, until: now + this.#options.attemptTimeoutMs };
  }

  /** The connection is ready for calls. */
  found(link: number, readOnly: boolean, now: number): void {
    this.#phase = { kind: 'live', link, since: now, readOnly };
  }

  /** Starts the backoff after a lost connection or a failed round. Returns false if the retry policy gives up. */
  backOff(cause: Error | null, now: number, maxMs: number | undefined): boolean {
    const phase = this.#phase;
    const wasStable = phase.kind === 'live' && now - phase.since >= stableMs;
    this.#attempt = wasStable ? 0 : this.#attempt + 1;
    const delay = this.#options.retry(this.#attempt, this.#options.random, maxMs);
    if (delay === null) return false;
    this.#phase = { kind: 'backoff', until: now + delay };
    this.#effects.add({ kind: 'reconnecting', attempt: this.#attempt, delay, cause });
    return true;
  }

  /** Closes an attempt that the server has not answered, and only then begins the next. */
  leave(link: number, now: number): void {
    const kind = this.phaseOf(link)?.kind;
    if (kind !== 'dialing' && kind !== 'handshaking') return;
    this.#effects.disconnect(link, null);
    this.dial(now);
  }

  /** Ends the current backoff early. */
  skipBackoff(now: number): void {
    if (this.#phase.kind === 'backoff') this.#phase = { kind: 'backoff', until: now };
  }

  /** Dials when the backoff has ended, or abandons an attempt that has timed out. */
  wake(now: number): void {
    const phase = this.#phase;
    if (!('until' in phase) || now < phase.until) return;
    if (phase.kind === 'backoff') return this.dial(now);
    const what = phase.kind === 'dialing' ? 'no connection' : `no answer while ${phase.kind}`;
    this.#effects.disconnect(phase.link, new Silence(`${what} within ${this.#options.attemptTimeoutMs} ms`));
  }

  /** Disconnects permanently. Returns false if already closed. */
  end(): boolean {
    const phase = this.#phase;
    if (phase.kind === 'closed') return false;
    if ('link' in phase) this.#effects.disconnect(phase.link, null);
    this.#phase = { kind: 'closed' };
    return true;
  }
}
