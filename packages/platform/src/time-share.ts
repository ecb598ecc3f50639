// Shares a thread between ordinary requests and bulk work, such as a snapshot or a burst of reconnects. Bulk work runs in
// short slices. While requests arrive, it also pauses between them, because a write passes the event loop several times.
//
// The share grows where a pause would do harm, as before a waiting session could expire.

import { performance } from 'node:perf_hooks';
import { setImmediate, setTimeout } from 'node:timers/promises';

/** The lanes take turns, so that a burst in one does not starve the others. */
export type Lane = 'files' | 'scans' | 'requests' | 'handshakes';

export interface LoopClock {
  now(): number;
  /** The total time that the event loop has waited for events. */
  idleMs(): number;
  /** Resolves after the next I/O poll. */
  turn(): Promise<void>;
  sleep(ms: number): Promise<void>;
}

/** Milliseconds of bulk work that each millisecond outside it earns. */
const ratio = 1 / 4;
/** The ratio grows by 1 for each such time that a slice is overdue, so that pauses expire no session. */
const urgentMs = 2000;
/** File work that stays behind reaches half of the thread after this time, so that a backup overtakes the writes. */
const behind = { fullMs: 60_000, gapMs: 100 };
/** Slices grow with the turns of the event loop, or bulk work would starve on a saturated server. */
export const sliceMs = { min: 0.5, max: 5 } as const;
/** Limits the pause after a slice that could not be split, or that included a garbage collection. */
const debtMsMax = 15;
/** The thread is busy for this long after a request. */
const quietMs = 3;
/** Requests on a newer connection do not pause handshakes, or a burst of connections would delay itself. */
const newConnectionMs = 1000;
/** Deferred work pauses for a multiple of each step's duration, until no request has arrived for `idleMs`. */
const deferral = { factor: 19, pauseMsMax: 2000, idleMs: 250 };

interface Waiter {
  readonly since: number;
  readonly resume: () => void;
}

/** Called from a microtask, resolves when all others have run. */
const microtasks = (): Promise<void> => new Promise((resolve) => process.nextTick(resolve));

export class TimeShare {
  /** The time of the last request, and of the last one on a connection that is not new. */
  #requestAt = -Infinity;
  #establishedRequestAt = -Infinity;
  readonly #clock: LoopClock;
  /** The lanes that have waiters, in the order of their turns. */
  readonly #lanes = new Map<Lane, Waiter[]>();
  #isRunning = false;
  #wake: (() => void) | undefined;
  #creditMs = 0;
  #earnedAt = 0;
  #idleMs = 0;
  /** The latest period in which file work used up every slice. */
  readonly #behind = { from: 0, to: -Infinity };

  constructor(clock: LoopClock) {
    this.#clock = clock;
  }

  /** Notes a request, or a packet from a peer. */
  requested(now: number, connectedAt = -Infinity): void {
    this.#requestAt = now;
    if (now - connectedAt >= newConnectionMs) this.#establishedRequestAt = now;
  }

  /** False while even a slow client sends requests. */
  get isIdle(): boolean {
    return this.#clock.now() - this.#requestAt > deferral.idleMs;
  }

  /** The pause of work that no client waits for, after a step that took `stepMs`. */
  deferralMs(stepMs: number): number {
    return this.isIdle ? 0 : Math.min(deferral.factor * stepMs, deferral.pauseMsMax);
  }

  /** Resolves when the caller may do a piece of work. Everything up to its next I/O or `slice` is charged. */
  slice(lane: Lane): Promise<void> {
    return new Promise((resume) => {
      const waiters = this.#lanes.get(lane) ?? [];
      waiters.push({ since: this.#clock.now(), resume });
      this.#lanes.set(lane, waiters);
      if (!this.#isRunning) void this.#run();
    });
  }

  /** Ends the current pause, for a caller whose queue is about to overflow. */
  hurry(): void {
    this.#creditMs = Math.max(this.#creditMs, sliceMs.min);
    this.#wake?.();
  }

  async #run(): Promise<void> {
    const clock = this.#clock;
    this.#isRunning = true;
    while (this.#lanes.size > 0) {
      await clock.turn();
      this.#earn();
      if (this.#creditMs <= 0) await Promise.race([clock.sleep(1), new Promise<void>((wake) => (this.#wake = wake))]);
      while (this.#creditMs > 0 && this.#lanes.size > 0) {
        this.#next().resume();
        await microtasks();
        this.#creditMs = Math.max(-debtMsMax, this.#creditMs - this.#elapsed());
      }
      if (this.#lanes.has('files')) this.#noteBehind(this.#earnedAt);
    }
    this.#isRunning = false;
  }

  #noteBehind(now: number): void {
    if (now - this.#behind.to > behind.gapMs) this.#behind.from = now;
    this.#behind.to = now;
  }

  #elapsed(): number {
    const before = this.#earnedAt;
    this.#earnedAt = this.#clock.now();
    return this.#earnedAt - before;
  }

  #earn(): void {
    const elapsed = this.#elapsed();
    const now = this.#earnedAt;
    const oldest = Math.min(...[...this.#lanes.values()].map(([{ since }]) => since));
    const behindMs = now - this.#behind.to > behind.gapMs ? 0 : now - this.#behind.from;
    const share = elapsed * (Math.max(ratio, Math.min(1, behindMs / behind.fullMs)) + (now - oldest) / urgentMs);
    const idleBefore = this.#idleMs;
    this.#idleMs = this.#clock.idleMs();
    // Scans may take half of the spare time, or change streams would never catch up with a moderate load.
    const earned = this.#lanes.has('scans') ? Math.max(share, this.#idleMs - idleBefore) : share;
    const limit = Math.max(sliceMs.min, Math.min(earned, elapsed, sliceMs.max));
    const areClientsWaiting = this.#lanes.has('handshakes') || this.#lanes.has('requests');
    const requestAt = areClientsWaiting ? this.#establishedRequestAt : this.#requestAt;
    this.#creditMs = now - requestAt <= quietMs ? Math.min(limit, this.#creditMs + earned) : limit;
  }

  #next(): Waiter {
    const [[lane, waiters]] = this.#lanes;
    this.#lanes.delete(lane);
    if (waiters.length > 1) this.#lanes.set(lane, waiters);
    return waiters.shift()!;
  }
}

/** The event loop belongs to the thread, so all of its servers share this. */
export const timeShare: TimeShare = new TimeShare({
  now: () => performance.now(),
  idleMs: () => performance.eventLoopUtilization().idle,
  turn: setImmediate,
  sleep: setTimeout,
});
