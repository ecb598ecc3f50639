// The files `clients.<zxid>` in the snapshot directory, each with the client labels (name, address, identities) of one
// block of zxids. Apache ZooKeeper ignores them. They are not synced to disk, because no write may wait for its label.

import { join } from 'node:path';
import { formatLabels, labelBlockOf, parseLabels } from './label-format.ts';
import type { LabelRecord } from './label-format.ts';
import { LabelIndex } from './label-index.ts';
import type { ClientLabels } from './label-index.ts';
import { appendFile, readFile, readdir, rm } from './snapshot-disk.ts';

/** Limit on the client label records that wait for a slow disk. Further ones are dropped. */
const pendingMax = 100_000;

const nameOf = (block: number): string => `clients.${block.toString(16)}`;

/** Selects the `clients.<zxid>` files from a directory listing, oldest first. */
export const labelFilesIn = (names: readonly string[]): { name: string; zxid: number }[] =>
  names
    .filter((name) => /^clients\.[\da-f]{1,14}$/.test(name))
    .map((name) => ({ name, zxid: Number.parseInt(name.split('.')[1], 16) }))
    .sort((a, b) => a.zxid - b.zxid);

const readBlock = (dir: string, block: number): Promise<LabelRecord[]> =>
  readFile(join(dir, nameOf(block)), 'utf8').then(parseLabels, () => []);

/** Looks up the client of each transaction in the `version-2` directory of a dataDir. */
export const labelsInDirectory = (snapDir: string): ClientLabels =>
  new LabelIndex((block) => readBlock(snapDir, block));

export class LabelFiles {
  readonly index = new LabelIndex((block) => this.read(block));
  readonly #dir: string;
  readonly #failed: (error: unknown) => void;
  readonly #pending: LabelRecord[] = [];
  #writing = Promise.resolve();
  /** First zxid of the file that was last appended to successfully. Any other file may end in a torn line. */
  #intact: number | undefined;

  constructor(snapDir: string, failed: (error: unknown) => void) {
    this.#dir = snapDir;
    this.#failed = failed;
  }

  /** Queues a record for the next `flush`. */
  add(record: LabelRecord): void {
    if (this.#pending.length >= pendingMax) return;
    this.#pending.push(record);
    this.index.added(record);
  }

  /** Appends the queued records to their files. Never rejects. */
  flush(): Promise<void> {
    return (this.#writing = this.#writing.then(() => this.#append()).catch(this.#failed));
  }

  async #append(): Promise<void> {
    const records = this.#pending.splice(0);
    for (const block of new Set(records.map(({ zxid }) => labelBlockOf(zxid)))) {
      const text = formatLabels(records.filter(({ zxid }) => labelBlockOf(zxid) === block));
      const separator = block === this.#intact ? '' : '\n';
      this.#intact = undefined;
      await appendFile(join(this.#dir, nameOf(block)), separator + text);
      this.#intact = block;
    }
  }

  async read(block: number): Promise<LabelRecord[]> {
    await this.flush();
    return readBlock(this.#dir, block);
  }

  /** The first zxid of each `clients.<zxid>` file, oldest first. */
  async blocks(): Promise<number[]> {
    await this.flush();
    return labelFilesIn(await readdir(this.#dir)).map(({ zxid }) => zxid);
  }

  async removeBefore(first: number): Promise<void> {
    for (const block of await this.blocks())
      if (block < first) await rm(join(this.#dir, nameOf(block)), { force: true });
    this.index.clear();
  }
}
