// Persists the zxid of the last snapshot restore. Older logs remain on disk, but the ACLs of the restored tree do not
// apply to them, so the HTTP API needs this boundary after a restart too.

import { existsSync, readFileSync } from 'node:fs';
import * as path from 'node:path';
import { encodeText } from '@corral/protocol';
import { NodeFiles } from './node-files.ts';

export const lastRestoreFile = 'lastRestore';

const fileIn = (snapDir: string): string => path.join(snapDir, lastRestoreFile);

/** Call before the restored tree is durable: recording a restore that then fails only hides some history. */
export function writeLastRestore(snapDir: string, zxid: number): void {
  new NodeFiles().writeDurably(fileIn(snapDir), encodeText(`${zxid}\n`));
}

/** 0 if there was no restore. Returns `lastZxid` if the file is corrupt or holds a later zxid. */
export function readLastRestore(snapDir: string, lastZxid: number): number {
  if (!existsSync(fileIn(snapDir))) return 0;
  const text = readFileSync(fileIn(snapDir), 'utf8');
  return /^\d+\n$/.test(text) ? Math.min(Number(text), lastZxid) : lastZxid;
}
