import { openAcl } from '@corral/protocol';
import { expect, test } from 'vitest';
import { MemoryReplica } from '../../../core/src/testing/memory-replica.ts';
import { TreeEvidence } from './tree-evidence.ts';

test.each([1, 2 ** 31 - 1, -(2 ** 31), -1])('an ACL at version %i proves nothing about earlier ones', (version) => {
  const world = new MemoryReplica();
  const apply = (zxid, txn) => world.state.apply({ clientId: 1n, cxid: 0, zxid, time: 0 }, txn);
  const node = { kind: 'create', code: 1, data: null, acl: openAcl, ephemeral: false, parentCversion: -1, ttlMs: 0 };
  apply(1, { ...node, path: '/unchanged' });
  apply(2, { ...node, path: '/opened' });
  apply(4, { kind: 'setAcl', path: '/opened', acl: openAcl, version });
  const evidence = new TreeEvidence({ engine: world.replica, restoredAt: 0 }, []);
  expect(evidence.hasSameAcl('/unchanged', 3)).toBe(true);
  expect(evidence.hasSameAcl('/opened', 3)).toBe(false);
});
