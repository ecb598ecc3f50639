// The changes that a start makes on the disk. They begin after everything was read well: a refused start leaves all as it was.

import { markBytes, readMark } from './durable-mark.ts';
import { sectorBytes } from './log-scanner.ts';
import { forgetNewestLog, isListed } from './newest-log.ts';
import type { Files, HistoryDirs } from './files.ts';

export class Repairs {
  readonly #files: Files;
  readonly #dirs: HistoryDirs;
  /** Paths that the state rests on. */
  readonly #used = new Set<string>();
  readonly #removed = new Set<string>();
  readonly #rewrites: (() => void)[] = [];
  readonly #changes: (() => void)[] = [];
  /** Messages for the operator, in the order of the findings. */
  readonly notes: string[] = [];

  constructor(files: Files, dirs: HistoryDirs) {
    this.#files = files;
    this.#dirs = dirs;
  }

  /** The state rests on this file. */
  uses(path: string): void {
    this.#used.add(path);
  }

  /**
   * The log ends at `end`. If a mark follows, the disk may never have confirmed the last batch. After a failed fsync the
   * cache still shows that batch and treats it as written, so another fsync alone would not make it durable.
   */
  confirmLastBatch(path: string, end: number): void {
    const start = readMark(this.#files.read(path, end, markBytes), 0, end);
    if (start !== undefined) this.#rewrites.push(() => this.#files.rewrite(path, start, end + markBytes - start));
    // The cache may have dropped just the page with the mark. A cut writes the whole file again.
    else if (end % sectorBytes === 0 && end < this.#files.size(path)) this.cut(path, end);
  }

  /** The file holds nothing that is needed, and the next transaction may need its very name. */
  remove(path: string, why: string): void {
    this.#used.delete(path);
    this.notes.push(`${path} ${why}; removed`);
    if (this.#removed.has(path)) return;
    this.#removed.add(path);
    this.#changes.push(() => this.#files.remove(path));
  }

  /** Nothing behind `offset` was ever promised to anybody. */
  cut(path: string, offset: number): void {
    this.#changes.push(() => this.#files.truncate(path, offset));
  }

  /**
   * A crash may have left bytes only in the cache: everything that was read is made durable before it is reported to
   * anyone, and before anything that it replaces is removed. The list of an incomplete history stays, as the evidence.
   */
  settle(isComplete: boolean): void {
    const { snapDir, logDir } = this.#dirs;
    for (const rewrite of this.#rewrites) rewrite();
    for (const path of this.#used) this.#files.sync(path);
    this.#files.syncDir(snapDir);
    if (logDir !== snapDir) this.#files.syncDir(logDir);
    if (isComplete && [...this.#removed].some((path) => isListed(this.#files, snapDir, path)))
      forgetNewestLog(this.#files, this.#dirs);
    for (const change of this.#changes) change();
  }
}
