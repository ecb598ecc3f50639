// A file system of a fixed size, mounted until the benchmark ends.

import { execFileSync, spawnSync } from 'node:child_process';
import { statfsSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { scratchDir } from '../common/scratch.ts';

/** Mounts a new ext4 volume on `dir`. Its image is a file below `imagesDir`. */
export function mountVolume(dir: string, bytes: number, imagesDir: string): void {
  const image = join(scratchDir(imagesDir), 'volume');
  writeFileSync(image, '');
  truncateSync(image, bytes);
  // No reserved blocks: servers that run as root could use them.
  execFileSync('mkfs.ext4', ['-q', '-m', '0', '-b', '4096', image]);
  execFileSync('mount', ['-o', 'loop', image, dir]);
  // Before the directories are removed, and lazily, because the servers still run then.
  process.prependOnceListener('exit', () => spawnSync('umount', ['--lazy', dir]));
}

/** The share of the volume that is not available, from 0 to 1. */
export function usedShare(dir: string): number {
  const { bavail, blocks } = statfsSync(dir);
  return 1 - bavail / blocks;
}
