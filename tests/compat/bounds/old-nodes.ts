// A server that the tests of a suite share, with a node for each use at each boundary of its versions.

import { connect } from '@corral/client';
import type { Client } from '@corral/client';
import { afterAll, beforeAll } from 'vitest';
import { forgeDataDir } from '../../harness/forged-snapshot.ts';
import type { ForgedNode, ForgedNodes } from '../../harness/forged-snapshot.ts';
import { Server } from '../../harness/server.ts';
import { closeAfterSuite, noAdmin } from '../suite.ts';

export const intMax = 2 ** 31 - 1;

/** The nodes of `tree` below `/<version>`, once for each version. That is also their version and that of their ACL. */
export function atVersions(versions: readonly number[], tree: ForgedNodes): ForgedNodes {
  const nodes: Record<string, ForgedNode> = {};
  for (const version of versions) {
    nodes[`/${version}`] = {};
    for (const [path, node] of Object.entries(tree))
      nodes[`/${version}${path}`] = { version, aversion: version, ...node };
  }
  return nodes;
}

export function serverWithNodes(kind: string, nodes: ForgedNodes): { server: Server; zk: Client } {
  const shared = {} as { server: Server; zk: Client };
  closeAfterSuite(() => shared.server);
  beforeAll(async () => {
    const settings = kind === 'corral' ? { 'console.mode': 'write' } : noAdmin;
    shared.server = await Server.prepare({ kind, settings });
    forgeDataDir(shared.server.dataDir, nodes);
    await shared.server.start();
    shared.zk = await connect(shared.server.connectString);
  });
  afterAll(() => shared.zk.close());
  return shared;
}
