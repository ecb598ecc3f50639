// Recent periods in which this server could not serve: event loop stalls and elections. A session autopsy uses them to
// explain an expiry. All times are monotonic.

export interface OutageRecord {
  readonly kind: 'stall' | 'election';
  readonly from: number;
  /** End of the outage; Infinity while it is ongoing. */
  to: number;
}

/** Timer interval. A timer that is late by a whole interval counts as a stall. */
const beatMs = 100;
const keptMax = 256;
const shownMax = 16;

export class Outages {
  readonly #kept: OutageRecord[] = [];
  #election: OutageRecord | undefined;
  #beatDue = Infinity;

  /** Begins to watch the event loop. Returns a function that stops it. */
  watch(clock: () => number): () => void {
    const beat = (): void => {
      const now = clock();
      this.#detectStall(now);
      this.#beatDue = now + beatMs;
    };
    beat();
    const timer = setInterval(beat, beatMs).unref();
    return () => {
      clearInterval(timer);
      this.#beatDue = Infinity;
    };
  }

  leaderChanged(hasLeader: boolean, now: number): void {
    this.#detectStall(now);
    if (!hasLeader) this.#election ??= this.#add({ kind: 'election', from: now, to: Infinity });
    else if (this.#election !== undefined) {
      this.#election.to = now;
      this.#election = undefined;
    }
  }

  /** Total stall time between `from` and `to`. */
  stalledMs(from: number, to: number): number {
    this.#detectStall(to);
    let sum = 0;
    for (const outage of this.#kept)
      if (outage.kind === 'stall' && outage.to > from)
        sum += Math.max(0, Math.min(outage.to, to) - Math.max(outage.from, from));
    return sum;
  }

  /** The longest outages that ended at or after `from`, oldest first. */
  since(from: number, now: number): readonly OutageRecord[] {
    this.#detectStall(now);
    const length = (outage: OutageRecord): number => Math.min(outage.to, now) - outage.from;
    const found = this.#kept.filter(({ to }) => to >= from);
    if (found.length <= 1) return found;
    if (found.length > shownMax) found.sort((a, b) => length(b) - length(a)).length = shownMax;
    return found.toSorted((a, b) => a.from - b.from);
  }

  /** Records an event loop stall if the timer is overdue. Queries call it first: they may run before the late timer. */
  #detectStall(now: number): void {
    if (now - this.#beatDue < beatMs) return;
    this.#add({ kind: 'stall', from: this.#beatDue, to: now });
    this.#beatDue = now;
  }

  #add(outage: OutageRecord): OutageRecord {
    // When the list is full, drop its oldest outage, unless that is the election still in progress.
    if (this.#kept.push(outage) > keptMax) this.#kept.splice(this.#kept[0] === this.#election ? 1 : 0, 1);
    return outage;
  }
}
