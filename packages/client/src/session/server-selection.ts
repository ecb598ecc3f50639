// The search for a server: one address after the other, and a pause when none of them was of use. It ends with a link on
// which calls are answered, and begins anew when that breaks.
//
//   idle -> dialing -> greeting -> (authenticating) -> live -> (link broke) -> resting -> dialing ...   any -> closed

import type { EffectQueue, SessionOptions } from './session-events.ts';

export type Phase =
  | { readonly kind: 'idle' | 'closed' }
  | { readonly kind: 'dialing' | 'greeting'; readonly link: number; readonly since: number; readonly until: number }
  | { readonly kind: 'authenticating'; readonly link: number; readonly readOnly: boolean; readonly until: number }
  | { readonly kind: 'live'; readonly link: number; readonly since: number; readonly readOnly: boolean }
  | { readonly kind: 'resting'; readonly until: number };

/** A link that breaks sooner than this after its greeting counts as a failed attempt: no tight loops. */
const stableMs = 1000;

export class Search {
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

  /** The phase of this link; undefined when it was given up. */
  phaseOf(link: number): Extract<Phase, { readonly link: number }> | undefined {
    const phase = this.#phase;
    return 'link' in phase && phase.link === link ? phase : undefined;
  }

  /** Dials the next address. */
  dial(now: number): void {
    const link = ++this.#links;
    this.#phase = { kind: 'dialing', link, since: now, until: now + this.#options.attemptTimeoutMs };
    this.#effects.add({ kind: 'dial', link });
  }

  /** True while this link is the one being dialled: a name that resolves too late opens nothing. */
  awaits(link: number): boolean {
    return this.#phase.kind === 'dialing' && this.#phase.link === link;
  }

  /** Somebody answers at the address: `greeting` asks for the session. */
  greet(greeting: Uint8Array, now: number): void {
    if (this.#phase.kind !== 'dialing') return;
    this.#phase = { ...this.#phase, kind: 'greeting', since: now };
    this.#effects.send(this.#phase.link, greeting, now);
  }

  /** The server has taken the session, and has to know the client before it is asked for more. */
  authenticate(link: number, readOnly: boolean, now: number): void {
    this.#phase = { kind: 'authenticating', link, readOnly, until: now + this.#options.attemptTimeoutMs };
  }

  /** This server answers calls. */
  found(link: number, readOnly: boolean, now: number): void {
    this.#phase = { kind: 'live', link, since: now, readOnly };
  }

  /** The link broke, or no address was of use: pauses, the longer the more often. Returns false when no attempt is left. */
  rest(cause: Error | null, now: number): boolean {
    const phase = this.#phase;
    const wasStable = phase.kind === 'live' && now - phase.since >= stableMs;
    this.#attempt = wasStable ? 0 : this.#attempt + 1;
    const delay = this.#options.retry(this.#attempt, this.#options.random);
    if (delay === null) return false;
    this.#phase = { kind: 'resting', until: now + delay };
    this.#effects.add({ kind: 'reconnecting', attempt: this.#attempt, delay, cause });
    return true;
  }

  /** There is no reason to rest any longer. */
  hurry(now: number): void {
    if (this.#phase.kind === 'resting') this.#phase = { kind: 'resting', until: now };
  }

  /** Goes on when a pause is over, or when a server has had its time. */
  wake(now: number): void {
    const phase = this.#phase;
    if (!('until' in phase) || now < phase.until) return;
    if (phase.kind === 'resting') return this.dial(now);
    const what = phase.kind === 'dialing' ? 'no connection' : `no answer while ${phase.kind}`;
    this.#effects.hangUp(phase.link, new Error(`${what} within ${this.#options.attemptTimeoutMs} ms`));
  }

  /** Leaves the link and looks for no other. Returns whether this is news. */
  end(): boolean {
    const phase = this.#phase;
    if (phase.kind === 'closed') return false;
    if ('link' in phase) this.#effects.hangUp(phase.link, null);
    this.#phase = { kind: 'closed' };
    return true;
  }
}
