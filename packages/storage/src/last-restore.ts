// Persists the zxid of the last snapshot restore. Older logs remain on disk, but the ACLs of the restored tree do not
// apply to them, so the HTTP API needs this boundary after a restart too.

import { existsSync, readFileSync } from 'node:fs';
import * as path from 'node:path';
import { encodeText } from '@corral/protocol';
import { NodeFiles } from './node-files.ts';

export const lastRestoreFile = 'lastRestore';

const fileIn = (snapDir: string): string => path.join(snapDir, lastRestoreFile);

/**
 * Records the zxid of a snapshot restore. Call it before the restored tree is durable: if the restore then fails, the
 * only harm is that the HTTP API hides older transactions.
 */
export function writeLastRestore(snapDir: string, zxid: number): void {
  new NodeFiles().writeDurably(fileIn(snapDir), encodeText(`${zxid}\n`));
}

/**
 * Reads the zxid of the last restore from a snapshot: 0 if there was none, and `lastZxid` if the file that records it
 * is corrupt or holds a later zxid.
 */
export function readLastRestore(snapDir: string, lastZxid: number): number {
  if (!existsSync(fileIn(snapDir))) return 0;
  const text = readFileSync(fileIn(snapDir), 'utf8');
  return /^\d+\n$/.test(text) ? Math.min(Number(text), lastZxid) : lastZxid;
}
