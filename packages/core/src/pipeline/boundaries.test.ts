// Counters that no test can count up to start just below their boundary here.

import { errorCodes, zxidZero } from '@corral/protocol';
import type { SessionId } from '@corral/protocol';
import { expect, test } from 'vitest';
import { RestoredState } from '../state/restored-state.ts';
import { learning, node } from '../testing/learning-pipelines.ts';
import { MemoryReplica, plainOptions } from '../testing/memory-replica.ts';
import { open } from '../testing/test-client.ts';
import { ReplyCache } from '../threads/reply-cache.ts';
import { Versions } from '../threads/versions.ts';

const intMax = 2 ** 31 - 1;

test.each([
  [intMax - 1, [intMax, -intMax - 1, -intMax]],
  [-2, [-1, 0, 1]],
])('data and ACL versions wrap around from %i', (first, expected) => {
  const state = RestoredState.fresh(plainOptions);
  const header = { clientId: 0n as SessionId, cxid: 0, zxid: zxidZero, time: 0 };
  state.apply(header, { kind: 'setData', code: 5, path: '/', data: null, version: first });
  state.apply(header, { kind: 'setAcl', path: '/', acl: open, version: first });
  const client = new MemoryReplica({}, state).connect();
  let version = first;
  for (const next of expected) {
    expect(client.setData('/', 'new', version).err).toBe(errorCodes.Ok);
    const { stat } = client.call('setACL', { path: '/', acl: open, version }).result;
    expect([stat.version, stat.aversion]).toEqual([next, next]);
    version = next;
  }
});

test.each([
  ['starts again at 1', [intMax - 1, intMax, 1, 2]],
  ['turns negative', [intMax - 1, intMax, -intMax - 1, -intMax]],
])('a learner answers writes in order when the xid of its client %s', (_, xids) => {
  const { world, learner } = learning();
  const client = learner.connect();
  for (const xid of xids) client.submit('create', node(`/n${xid}`), xid);
  world.settle();
  expect(client.replies().map(({ xid, err }) => [xid, err])).toEqual(xids.map((xid) => [xid, errorCodes.Ok]));
});

test.each([intMax, -1])('a cached reply is dropped when its version counter passes %i', (count) => {
  const counters = new Int32Array(Versions.bytes / 4).fill(count);
  const versions = new Versions(counters.buffer);
  const cache = new ReplyCache(versions, 1);
  const [request, body] = [Uint8Array.of(1, 2, 3), Uint8Array.of(4)];
  cache.add(request, Versions.slotOf(7), versions.of(Versions.slotOf(7)), body);
  expect(cache.find(request, 0, request.length)).toEqual(body);
  versions.changeNode(7);
  versions.nextGeneration();
  expect([cache.find(request, 0, request.length), versions.generation]).toEqual([undefined, (count + 1) | 0]);
});
