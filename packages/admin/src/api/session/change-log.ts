// A bounded log of one session's watch events. Streams read it at their own pace, so a slow reader loses old events
// instead of consuming memory.

export const changeLimits = { countMax: 2000, charactersMax: 256 << 10 } as const;

export interface Change {
  /** The watch event type, as its number in the client protocol (`eventTypes`). */
  readonly type: number;
  readonly path: string;
  readonly zxid: number;
}

export class ChangeLog {
  /** The retained watch events, oldest first. Of duplicate events, only the last is kept. */
  readonly #changes = new Map<string, Change>();
  #characters = 0;
  /** Changes up to this zxid may have been dropped. */
  droppedUpTo = 0;
  /** The number of event stream subscriptions that read this log. */
  readers = 0;

  get isHeld(): boolean {
    return this.readers > 0;
  }

  readonly record = (type: number, path: string, zxid: number): void => {
    const key = `${type}${path}`;
    if (!this.#changes.delete(key)) this.#characters += key.length;
    this.#changes.set(key, { type, path, zxid });
    if (!this.#isOver(1)) return;
    for (const [oldest, change] of this.#changes) {
      if (!this.#isOver(0.5)) break;
      this.#changes.delete(oldest);
      this.#characters -= oldest.length;
      this.droppedUpTo = change.zxid;
    }
  };

  #isOver(share: number): boolean {
    return this.#changes.size > share * changeLimits.countMax || this.#characters > share * changeLimits.charactersMax;
  }

  /** The changes with `after < zxid <= upTo` that pass the test. */
  between(after: number, upTo: number, isWanted: (change: Change) => boolean): Change[] {
    const found: Change[] = [];
    for (const change of this.#changes.values())
      if (change.zxid > after && change.zxid <= upTo && isWanted(change)) found.push(change);
    return found;
  }
}
