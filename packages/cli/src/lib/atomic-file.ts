// The one place where commands write files. When a function here returns, the file and its name survive a power cut.
// Until then, the old content survives a full disk or an interruption.

import { randomUUID } from 'node:crypto';
import { constants, fchmodSync, fstatSync, fsync } from 'node:fs';
import type { Stats } from 'node:fs';
import { copyFile, link, mkdir, open, realpath, rm, stat, writeFile } from 'node:fs/promises';
import type { FileHandle } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { isWindows, renameFile, syncDirectory, syncFlags } from '@corral/platform';
import { hasCode } from './exit-codes.ts';

type Content = string | Uint8Array | Iterable<Uint8Array> | AsyncIterable<Uint8Array>;

interface Access {
  /** The umask applies, unless there is an `owner`. */
  readonly mode: number;
  readonly owner?: Pick<Stats, 'uid' | 'gid'> | undefined;
}

/** Begins the names of files that are still being written. */
export const partialPrefix = '.partial-';
export const ownerOnly = 0o600;

/** Yarn's Plug'n'Play replaces FileHandle with a class whose `sync` throws. */
const syncDescriptor = promisify(fsync);

/** `mode` applies only to a new file. Follows symlinks, and writes directly to devices and pipes. */
export const writeAtomically = (path: string, text: string | Uint8Array, { mode = 0o666 } = {}): Promise<void> =>
  writeThrough(path, text, (there) => ({ mode: there === undefined ? mode : there.mode & 0o7777, owner: there }));

/** Like `writeAtomically`, but only its owner may read the file, whatever its mode was. */
export const writePrivately = (path: string, text: string): Promise<void> =>
  writeThrough(path, text, (there) => ({ mode: ownerOnly, owner: there }));

async function writeThrough(
  path: string,
  text: string | Uint8Array,
  accessOf: (there?: Stats) => Access,
): Promise<void> {
  const there = await statOf(path);
  if (there?.isFile() === false) return writeFile(path, text);
  try {
    await replaceFile(there === undefined ? path : await realpath(path), text, accessOf(there));
  } catch (error) {
    // Report the caller's path, not that of the temporary file.
    throw error instanceof Error && 'path' in error ? Object.assign(error, { path }) : error;
  }
}

/** Replaces whatever has this name, even a symlink. */
export const replaceFile = (file: string, content: Content, access: Access): Promise<void> =>
  withPartialFile(dirname(file), content, access, (partial) => renameFile(partial, file));

/** Writes a temporary file, which `name` may check, and must then rename or link within `directory`. */
export async function withPartialFile<T>(
  directory: string,
  content: Content,
  { mode, owner }: Access,
  name: (partial: string) => Promise<T>,
): Promise<T> {
  const partial = join(directory, partialPrefix + randomUUID());
  try {
    await withSyncedFile(partial, 'wx', owner === undefined ? mode : ownerOnly, async (output) => {
      if (owner !== undefined) {
        // Under sudo, a server would otherwise lose access to its file. Other users may not keep the owner, and go on.
        await output.chown(owner.uid, owner.gid).catch(() => undefined);
        await output.chmod(mode);
      }
      const chunks = typeof content === 'string' || content instanceof Uint8Array ? [content] : content;
      for await (const chunk of chunks) await output.writeFile(chunk);
    });
    const result = await name(partial);
    await syncNames(directory);
    return result;
  } finally {
    await rm(partial, { force: true }).catch(() => undefined);
  }
}

/** Gives a partial file a name, or fails if that exists. Copies if hard links are unsupported. */
export async function nameExclusively(partial: string, file: string): Promise<void> {
  try {
    await link(partial, file);
  } catch (error) {
    if (hasCode(error, 'EEXIST')) throw error;
    await copyFile(partial, file, constants.COPYFILE_EXCL);
    await withSyncedFile(file, syncFlags(), ownerOnly, () => Promise.resolve());
  }
}

export async function appendToFile(file: string, text: string): Promise<void> {
  await withSyncedFile(file, 'a', 0o666, (output) => output.writeFile(text));
  await syncNames(dirname(file));
}

/** Creates a directory and its missing parents, with the default mode. */
export async function makeDirectories(directory: string): Promise<void> {
  const missing: string[] = [];
  for (let at = resolve(directory); at !== missing[0] && (await statOf(at)) === undefined; at = dirname(at))
    missing.unshift(at);
  await mkdir(directory, { recursive: true });
  for (const made of missing) await syncNames(dirname(made));
}

/** For a file that must not come back. A missing one is no error. */
export async function removeFile(file: string): Promise<void> {
  await rm(file, { force: true });
  await syncNames(dirname(file));
}

export async function syncNames(directory: string): Promise<void> {
  try {
    await syncDirectory(directory);
  } catch (error) {
    // Some network file systems neither support nor need it, and a drop box cannot be opened for it.
    if (!hasCode(error, 'EINVAL') && !hasCode(error, 'EACCES')) throw error;
  }
}

/**
 * Runs `write` for a descriptor that a shell may have redirected to a file, and syncs that file. An empty one, as after
 * `>`, first becomes private. One with content is a log that others may have to read. `isPublic` is true for a file that
 * everyone can still read.
 */
export async function writeRedirected(fd: number, write: (isPublic: boolean) => Promise<void>): Promise<void> {
  const there = fstatSync(fd);
  if (!there.isFile()) return write(false);
  try {
    if (there.size === 0) fchmodSync(fd, ownerOnly);
  } catch (error) {
    // The file may have another owner, and some volumes have fixed modes.
    if (!hasCode(error, 'EPERM') && !hasCode(error, 'ENOTSUP')) throw error;
  }
  // On Windows, the mode says nothing about readers.
  await write(!isWindows() && (fstatSync(fd).mode & 0o004) !== 0);
  await syncDescriptor(fd);
}

/** True for a name such as /dev/stdout. Replacing that file would cut off the descriptor. */
export async function isNameOf(fd: number, path: string): Promise<boolean> {
  const [own, named] = [fstatSync(fd), await statOf(path)];
  return named?.dev === own.dev && named.ino === own.ino && own.ino !== 0;
}

async function withSyncedFile(
  file: string,
  flags: string,
  mode: number,
  write: (output: FileHandle) => Promise<void>,
): Promise<void> {
  const output = await open(file, flags, mode);
  try {
    await write(output);
    await syncDescriptor(output.fd);
  } finally {
    await output.close();
  }
}

const statOf = (path: string): Promise<Stats | undefined> =>
  stat(path).catch((error: unknown) => {
    if (hasCode(error, 'ENOENT')) return undefined;
    throw error;
  });
