// Writes the transaction log. Each file is named after its first zxid, and each batch ends with a durability mark
// (log/durable-mark.ts). The header says whether the file is still open (log/open-header.ts).

import { JuteWriter } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';
import { invariant } from '../base/invariant.ts';
import { durableMark, markBytes } from '../log/durable-mark.ts';
import { logFileName } from '../log/file-names.ts';
import { logFileHeader } from '../log/log-codec.ts';
import { sectorBytes } from '../log/log-scanner.ts';
import { openHeader } from '../log/open-header.ts';
import { wait } from './steps.ts';
import type { Steps } from './steps.ts';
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
   * Durably appends records, starting with `firstZxid`. If that creates a file, syncs its directory and returns its
   * path.
   */
  *append(firstZxid: Zxid, records: Uint8Array): Steps<string | undefined> {
    invariant(records.length > 0, 'a log append has at least one record');
    if (this.#isFull) yield* this.close();
    if (this.#file !== undefined) {
      yield* this.#write(this.#file, [records], records.length);
      return undefined;
    }
    const path = `${this.#dir}/${logFileName(firstZxid)}`;
    const header = openHeader(0);
    // The header is durable first: records without one could not be told from a log that has lost its first sector.
    const file = yield* wait(this.#storage.createLog(path, header));
    this.#file = file;
    this.#path = path;
    this.#position = 0;
    yield* this.#write(file, [header, records], header.length + records.length);
    yield this.#storage.syncDir(this.#dir);
    return path;
  }

  *#write(file: LogFile, parts: readonly Uint8Array[], bytes: number): Steps {
    const start = this.#position;
    const end = start + bytes;
    // A write within one sector always leaves one of the two durability marks.
    const mayTear = (start % sectorBytes) + bytes + markBytes > sectorBytes;
    const header = mayTear && start > 0 ? openHeader(start, this.#header) : undefined;
    yield file.write(start, [...parts, durableMark(end, start, this.#mark)], header);
    this.#position = end;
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
