// The unit in which statfs counts blocks. On Linux that is f_frsize, and virtiofs reports an f_bsize 256 times as large.

import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

const pageBytes = 4096;
const known = new Map<string, Promise<number>>();

export async function blockBytesOf(
  dir: string,
  { bsize, frsize }: { bsize: number; frsize?: number },
): Promise<number> {
  if (process.platform !== 'linux') return bsize;
  if (frsize !== undefined || bsize <= pageBytes) return frsize || bsize;
  // Node 20 does not report f_frsize.
  if (!known.has(dir)) {
    const asked = promisify(execFile)('stat', ['-f', '-c', '%S', '--', dir]);
    known.set(
      dir,
      asked.then(
        ({ stdout }) => Number(stdout),
        () => 0,
      ),
    );
  }
  return (await known.get(dir)) || bsize;
}
