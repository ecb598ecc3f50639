// Finds the data files that another process has deleted or replaced while the server ran, and writes them again.

import { snapshotsIn } from '../log/file-names.ts';
import { newestLogFile } from '../log/newest-log.ts';
import type { Lane } from './lane.ts';
import type { LogWriter } from './log-writer.ts';
import type { MetadataFiles } from './metadata-files.ts';
import type { NewestLogWriter } from './newest-log-writer.ts';
import { wait } from './steps.ts';
import type { Steps } from './steps.ts';
import type { Storage } from './storage.ts';

/** The parts of a `Disk`. */
interface Parts {
  readonly storage: Storage;
  readonly snapDir: string;
  readonly lane: Lane;
  readonly upkeep: Lane;
  readonly log: LogWriter;
  readonly metadata: MetadataFiles;
  readonly newestLog: NewestLogWriter;
  /** An error in `steps` fails the disk. */
  readonly unlessFailed: <T>(steps: Steps<T>) => Steps<T>;
}

export class LostFiles {
  readonly #parts: Parts;
  expectsSnapshot = false;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Records which files exist now. */
  remember(): void {
    const { storage, snapDir, newestLog, metadata } = this.#parts;
    const names = storage.files.list(snapDir);
    this.expectsSnapshot = snapshotsIn(names).length > 0;
    newestLog.load();
    metadata.load(names);
  }

  /** Returns the paths of the lost files. A failed check, as with EMFILE, is not a disk failure. */
  *restore(): Steps<readonly string[]> {
    const { snapDir, lane, upkeep, unlessFailed } = this.#parts;
    const logs = yield* wait<string[]>((done) => lane.add(undefined, this.#restoreLog(), done));
    const lost = yield* upkeep.inTurn(this.#find(logs.length > 0));
    if (lost.length > 0) yield* upkeep.inTurn(unlessFailed(this.#restoreMetadata(lost)));
    return [...lost.map((name) => `${snapDir}/${name}`), ...logs];
  }

  *#find(wasLogLost: boolean): Steps<string[]> {
    const { storage, snapDir, metadata, newestLog, unlessFailed } = this.#parts;
    const expected = [...metadata.names, ...(newestLog.isStored ? [newestLogFile] : [])];
    const listing = wait(storage.names(snapDir));
    // The next check would find the log in place, so this one must not fail silently.
    const names = yield* wasLogLost ? unlessFailed(listing) : listing;
    // If another process deleted or replaced the open log file, the metadata files may be stale copies too.
    const lost = expected.filter((name) => wasLogLost || !names.includes(name));
    return this.expectsSnapshot && snapshotsIn(names).length === 0 ? [...lost, 'snapshot.*'] : lost;
  }

  *#restoreLog(): Steps<string[]> {
    const { log, unlessFailed } = this.#parts;
    return (yield* log.isInPlace()) ? [] : [yield* unlessFailed(log.recreate())];
  }

  *#restoreMetadata(names: readonly string[]): Steps {
    const { metadata, newestLog } = this.#parts;
    yield* metadata.restore(names);
    if (names.includes(newestLogFile)) yield* newestLog.store();
  }
}
