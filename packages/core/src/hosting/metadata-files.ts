// Writes the epoch files and the roster, and remembers their content, to restore them if they are deleted.

import { encodeText } from '@corral/protocol';
import type { EpochFile } from '../contract/effects.ts';
import { copyOf, epochFiles } from '../log/epoch-files.ts';
import { rosterFile } from '../log/roster-file.ts';
import { writeAtomically } from './atomic-file.ts';
import { wait } from './steps.ts';
import type { Steps } from './steps.ts';
import type { Storage } from './storage.ts';

export class MetadataFiles {
  readonly #storage: Storage;
  readonly #dir: string;
  readonly #contents = new Map<string, Uint8Array>();

  constructor(storage: Storage, dir: string) {
    this.#storage = storage;
    this.#dir = dir;
  }

  get names(): Iterable<string> {
    return this.#contents.keys();
  }

  /** Reads those among the names `present`, synchronously. */
  load(present: readonly string[]): void {
    const { files } = this.#storage;
    for (const name of [...epochFiles, rosterFile].filter((file) => present.includes(file)))
      this.#contents.set(name, files.read(`${this.#dir}/${name}`, 0, files.size(`${this.#dir}/${name}`)));
  }

  *write(name: string, content: Uint8Array): Steps {
    yield* writeAtomically(this.#storage, `${this.#dir}/${name}`, [content]);
    this.#contents.set(name, content);
  }

  *writeEpoch(file: EpochFile, value: number): Steps {
    const content = encodeText(String(value));
    if (file === 'acceptedEpoch') return yield* this.#overwrite([file, copyOf(file)], content);
    if (file !== 'currentEpoch') return yield* this.write(file, content);
    yield* this.#overwrite([file], content);
    yield* this.#overwrite([copyOf(file)], content);
  }

  /** A failover waits for the epoch files. In place, each takes one fsync instead of two. */
  *#overwrite(names: readonly string[], content: Uint8Array): Steps {
    const paths = names.map((name) => `${this.#dir}/${name}`);
    const isDone = yield* wait(this.#storage.overwrite(paths, content));
    for (const name of names) {
      if (isDone) this.#contents.set(name, content);
      else yield* this.write(name, content);
    }
  }

  *restore(names: readonly string[]): Steps {
    for (const [name, content] of this.#contents) if (names.includes(name)) yield* this.write(name, content);
  }
}
