// The core's `Storage` on node:fs. While the server is serving, I/O runs on the thread pool.

import { open, readdir, stat, unlink } from 'node:fs/promises';
import { dirname, normalize } from 'node:path';
import { performance } from 'node:perf_hooks';
import type { LogFile, NewFile, Storage, Task } from '@corral/core';
import { renameFile, syncDirectory } from '@corral/platform';
import { AtomicFile, syncFile } from './atomic-file.ts';
import type { Runner } from './atomic-file.ts';
import { NodeLogFile } from './log-file.ts';
import { LoopStalls } from './loop-stalls.ts';
import { NodeFiles, statOf, unlessMissing } from './node-files.ts';
import { onSnapshotDisk } from './snapshot-disk.ts';
import { verifySnapshot } from './snapshot-files.ts';
import { placeFor, takenOverUpTo } from './takeover.ts';
import { task } from './task.ts';

export interface LogOptions {
  /** The log directory. Any other counts as the snapshot disk. */
  readonly dir?: string;
  /** If false (forceSync=no), writes are acknowledged without waiting for the disk. */
  readonly forceSync: boolean;
  /** preAllocSize in bytes, applied in steps of at most 1 MiB; 0 disables preallocation. */
  readonly preallocBytes: number;
  readonly warn: (message: string) => void;
  /** Reports the fsync time of each append, excluding event loop stalls. */
  readonly onSync?: (ms: number) => void;
  /** An append slower than this is warned about (fsync.warningthresholdms). */
  readonly syncWarningMs?: number;
}

const limitedTask: Runner = (work) => task(() => onSnapshotDisk(work));

const plainLog: LogOptions = { forceSync: true, preallocBytes: 0, warn: () => undefined };
const syncWarningMsDefault = 1000;

export class NodeStorage implements Storage {
  readonly files = new NodeFiles();
  readonly forceSync: boolean;
  readonly #log: LogOptions;
  readonly #logDir: string | undefined;
  readonly #stalls = new LoopStalls();
  /** Size and mtime of each verified snapshot, by path, so that a purge does not read it again. */
  readonly #verified = new Map<string, string>();
  logSteps = 0;

  constructor(log: LogOptions = plainLog) {
    this.forceSync = log.forceSync;
    this.#log = log;
    this.#logDir = log.dir && normalize(log.dir);
  }

  #runnerFor(dir: string): Runner {
    return normalize(dir) === this.#logDir ? task : limitedTask;
  }

  readonly pause: Task = (done) => void setImmediate(() => done(undefined));

  names(dir: string): Task<readonly string[]> {
    return this.#runnerFor(dir)(async () => (await readdir(dir).catch(unlessMissing)) ?? []);
  }

  createLog(path: string, firstHeader: Uint8Array): Task<LogFile> {
    return task(async () => {
      await this.#ensureDirectory(path);
      const file = await NodeLogFile.create(path, firstHeader, { ...this.#log, stepped: () => this.logSteps++ });
      return {
        write: (position, parts, header) => this.#timed(file.write(position, parts, header)),
        sync: file.sync,
        isInPlace: (size) => file.isInPlace(size),
        read: (size) => file.read(size),
        finish: (size, header) => file.finish(size, header),
        release: file.release,
      };
    });
  }

  #timed(write: Task): Task {
    return (done) => {
      const began = performance.now();
      this.#stalls.begin();
      write((error) => {
        const stalledMs = this.#stalls.end();
        if (error === undefined) this.#report(Math.max(0, performance.now() - began - stalledMs));
        done(error);
      });
    };
  }

  #report(ms: number): void {
    const { onSync, syncWarningMs = syncWarningMsDefault, warn } = this.#log;
    onSync?.(ms);
    if (ms <= syncWarningMs) return;
    warn(
      `writing to the transaction log took ${Math.round(ms)} ms, more than ${syncWarningMs} ms: every write waits for this disk`,
    );
  }

  create(path: string): Task<NewFile> {
    const runner = this.#runnerFor(dirname(path));
    return runner(async () => {
      await this.#ensureDirectory(path);
      return AtomicFile.begin(path, runner);
    });
  }

  /** Recreates a deleted data directory (deleted-files.ts). Halting instead would lose the data that is only in memory. */
  async #ensureDirectory(path: string): Promise<void> {
    if ((await statOf(dirname(path)))?.isDirectory() !== true) this.files.makeDir(dirname(path));
  }

  overwrite(paths: readonly string[], bytes: Uint8Array): Task<boolean> {
    return task(async () => {
      const handles = await Promise.all(paths.map((path) => open(path, 'r+').catch(() => undefined)));
      const opened = handles.filter((handle) => handle !== undefined);
      try {
        const found = await Promise.all(opened.map((handle) => handle.stat()));
        // Another name may belong to a backup, which must not change.
        if (found.filter(({ size, nlink }) => size === bytes.length && nlink === 1).length < paths.length) return false;
        for (const handle of opened) await handle.writeFile(bytes);
        for (const sync of await Promise.allSettled(opened.map(syncFile)))
          if (sync.status === 'rejected') throw sync.reason;
        return true;
      } finally {
        for (const handle of opened) await handle.close();
      }
    });
  }

  /** A file from before a takeover is moved instead. */
  remove(path: string): Task {
    this.#verified.delete(path);
    return this.#runnerFor(dirname(path))(async () => {
      const place = placeFor(path, await takenOverUpTo(dirname(path)));
      if (place === undefined) return unlink(path);
      await this.#ensureDirectory(place);
      await renameFile(path, place);
      await syncDirectory(dirname(place));
    });
  }

  /** Directories are synced even with forceSync=no. */
  syncDir(dir: string): Task {
    return this.#runnerFor(dir)(() => syncDirectory(dir));
  }

  verifySnapshot(path: string): Task<boolean> {
    return task(async () => {
      const { size, mtimeMs } = await onSnapshotDisk(() => stat(path));
      const identity = `${size}:${mtimeMs}`;
      if (this.#verified.get(path) === identity) return true;
      if (!(await verifySnapshot(path))) return false;
      this.#verified.set(path, identity);
      return true;
    });
  }
}
