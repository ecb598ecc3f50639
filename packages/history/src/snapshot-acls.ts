// Loads the ACLs of a past tree. A snapshot lists all ACLs before the nodes that tell which are needed, and a copy of a
// large table may not fit the heap. So only its beginning is loaded at once. If a kept node needs more, the table is read
// again.

import type { SnapshotSink } from '@corral/core';
import { readSnapshot } from './archive.ts';
import type { StoredSnapshot } from './archive.ts';
import type { Tree } from './nodes.ts';

/** Several hundred ACLs, so that most snapshots are read once. */
const firstBytesMax = 512 << 10;

export class SnapshotAcls {
  readonly #table: Tree['acls'];
  #hasSkipped = false;
  #checksum: number | undefined;
  /** For the read of the whole snapshot. */
  readonly sink: Pick<SnapshotSink, 'wantsAcl' | 'acl' | 'aclsRead'> = {
    wantsAcl: () => !(this.#hasSkipped ||= this.#table.bytes > firstBytesMax),
    acl: (id, acl) => this.#table.load(id, acl),
    aclsRead: (checksum) => void (this.#checksum = checksum),
  };

  constructor(table: Tree['acls']) {
    this.#table = table;
  }

  /** Loads the skipped ACLs that nodes refer to. False if the snapshot has been purged or replaced since the first read. */
  async complete(snapshot: StoredSnapshot, afterChunk: () => void): Promise<boolean> {
    const table = this.#table;
    if (!this.#hasSkipped || table.missing === 0) return true;
    let checksum: number | undefined;
    async function* upToNodes(): AsyncGenerator<Uint8Array> {
      for await (const chunk of snapshot.read()) {
        yield chunk;
        if (checksum !== undefined) return;
      }
    }
    await readSnapshot(
      { ...snapshot, read: upToNodes },
      {
        session: () => undefined,
        wantsAcl: (id) => table.expects(id),
        acl: (id, acl) => table.supply(id, acl),
        aclsRead: (found) => void (checksum = found),
        node: () => undefined,
        nodesRead: afterChunk,
      },
    );
    return checksum === this.#checksum;
  }
}
