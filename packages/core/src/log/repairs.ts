// Collects the disk changes of a recovery and applies them at its end, so that a refused start changes nothing.

import { markBytes, readMark } from './durable-mark.ts';
import { logEndBytes, logFileHeader } from './log-codec.ts';
import { cutLog } from './log-cut.ts';
import { sectorBytes } from './log-scanner.ts';
import { forgetNewestLog, isListed } from './newest-log.ts';
import { logFilesIn } from './file-names.ts';
import type { Files, HistoryDirs } from './files.ts';

/** With forceSync=no, most of a log may be unconfirmed, which need not fit into memory. */
const rewriteBytes = 16 << 20;

export class Repairs {
  readonly #files: Files;
  readonly #dirs: HistoryDirs;
  /** Files that the recovered state was read from. */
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

  /** Marks a file to be synced before the server starts. */
  uses(path: string): void {
    this.#used.add(path);
  }

  /**
   * The log ends at `end`. If a durability mark follows, the disk may never have confirmed the last batch. After a
   * failed fsync the cache still shows that batch and treats it as written, so another fsync alone would not make it
   * durable.
   */
  confirmLastBatch(path: string, end: number): void {
    const start = readMark(this.#files.read(path, end, markBytes), 0, end);
    if (start !== undefined) this.#rewrites.push(() => this.#rewrite(path, start, end + markBytes));
    // The page cache may have dropped just the page with the durability mark. Truncating rewrites the whole file.
    else if (end % sectorBytes === 0 && end + logEndBytes < this.#files.size(path)) this.cut(path, end);
  }

  #rewrite(path: string, start: number, end: number): void {
    for (let at = start; at < end; at += rewriteBytes) this.#files.rewrite(path, at, Math.min(rewriteBytes, end - at));
  }

  /** Schedules the removal of an unneeded log, whose name the next log may need. */
  remove(path: string, why: string): void {
    this.#used.delete(path);
    this.notes.push(`${path} ${why}; removed`);
    if (this.#removed.has(path)) return;
    this.#removed.add(path);
    this.#changes.push(() => this.#files.remove(path));
  }

  /** Schedules a truncation. Nothing after `offset` may have been acknowledged. */
  cut(path: string, offset: number): void {
    this.#changes.push(() => cutLog(this.#files, path, offset));
  }

  /** Schedules marking a log as closed, after its other repairs. From then on, a hole in it is damage. */
  close(path: string): void {
    this.#changes.push(() => {
      if (this.#removed.has(path)) return;
      this.#files.rewrite(path, 0, logFileHeader());
      this.#files.sync(path);
    });
  }

  /**
   * Syncs all files that were read, then applies the repairs. After a crash, data may be only in the page cache, and
   * must be durable before it is served or older files are removed. If the history is incomplete, `newestLog` stays as
   * evidence.
   */
  settle(isComplete: boolean): void {
    const { snapDir, logDir } = this.#dirs;
    for (const rewrite of this.#rewrites) rewrite();
    for (const path of this.#used) this.#files.sync(path);
    this.#files.syncDir(snapDir);
    if (logDir !== snapDir) this.#files.syncDir(logDir);
    // The list may still name purged logs, which count as lost once no later log is left.
    const keepsLog = logFilesIn(this.#files.list(logDir)).some(({ name }) => !this.#removed.has(`${logDir}/${name}`));
    if (isComplete && [...this.#removed].some((path) => !keepsLog || isListed(this.#files, this.#dirs, path)))
      forgetNewestLog(this.#files, this.#dirs);
    for (const change of this.#changes) change();
  }
}
