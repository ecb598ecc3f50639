// File operations for the snapshot directory of a running server. Each call holds one of libuv's four threads until the
// disk responds. These never hold all of them, so that a slow snapshot disk leaves a thread for appends.

import * as fs from 'node:fs/promises';
import { Turns, newFileMode, timeShare } from '@corral/platform';

const callsMax = 3;
const chunkBytes = 64 << 10;

// The thread pool belongs to the process, so all of its servers share this state.
const calls = new Turns(callsMax);

/** Runs `work`, which must make one file system call at a time, and none through this module. */
export const onSnapshotDisk = <T>(work: () => Promise<T>): Promise<T> => calls.run(work);

const limited = <F extends (...args: never[]) => Promise<unknown>>(call: F): F =>
  ((...args) => onSnapshotDisk(() => call(...args))) as F;

export const appendFile = (file: string, data: string | Uint8Array): Promise<void> =>
  onSnapshotDisk(async () => fs.appendFile(file, data, { mode: await newFileMode(file) }));
export const readFile: typeof fs.readFile = limited(fs.readFile);
export const readdir: typeof fs.readdir = limited(fs.readdir);
export const rm: typeof fs.rm = limited(fs.rm);
export const stat: typeof fs.stat = limited(fs.stat);
export const statfs: typeof fs.statfs = limited(fs.statfs);

export async function* readChunks(file: string): AsyncGenerator<Uint8Array, void> {
  const handle = await onSnapshotDisk(() => fs.open(file));
  try {
    for (;;) {
      const { buffer, bytesRead } = await onSnapshotDisk(() => handle.read({ buffer: Buffer.allocUnsafe(chunkBytes) }));
      if (bytesRead === 0) return;
      await timeShare.slice('files');
      yield buffer.subarray(0, bytesRead);
    }
  } finally {
    await onSnapshotDisk(() => handle.close());
  }
}
