// Writes the transaction log. Each file is named after its first zxid, and each batch ends with a durability mark
// (log/durable-mark.ts). The header says whether the file is still open (log/open-header.ts).
//
// With forceSync=no, a power loss may take any batch that no `flush` has covered. Recovery sees a torn tail there only if
// no mark, header or other file claims that batch.

import { JuteWriter } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';
import { invariant } from '../base/invariant.ts';
import { durableMark, markBytes } from '../log/durable-mark.ts';
import { logFileName } from '../log/file-names.ts';
import { logFileHeader } from '../log/log-codec.ts';
import { sectorBytes } from '../log/log-scanner.ts';
import { openHeader } from '../log/open-header.ts';
import { wait } from './steps.ts';
import type { Steps, Task } from './steps.ts';
import type { LogFile, Storage } from './storage.ts';
import { writeAtomically } from './atomic-file.ts';

export class LogWriter {
  readonly #storage: Storage;
  readonly #dir: string;
  /** Buffer for the durability mark. It is reused, since one write is in flight at a time. */
  readonly #mark = new JuteWriter(markBytes);
  readonly #header = logFileHeader();
  #file: LogFile | undefined;
  #path = '';
  /** File offset of the next record. */
  #position = 0;
  /** The records before this offset are durable. */
  #durableTo = 0;
  #isFull = false;

  constructor(storage: Storage, dir: string) {
    this.#storage = storage;
    this.#dir = dir;
  }

  /** The next append starts a new file. */
  roll(): void {
    this.#isFull = true;
  }

  /** An append to the open file. Undefined if the records must start a new one. */
  extension(records: Uint8Array): Task | undefined {
    invariant(records.length > 0, 'a log append has at least one record');
    return this.#file === undefined || this.#isFull ? undefined : this.#write(this.#file, [records], records.length);
  }

  /**
   * Appends records, starting with `firstZxid`. If that creates a file, makes it durable and returns its path, which
   * `newestLog` may then list.
   */
  *append(firstZxid: Zxid, records: Uint8Array): Steps<string | undefined> {
    const extension = this.extension(records);
    if (extension !== undefined) {
      yield extension;
      return undefined;
    }
    yield* this.close();
    const path = `${this.#dir}/${logFileName(firstZxid)}`;
    const header = openHeader(0);
    // The header is durable first: records without one could not be told from a log that has lost its first sector.
    const file = yield* wait(this.#storage.createLog(path, header));
    this.#file = file;
    this.#path = path;
    this.#position = this.#durableTo = 0;
    yield this.#write(file, [header, records], header.length + records.length);
    yield* this.flush();
    yield this.#storage.syncDir(this.#dir);
    return path;
  }

  #write(file: LogFile, parts: readonly Uint8Array[], bytes: number): Task {
    const start = this.#position;
    const end = start + bytes;
    // A write within one sector always leaves one of the two durability marks.
    const mayTear = (start % sectorBytes) + bytes + markBytes > sectorBytes;
    const { forceSync } = this.#storage;
    const header = mayTear && start > 0 && forceSync ? openHeader(start, this.#header) : undefined;
    const write = file.write(start, [...parts, durableMark(end, this.#durableTo, this.#mark)], header);
    return (done) =>
      write((error) => {
        if (error !== undefined) return done(error);
        this.#position = end;
        if (forceSync) this.#durableTo = end;
        done(undefined);
      });
  }

  /** Makes the completed appends durable. With `forceSync` they are, and it takes no step. */
  *flush(): Steps {
    const [file, end] = [this.#file, this.#position];
    if (file === undefined || this.#durableTo === end) return;
    yield file.sync;
    if (file === this.#file) this.#durableTo = Math.max(this.#durableTo, end);
  }

  /** Epochs and configurations vouch for the log before them, so their `write` must not overtake it. */
  *afterFlush(write: Steps): Steps {
    yield* this.flush();
    yield* write;
  }

  /** False if the open log was deleted, replaced or truncated externally. */
  *isInPlace(): Steps<boolean> {
    return this.#file === undefined || (yield* wait(this.#file.isInPlace(this.#position)));
  }

  /** Recreates a deleted or replaced log from the open descriptor, closes it, and returns its path. */
  *recreate(): Steps<string> {
    invariant(this.#file !== undefined, 'a log file must be open to be recreated');
    this.#storage.files.makeDir(this.#dir);
    yield* writeAtomically(this.#storage, this.#path, asClosed(this.#file.read(this.#position)));
    yield* this.close();
    return this.#path;
  }

  *release(): Steps {
    yield this.#file?.release ?? this.#storage.pause;
    this.#file = undefined;
  }

  /** Closes the file; the next append starts a new one. */
  *close(): Steps {
    // A hole in a closed log is damage, and so is a gap before the next one.
    yield* this.flush();
    const file = this.#file;
    this.#file = undefined;
    this.#isFull = false;
    if (file !== undefined) yield file.finish(this.#position, logFileHeader());
  }
}

/** Gives the content of an open log the header of a closed one. */
function* asClosed(chunks: Iterable<Uint8Array>): Iterable<Uint8Array> {
  let header = logFileHeader();
  for (const chunk of chunks) {
    chunk.set(header.subarray(0, chunk.length));
    header = header.subarray(chunk.length);
    yield chunk;
  }
}
