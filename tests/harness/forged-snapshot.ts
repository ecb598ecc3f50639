// The files of a data directory whose nodes have counters that a test could not reach by writing.

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { adler32 } from '@corral/protocol';
import { int, long, text, vector } from './wire/jute.ts';

export interface ForgedNode {
  readonly data?: string;
  readonly version?: number;
  readonly aversion?: number;
  /** The number of its next sequential child. */
  readonly sequence?: number;
}

/** By path, parents first. All have the open ACL. */
export type ForgedNodes = Readonly<Record<string, ForgedNode>>;

const systemNodes: ForgedNodes = { '': {}, '/zookeeper': {}, '/zookeeper/config': {}, '/zookeeper/quota': {} };
const openAclId = -1;

function snapshotOf(nodes: ForgedNodes): Buffer {
  const parts = [Buffer.from('ZKSN'), int(2), long(-1), vector([]), vector([])];
  const time = long(Date.UTC(2020, 0));
  for (const [at, [path, node]] of Object.entries({ ...systemNodes, ...nodes }).entries()) {
    const { data = '', version = 0, sequence = 0, aversion = 0 } = node;
    const zxid = long(path in systemNodes ? 0 : at);
    const stat = [zxid, zxid, time, time, int(version), int(sequence), int(aversion), long(0), zxid];
    parts.push(text(path), text(data), long(openAclId), ...stat);
  }
  const body = Buffer.concat([...parts, text('/')]);
  return Buffer.concat([body, long(adler32(body) >>> 0), text('/')]);
}

/** The content of `version-2`, by name. `zxid` must exceed the number of nodes. */
export function forgedFiles(zxid: number, nodes: ForgedNodes, { isMember = false } = {}): Record<string, Buffer> {
  const epoch = Buffer.from(String(Math.floor(zxid / 2 ** 32)));
  return {
    [`snapshot.${zxid.toString(16)}`]: snapshotOf(nodes),
    ...(isMember && { acceptedEpoch: epoch, currentEpoch: epoch }),
  };
}

/** Fills the data directory of a standalone server that has not started yet. */
export function forgeDataDir(dataDir: string, nodes: ForgedNodes): void {
  const dir = join(dataDir, 'version-2');
  mkdirSync(dir, { recursive: true });
  for (const [name, bytes] of Object.entries(forgedFiles(0x5_0001_0000, nodes))) writeFileSync(join(dir, name), bytes);
}
