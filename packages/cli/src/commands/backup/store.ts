// The place of a backup: a folder, or a bucket. Objects are written once and never changed, so neither needs a lock.

import { randomUUID } from 'node:crypto';
import { mkdir, open, readFile, readdir, rename, rm, rmdir, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { hasCode } from '../../lib/exit-codes.ts';

/** Keys are `chain-…/name`. */
export interface Store {
  list(): Promise<string[]>;
  /** Undefined when there is no such object. Throws Damaged when it is larger than any that a backup has. */
  get(key: string): Promise<Uint8Array | undefined>;
  /** The object is durable afterwards, and nobody sees a part of it. */
  put(key: string, bytes: Uint8Array): Promise<void>;
  /** The object may be gone already. */
  remove(key: string): Promise<void>;
}

/** An object is missing, or is not what its name says. */
export class Damaged extends Error {
  override readonly name = 'Damaged';
}

/** Everything else in the place belongs to somebody else. */
export const chainPrefix = 'chain-';
/** Begins the name of a file that is being written. */
export const partialPrefix = '.partial-';
/** Packed or unpacked. Objects have a few megabytes, unless a single transaction has more. */
export const objectBytesMax = 128 << 20;

export const folderStore = (root: string): Store => ({
  async list() {
    const keys: string[] = [];
    for (const folder of await readdir(root, { withFileTypes: true })) {
      if (!folder.isDirectory() || !folder.name.startsWith(chainPrefix)) continue;
      const entries = await readdir(join(root, folder.name), { withFileTypes: true }).catch(unless('ENOENT'));
      for (const entry of entries ?? []) if (entry.isFile()) keys.push(`${folder.name}/${entry.name}`);
    }
    return keys;
  },
  async get(key) {
    const found = await stat(join(root, key)).catch(unless('ENOENT'));
    if (found === undefined) return undefined;
    if (!found.isFile() || found.size > objectBytesMax) throw new Damaged(`${key} is too large, or not a file`);
    return readFile(join(root, key)).catch(unless('ENOENT'));
  },
  async put(key, bytes) {
    await makeFolder(dirname(join(root, key)));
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

/** Durably, and for this user alone. It may be there already. */
export const makeFolder = (path: string): Promise<void> =>
  mkdir(path, { mode: 0o700 }).then(() => syncFolder(dirname(path)), unless('EEXIST'));

/** Writes a file whole or not at all, durably, and for this user alone. */
export async function writePrivately(path: string, chunks: Iterable<Uint8Array>): Promise<void> {
  const partial = join(dirname(path), `${partialPrefix}${randomUUID()}`);
  try {
    await writeFile(partial, chunks, { flag: 'wx', mode: 0o600, flush: true });
    await rename(partial, path);
  } finally {
    await rm(partial, { force: true });
  }
  await syncFolder(dirname(path));
}

async function syncFolder(path: string): Promise<void> {
  const folder = await open(path);
  // Some network file systems cannot, and need not.
  await folder
    .sync()
    .catch(unless('EINVAL'))
    .finally(() => folder.close());
}

/** All of a body; undefined as soon as it is larger than an object may be. */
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
