// The transaction log as it is being written. A file is named after its first transaction, and each batch ends in a mark
// that says what was durable before it (log/durable-mark.ts).

import type { Zxid } from '@corral/protocol';
import { invariant } from '../base/invariant.ts';
import { durableMark } from '../log/durable-mark.ts';
import { logFileName } from '../log/file-names.ts';
import { logFileHeader } from '../log/log-codec.ts';
import { wait } from './steps.ts';
import type { Steps } from './steps.ts';
import type { LogFile, Storage } from './storage.ts';
import { writeWhole } from './atomic-file.ts';

export class LogWriter {
  readonly #storage: Storage;
  readonly #dir: string;
  #file: LogFile | undefined;
  #path = '';
  /** Where the next record goes. */
  #position = 0;
  #isFull = false;

  constructor(storage: Storage, dir: string) {
    this.#storage = storage;
    this.#dir = dir;
  }

  /** The next append starts a new file. */
  roll(): void {
    this.#isFull = true;
  }

  /**
   * Appends records, the first of them `firstZxid`. They are durable when this is done, the name of their file included.
   * The path of the file when it is a new one.
   */
  *append(firstZxid: Zxid, records: Uint8Array): Steps<string | undefined> {
    invariant(records.length > 0, 'an append has records');
    if (this.#isFull) yield* this.close();
    if (this.#file !== undefined) {
      yield* this.#write(this.#file, [records], records.length);
      return undefined;
    }
    const path = `${this.#dir}/${logFileName(firstZxid)}`;
    const file = yield* wait(this.#storage.createLog(path));
    this.#file = file;
    this.#path = path;
    this.#position = 0;
    const header = logFileHeader();
    yield* this.#write(file, [header, records], header.length + records.length);
    yield this.#storage.syncDir(this.#dir);
    return path;
  }

  *#write(file: LogFile, parts: readonly Uint8Array[], bytes: number): Steps {
    const end = this.#position + bytes;
    yield file.write(this.#position, [...parts, durableMark(end, this.#position)]);
    this.#position = end;
  }

  /** Whether the open file, if there is one, is still where it was made. */
  *isInPlace(): Steps<boolean> {
    return this.#file === undefined || (yield* wait(this.#file.isInPlace(this.#position)));
  }

  /** Writes the open file anew, which somebody has deleted or replaced; its path. The next append starts another one. */
  *writeAnew(): Steps<string> {
    invariant(this.#file !== undefined, 'only an open log is written anew');
    this.#storage.files.makeDir(this.#dir);
    yield* writeWhole(this.#storage, this.#path, this.#file.read(this.#position));
    yield* this.close();
    return this.#path;
  }

  /** Closes the file; the next append starts a new one. */
  *close(): Steps {
    const file = this.#file;
    this.#file = undefined;
    this.#isFull = false;
    if (file !== undefined) yield file.finish(this.#position);
  }
}
