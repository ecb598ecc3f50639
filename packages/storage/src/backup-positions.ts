// Remembers how far each backup has fetched the log, so that a purge spares the rest, and when one last succeeded.

const hourMs = 3_600_000;
/** A daily backup may miss a run. One that has ended must not hold logs forever. */
const keptHours = 50;
const backupsMax = 16;

export interface BackupPosition {
  readonly backup: string;
  readonly zxid: number;
  /** For how long the server has run since the last fetch. No backup can reach a server that is down. */
  readonly idleHours: number;
}

export class BackupPositions {
  /** The most recent fetch is last. */
  readonly #positions = new Map<string, { readonly zxid: number; readonly at: number }>();
  #succeededAt: number | undefined;

  constructor(stored: readonly BackupPosition[] = []) {
    for (const { backup, zxid, idleHours } of stored)
      this.#positions.set(backup, { zxid, at: performance.now() - idleHours * hourMs });
  }

  succeeded(): void {
    this.#succeededAt = Date.now();
  }

  /** In milliseconds since 1970; undefined if no backup has reported a success since this server started. */
  get succeededAt(): number | undefined {
    return this.#succeededAt;
  }

  fetched(backup: string, zxid: number): void {
    this.#positions.delete(backup);
    this.#positions.set(backup, { zxid, at: performance.now() });
    if (this.#positions.size > backupsMax) this.#positions.delete(this.#positions.keys().next().value!);
  }

  get positions(): BackupPosition[] {
    return [...this.#positions]
      .map(([backup, { zxid, at }]) => ({ backup, zxid, idleHours: Math.floor((performance.now() - at) / hourMs) }))
      .filter(({ idleHours }) => idleHours < keptHours);
  }

  get zxids(): number[] {
    return this.positions.map(({ zxid }) => zxid);
  }
}
