import { openAcl } from '@corral/protocol';
import type { SessionId, Zxid } from '@corral/protocol';
import { expect, test } from 'vitest';
import { plainOptions } from '../testing/memory-replica.ts';
import { RestoredState } from './restored-state.ts';

test('recovery deletes orphaned ephemerals, but keeps nodes that cannot be ephemeral', () => {
  const state = RestoredState.fresh(plainOptions);
  const create = (path: string, owner: bigint): void => {
    const header = { clientId: owner as SessionId, cxid: 0, zxid: (state.tree.lastZxid + 1) as Zxid, time: 0 };
    const node = { path, data: null, acl: openAcl, ephemeral: owner !== 0n, parentCversion: -1, ttlMs: 0 };
    state.apply(header, { kind: 'create', code: 1, ...node });
  };
  const ttl353 = BigInt.asIntN(64, 0x80000000_0000ea60n);
  create('/ephemeral', 0x01019abcdef00000n);
  create('/ttl', BigInt.asIntN(64, 0xff000000_0000ea60n));
  create('/ttl353', ttl353);
  create('/ttl353/child', 0n);
  create('/alsoTtl353', ttl353);
  create('/parent', 0x02019abcdef00000n);
  create('/parent/child', 0n);
  state.finish();
  const left = ['/ephemeral', '/ttl', '/ttl353/child', '/alsoTtl353', '/parent/child'];
  expect(left.map((path) => state.tree.find(path) >= 0)).toEqual([false, true, true, true, true]);
  expect(state.keptTtlNodes).toBe(4);
});

test.each([
  [1, 50],
  [100, 10],
  [5000, 1],
])('a replay of transactions of %i bytes keeps the last %i', (bytes, kept) => {
  const state = RestoredState.fresh({ ...plainOptions, inFlightBytesMax: 1000 }, 50);
  for (let zxid = 1; zxid <= 200; zxid++) {
    const header = { clientId: 1n as SessionId, cxid: 0, zxid: zxid as Zxid, time: 0 };
    state.txn(header, { kind: 'closeSession', paths: null }, undefined, new Uint8Array(bytes));
  }
  expect([state.entries.length, state.base, state.entries[0].zxid]).toEqual([kept, 200 - kept, 201 - kept]);
});

test('a replay leaves no more unused memory than a running server tolerates', () => {
  const state = RestoredState.fresh(plainOptions);
  const data = new Uint8Array(1 << 16);
  const replay = (txn) => {
    const header = { clientId: 1n as SessionId, cxid: 0, zxid: (state.tree.lastZxid + 1) as Zxid, time: 0 };
    state.txn(header, txn, undefined, txn.data);
  };
  const node = { kind: 'create', code: 1, acl: openAcl, ephemeral: false, parentCversion: -1, ttlMs: 0 };
  for (let n = 0; n < 2000; n++) replay({ ...node, path: `/n${n}`, data: data.subarray(1 << 15) });
  for (let n = 0; n < 2000; n += 2) replay({ kind: 'delete', code: 2, path: `/n${n}` });
  for (let n = 0; n < 700; n++) replay({ ...node, path: `/m${n}`, data });
  expect(state.tree.memory.heldBytes).toBeLessThan(1.25 * state.tree.sizeBytes);
});
