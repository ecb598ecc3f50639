// Where the servers of a test keep their data.

import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import type { VirtualClock } from '../time/time.ts';

interface StorageOptions {
  readonly storage?: string;
  readonly clock?: 'real' | 'virtual' | VirtualClock;
}

/** A folder for real files, and how to remove it. */
export interface Folder {
  readonly dir: string;
  readonly remove: () => void;
}

/** The folder for real files; undefined for memory. Throws when the options contradict each other. */
export function folderOf({ storage = 'memory', clock }: StorageOptions): Folder | undefined {
  if (storage === 'memory') return undefined;
  if (clock !== undefined && clock !== 'real')
    throw new Error("files and sockets take the time they take: virtual time needs storage: 'memory'");
  if (storage !== 'tmp') {
    const dir = resolve(storage);
    mkdirSync(dir, { recursive: true });
    return { dir, remove: () => undefined };
  }
  const dir = mkdtempSync(join(tmpdir(), 'corral-test-'));
  return { dir, remove: () => rmSync(dir, { recursive: true, force: true }) };
}
