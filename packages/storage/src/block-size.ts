// The unit in which statfs counts blocks. On Linux that is f_frsize, and virtiofs reports an f_bsize 256 times as large.

import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

const pageBytes = 4096;
const known = new Map<string, Promise<{ stdout: string }>>();

export async function blockBytesOf(
  dir: string,
  { bsize, frsize }: { bsize: number; frsize?: number },
): Promise<number> {
  if (process.platform !== 'linux') return bsize;
  if (frsize !== undefined || bsize <= pageBytes) return frsize || bsize;
  // Node 20 does not report f_frsize.
  if (!known.has(dir)) known.set(dir, promisify(execFile)('stat', ['-f', '-c', '%S', '--', dir]));
  const answer = await known.get(dir)!.catch(() => undefined);
  return Number(answer?.stdout) || bsize;
}
