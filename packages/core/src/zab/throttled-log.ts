// Lines for the log that anybody on the network could cause, as often as they like: each is written once, and what is like
// it is then only counted and told from time to time.

import type { EnsembleNote } from '../contract/effects.ts';

type Facts = NonNullable<EnsembleNote['facts']>;

/** Lines of one kind are counted for so long, in milliseconds. */
const pauseMs = 60_000;
/** So many lines of one kind are news within that time, where each of them may be something an operator has to know. */
export const newsMax = 5;
/** Kinds that are remembered; whoever invents more within a pause is not told of. */
const kindsMax = 256;

export class RepeatedNotes {
  readonly #note: (level: EnsembleNote['level'], message: string, facts: Facts) => void;
  readonly #kinds = new Map<string, { since: number; told: number; untold: number }>();

  constructor(note: (level: EnsembleNote['level'], message: string, facts: Facts) => void) {
    this.#note = note;
  }

  /**
   * Tells it, unless the same `kind` was told `often` times within the last minute. `kind` must not hold what changes every
   * time, nor a name that anybody can invent.
   */
  tell(
    now: number,
    kind: string,
    level: EnsembleNote['level'],
    message: string,
    facts: Facts = {},
    often: 1 | typeof newsMax = 1,
  ): void {
    const known = this.#kinds.get(kind);
    const isRecent = known !== undefined && now - known.since < pauseMs;
    if (isRecent && known.told >= often) return void known.untold++;
    if (isRecent) known.told++;
    else {
      if (known === undefined && !this.#hasRoom(now)) return;
      this.#kinds.set(kind, { since: now, told: 1, untold: 0 });
    }
    const untold = isRecent ? 0 : (known?.untold ?? 0);
    this.#note(level, message, untold > 0 ? { ...facts, alsoBefore: untold } : facts);
  }

  #hasRoom(now: number): boolean {
    if (this.#kinds.size < kindsMax) return true;
    for (const [kind, { since }] of this.#kinds) if (now - since >= pauseMs) this.#kinds.delete(kind);
    return this.#kinds.size < kindsMax;
  }

  /** Something that is news the first time, and after that, as one of many `tries`, only from time to time. */
  try(now: number, level: EnsembleNote['level'], message: string, tries: number, facts: Facts = {}): void {
    if (tries <= 1) this.#note(level, message, facts);
    else this.tell(now, message.replace(/\d+/g, ''), level, message, { ...facts, tries });
  }

  /** The next one of this kind is news again. */
  forget(kind: string): void {
    this.#kinds.delete(kind);
  }
}
