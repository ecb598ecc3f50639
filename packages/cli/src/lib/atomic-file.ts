// A file that is written whole or not at all: what was there before stays when the disk is full or the program is interrupted.

import { randomUUID } from 'node:crypto';
import { open, realpath, rename, rm, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { hasCode } from './exit-codes.ts';

/** `mode` is that of a new file; one that is there keeps its own. Links are followed; devices and pipes are written to. */
export async function writeWhole(path: string, text: string, { mode = 0o666 } = {}): Promise<void> {
  const there = await stat(path).catch((error: unknown) => {
    if (hasCode(error, 'ENOENT')) return null;
    throw error;
  });
  const file = there === null ? path : await realpath(path);
  const isPlain = there === null || there.isFile();
  const written = isPlain ? join(dirname(file), `.corral-${randomUUID()}.part`) : file;
  try {
    const output = await open(written, isPlain ? 'wx' : 'w', mode);
    try {
      if (there !== null && isPlain) await output.chmod(there.mode & 0o7777);
      await output.writeFile(text);
      if (isPlain) await output.sync();
    } finally {
      await output.close();
    }
    if (isPlain) await rename(written, file);
  } catch (error) {
    if (isPlain) await rm(written, { force: true }).catch(() => undefined);
    // The name that the caller knows.
    throw error instanceof Error && 'path' in error ? Object.assign(error, { path }) : error;
  }
}
