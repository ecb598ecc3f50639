// The backup store interface, and its implementation on a directory. Objects are immutable, so no lock is needed.

import { readFile, readdir, rm, rmdir, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { makePrivateDirectory, newFileMode } from '@corral/platform';
import { replaceFile, syncNames } from '../../lib/atomic-file.ts';
import { hasCode } from '../../lib/exit-codes.ts';

/** The object store that holds a backup: a directory or S3. Keys have the form `chain-…/name`. */
export interface Store {
  /** The names of the directories that begin with `chainPrefix`. */
  directories(): Promise<string[]>;
  /** All keys in a directory. */
  list(directory: string): Promise<string[]>;
  /** The first page, in order, of the keys in a directory whose names begin with `prefix` and sort after `after`. */
  firstKeys(directory: string, prefix: string, after?: string): Promise<string[]>;
  /** The stored size of an object in one of the last listings, if they have sizes. */
  listedBytes?(key: string): number | undefined;
  /** Undefined if the object does not exist. Throws Damaged if it exceeds `objectBytesMax`. */
  get(key: string): Promise<Uint8Array | undefined>;
  /** Writes an object atomically and durably. */
  put(key: string, bytes: Uint8Array): Promise<void>;
  /** Deletes an object from the backup store. A missing object is not an error. */
  remove(key: string): Promise<void>;
}

/** Thrown when a file or S3 object of the backup is missing or corrupt. */
export class Damaged extends Error {
  override readonly name = 'Damaged';
}

/** Keys without this prefix are not part of the backup and are never touched. */
export const chainPrefix = 'chain-';
/** Size limit of an object, compressed or not. Only a huge transaction makes one exceed a few megabytes. */
export const objectBytesMax = 128 << 20;
/** The number of listed directories that stay in memory. */
export const listingsKept = 3;
/** As in S3. */
const pageKeys = 1000;

async function namesIn(directory: string): Promise<string[]> {
  const entries = await readdir(directory, { withFileTypes: true }).catch(unless('ENOENT'));
  return (entries ?? []).filter((entry) => entry.isFile()).map(({ name }) => name);
}

export const directoryStore = (root: string): Store => ({
  async directories() {
    const entries = await readdir(root, { withFileTypes: true });
    return entries.filter((entry) => entry.isDirectory() && entry.name.startsWith(chainPrefix)).map(({ name }) => name);
  },
  async list(directory) {
    return (await namesIn(join(root, directory))).map((name) => `${directory}/${name}`);
  },
  async firstKeys(directory, prefix, after = '') {
    const names = (await namesIn(join(root, directory))).filter((name) => name.startsWith(prefix) && name > after);
    return names
      .sort()
      .slice(0, pageKeys)
      .map((name) => `${directory}/${name}`);
  },
  async get(key) {
    const found = await stat(join(root, key)).catch(unless('ENOENT'));
    if (found === undefined) return undefined;
    if (!found.isFile() || found.size > objectBytesMax)
      throw new Damaged(`the backup file ${key} exceeds ${objectBytesMax} bytes, or is not a regular file`);
    return readFile(join(root, key)).catch(unless('ENOENT'));
  },
  async put(key, bytes) {
    await makeDirectory(dirname(join(root, key)));
    await writePrivately(join(root, key), [bytes]);
  },
  async remove(key) {
    await rm(join(root, key), { force: true });
    await rmdir(dirname(join(root, key))).catch(unless('ENOTEMPTY', 'ENOENT'));
  },
});

const unless =
  (...codes: readonly string[]) =>
  (error: unknown): undefined => {
    if (!codes.some((code) => hasCode(error, code))) throw error;
    return undefined;
  };

/** Durably creates a private directory, unless it exists. */
export async function makeDirectory(path: string): Promise<void> {
  try {
    makePrivateDirectory(path);
  } catch (error) {
    return unless('EEXIST')(error);
  }
  await syncNames(dirname(path));
}

/** Writes a private file atomically and durably. */
export async function writePrivately(path: string, chunks: Iterable<Uint8Array>): Promise<void> {
  await replaceFile(path, chunks, { mode: await newFileMode(path) });
}

/** Buffers a body. Returns undefined as soon as it exceeds `objectBytesMax`. */
export async function bounded(
  body: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): Promise<Buffer<ArrayBuffer> | undefined> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of body) {
    if ((bytes += chunk.length) > objectBytesMax) return undefined;
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}
