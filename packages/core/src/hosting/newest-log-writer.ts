// Adds each new log to the `newestLog` file before its first batch is acknowledged. With a separate log directory, the
// append waits only for a pending copy there, and the file in the snapshot directory follows in the background.

import type { HistoryDirs } from '../log/files.ts';
import {
  listedPaths,
  newestLogContent,
  newestLogFile,
  pendingFile,
  recordHistory,
  withoutPurged,
} from '../log/newest-log.ts';
import { writeAtomically } from './atomic-file.ts';
import { Lane } from './lane.ts';
import { wait } from './steps.ts';
import type { Steps } from './steps.ts';
import type { Storage } from './storage.ts';

export class NewestLogWriter {
  readonly #storage: Storage;
  readonly #dirs: HistoryDirs;
  readonly #upkeep: Lane;
  /** Orders the changes of the list that is in the log directory. */
  readonly #lane = new Lane();
  /** The current list; undefined until it is loaded. */
  #paths: readonly string[] | undefined;
  /** A background write is queued and has not begun. */
  #isQueued = false;
  #hasPending = false;
  #isStored = false;

  /** Background writes run in `upkeep`. */
  constructor(storage: Storage, dirs: HistoryDirs, upkeep: Lane) {
    this.#storage = storage;
    this.#dirs = dirs;
    this.#upkeep = upkeep;
  }

  /** True if the snapshot directory should have the file. */
  get isStored(): boolean {
    return this.#isStored;
  }

  get #isShared(): boolean {
    return this.#dirs.snapDir === this.#dirs.logDir;
  }

  /** Reads the list synchronously. Call it before serving, and after any other code has changed the file. */
  load(): readonly string[] {
    const { files } = this.#storage;
    this.#isStored = files.list(this.#dirs.snapDir).includes(newestLogFile);
    this.#hasPending = files.list(this.#dirs.logDir).includes(pendingFile);
    return (this.#paths = listedPaths(files, this.#dirs));
  }

  /** Lists the files again, after a TRUNC, a SNAP or a recovery has changed them. */
  recordAll(): void {
    // A background snapshot may have been renamed without a directory sync yet.
    this.#storage.files.syncDir(this.#dirs.snapDir);
    recordHistory(this.#storage.files, this.#dirs);
    this.load();
  }

  /** `log` must have durable records. */
  *add(log: string): Steps {
    this.#paths = [...(this.#paths ?? this.load()).filter((path) => path !== log), log];
    if (this.#isShared) return yield* this.store();
    yield* this.#lane.inTurn(this.#writePending(this.#paths));
    if (this.#isQueued) return;
    this.#isQueued = true;
    // After a failure the pending copy stays in force, and the next log tries again.
    this.#upkeep.add(undefined, this.store(), () => undefined);
  }

  /** Writes the file in the snapshot directory. */
  store(): Steps {
    return this.#isShared ? this.#lane.inTurn(this.#store()) : this.#store();
  }

  *#store(): Steps {
    const { snapDir } = this.#dirs;
    this.#isQueued = false;
    const names = yield* wait(this.#storage.names(snapDir));
    const paths = (this.#paths = withoutPurged(this.#paths ?? this.load(), names));
    yield* writeAtomically(this.#storage, `${snapDir}/${newestLogFile}`, [newestLogContent(...paths)]);
    this.#isStored = true;
    yield* this.#isShared ? this.#removePending(paths) : this.#lane.inTurn(this.#removePending(paths));
  }

  *#writePending(paths: readonly string[]): Steps {
    yield* writeAtomically(this.#storage, `${this.#dirs.logDir}/${pendingFile}`, [newestLogContent(...paths)]);
    this.#hasPending = true;
  }

  *#removePending(stored: readonly string[]): Steps {
    if (!this.#hasPending || stored !== this.#paths) return;
    const { logDir } = this.#dirs;
    this.#hasPending = false;
    // It is gone if the directory was deleted externally.
    if (!(yield* wait(this.#storage.names(logDir))).includes(pendingFile)) return;
    yield this.#storage.remove(`${logDir}/${pendingFile}`);
    yield this.#storage.syncDir(logDir);
  }
}
