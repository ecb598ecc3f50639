// Rate-limits log lines that any host on the network can trigger. Repeats are suppressed, and their count is added to
// the next line of the same kind.

import type { EnsembleNote } from '../contract/effects.ts';

type NoteFields = NonNullable<EnsembleNote['fields']>;

/** Length of the rate limit window. */
const pauseMs = 60_000;
/** Log lines allowed per message kind and rate limit window, where every occurrence may matter to an operator. */
export const burstMax = 5;
/** Limit on distinct kinds of log message tracked. Further kinds are dropped until a rate limit window expires. */
const kindsMax = 256;

/** Lines per kind and window. `distinct` allows `burstMax` different ones, so that retries do not hide a new cause. */
type Often = 1 | typeof burstMax | 'distinct';

const isSuppressed = (logged: readonly string[], text: string, often: Often): boolean =>
  often === 'distinct' ? logged.length >= burstMax || logged.includes(text) : logged.length >= often;

export class RepeatedNotes {
  readonly #note: (level: EnsembleNote['level'], message: string, fields: NoteFields) => void;
  readonly #kinds = new Map<string, { since: number; logged: string[]; suppressed: number }>();

  constructor(note: (level: EnsembleNote['level'], message: string, fields: NoteFields) => void) {
    this.#note = note;
  }

  /**
   * Logs a line, unless its `kind` was already logged `often` times in this minute. `kind` must not contain values that
   * vary each time or that a peer can choose.
   */
  write(
    now: number,
    kind: string,
    level: EnsembleNote['level'],
    message: string,
    fields: NoteFields = {},
    often: Often = 1,
  ): void {
    const known = this.#kinds.get(kind);
    const isRecent = known !== undefined && now - known.since < pauseMs;
    const text = often === 'distinct' ? message + JSON.stringify(fields) : '';
    if (isRecent && isSuppressed(known.logged, text, often)) return void known.suppressed++;
    if (isRecent) known.logged.push(text);
    else {
      if (known === undefined && !this.#hasRoom(now)) return;
      this.#kinds.set(kind, { since: now, logged: [text], suppressed: 0 });
    }
    const suppressed = isRecent ? 0 : (known?.suppressed ?? 0);
    this.#note(level, message, suppressed > 0 ? { ...fields, alsoBefore: suppressed } : fields);
  }

  #hasRoom(now: number): boolean {
    if (this.#kinds.size < kindsMax) return true;
    for (const [kind, { since }] of this.#kinds) if (now - since >= pauseMs) this.#kinds.delete(kind);
    return this.#kinds.size < kindsMax;
  }

  /** Logs a message about a retried operation: always while `tries` is at most 1, then rate-limited. */
  try(now: number, level: EnsembleNote['level'], message: string, tries: number, fields: NoteFields = {}): void {
    if (tries <= 1) this.#note(level, message, fields);
    else this.write(now, message.replace(/\d+/g, ''), level, message, { ...fields, tries });
  }
}
