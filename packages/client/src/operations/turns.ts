// How calls compete for a compare-and-set. Those of one client take turns, and clients spread their retries at random.
// The version alone makes a write correct, so a call that is out of turn only wastes an attempt.

import { onAbort } from '../lib/abort.ts';
import type { Clock } from '../lib/clock.ts';
import { deferred } from '../lib/util.ts';

/** An attempt of `takeTurns`. */
export interface Turn {
  /** Number of this attempt, from 1. */
  readonly number: number;
  /** Earlier attempts that took so long that other calls of this client went ahead. */
  readonly lapses: number;
  /** Milliseconds until the deadline. With 0, the call may not have got its turn. */
  readonly timeLeft: number;
}

/** Limits of the waits in `takeTurns`. */
export interface TurnOptions {
  /** Signal that cancels a wait. */
  readonly signal?: AbortSignal | undefined;
  /** Gives the time at which waiting ends, from the time at which this client's calls last made progress on the node. */
  readonly deadline?: ((movedAt: number) => number) | undefined;
}

interface Owner {
  readonly clock: Clock;
  readonly closing: AbortSignal;
}

/** An attempt may never end, or wait for a call behind it. So it lapses after this time, or a few of the usual attempts. */
const turnMs = 1000;
const usualAttemptsMax = 4;
/** A pause lasts up to this many attempts. With more, a new call would have much better odds than an old one. */
const spreadMax = 32;
const pauseMsMax = 5000;
/** In virtual time an attempt takes no time, and a test with a few rivals should need no timer. */
const timelessAttemptsMax = 10;

/** The calls of one client on one node. The first has the turn. */
class Line {
  readonly calls = new Set<Place>();
  movedAt = -Infinity;
  fastestMs: number | undefined;

  get first(): Place | undefined {
    return this.calls.values().next().value;
  }

  advance(): void {
    if (this.first?.isOverdue === true && this.calls.size > 1) this.calls.delete(this.first);
    this.first?.wake?.();
  }
}

/** By the signal `closing`, which all scopes of a client have in common. */
const linesOf = new WeakMap<AbortSignal, Map<string, Line>>();

/**
 * Repeats a compare-and-set until it succeeds, in turn with the client's other calls on that node.
 * @param fullPath path of the node on the server
 * @param attempt reads and writes the node, and returns null if another write came first
 */
export async function takeTurns<T>(
  client: { readonly clock: Clock; readonly closing: AbortSignal },
  fullPath: string,
  attempt: (turn: Turn) => Promise<T | null>,
  options: TurnOptions = {},
): Promise<T> {
  const place = new Place(client, fullPath, options);
  try {
    for (let number = 1; ; number++) {
      await place.untilTurn();
      const { result, ms } = await place.use(() => attempt({ number, lapses: place.lapses, timeLeft: place.timeLeft }));
      if (result !== null) return result;
      const spread = Math.min(4 ** (number - 1) - 1, spreadMax) * Math.max(ms, number < timelessAttemptsMax ? 0 : 1);
      await place.pause(client.clock.random() * Math.min(spread, pauseMsMax));
    }
  } finally {
    place.leave();
  }
}

/** The place of one call in its line. */
class Place {
  isOverdue = false;
  wake?: () => void;
  lapses = 0;
  readonly #owner: Owner;
  readonly #lines: Map<string, Line>;
  readonly #path: string;
  readonly #options: TurnOptions;
  #line: Line;
  #movedAt: number;

  constructor(owner: Owner, path: string, options: TurnOptions) {
    this.#owner = owner;
    this.#lines = linesOf.get(owner.closing) ?? new Map<string, Line>();
    linesOf.set(owner.closing, this.#lines);
    this.#path = path;
    this.#options = options;
    this.#movedAt = owner.clock.now();
    this.#line = this.#join();
  }

  get timeLeft(): number {
    const deadline = this.#options.deadline?.(Math.max(this.#movedAt, this.#line.movedAt)) ?? Infinity;
    return Math.max(0, deadline - this.#owner.clock.now());
  }

  untilTurn(): Promise<void> {
    return this.#wait(() => (this.#line.first === this ? 0 : Infinity));
  }

  async use<T>(attempt: () => Promise<T>): Promise<{ readonly result: T; readonly ms: number }> {
    const { clock } = this.#owner;
    const line = this.#line;
    const startedAt = clock.now();
    const cancel = clock.after(Math.max(turnMs, usualAttemptsMax * (line.fastestMs ?? 0)), () => {
      this.isOverdue = true;
      line.advance();
    });
    const result = await attempt().finally(cancel);
    this.isOverdue = false;
    this.#movedAt = clock.now();
    const ms = this.#movedAt - startedAt;
    line.movedAt = Math.max(line.movedAt, this.#movedAt);
    line.fastestMs = Math.min(line.fastestMs ?? ms, ms);
    return { result, ms };
  }

  /** Keeps the turn, or the client's next call would meet the same rivals. After a lapse, the line is the pause. */
  async pause(ms: number): Promise<void> {
    if (!this.#line.calls.has(this)) {
      this.lapses++;
      this.#line = this.#join();
      return;
    }
    const { clock } = this.#owner;
    const end = clock.now() + ms;
    this.#line.movedAt = Math.max(this.#line.movedAt, end);
    await this.#wait(() => end - clock.now());
  }

  leave(): void {
    const line = this.#line;
    if (!line.calls.delete(this)) return;
    if (line.calls.size === 0) this.#lines.delete(this.#path);
    else line.advance();
  }

  #join(): Line {
    const line = this.#lines.get(this.#path) ?? new Line();
    this.#lines.set(this.#path, line);
    line.calls.add(this);
    line.advance();
    return line;
  }

  /** Also ends when the client closes, so that the next request reports that. */
  async #wait(msLeft: () => number): Promise<void> {
    const { clock, closing } = this.#owner;
    const { signal } = this.#options;
    for (;;) {
      signal?.throwIfAborted();
      const ms = Math.min(msLeft(), this.timeLeft);
      if (ms <= 0 || closing.aborted) return;
      const { promise, resolve } = deferred<void>();
      this.wake = resolve;
      const stops = [onAbort(signal, resolve), onAbort(closing, resolve)];
      if (ms !== Infinity) stops.push(clock.after(ms, resolve));
      await promise;
      for (const stop of stops) stop();
    }
  }
}
