// A reply belongs to its own request, although a session can use one xid on several connections.

import { errorCodes } from '@corral/protocol';
import { describe, expect, test, vi } from 'vitest';
import { tickMs } from '../testing/memory-cluster.ts';
import type { ClusterNode } from '../testing/memory-cluster.ts';
import { started } from '../testing/started-cluster.ts';
import { open } from '../testing/test-client.ts';
import type { TestClient } from '../testing/test-client.ts';

const resume = (node: ClusterNode, { welcome }: TestClient) =>
  node.connect({ sessionId: welcome!.sessionId, password: welcome!.password });
const create = (client: TestClient, path: string, data = 0) =>
  client.submit('create', { path, data: Uint8Array.of(data), acl: open, flags: 0 }, 1);

const roles = ['leader', 'follower', 'observer'] as const;
const pairs = roles.flatMap((from) => roles.map((to) => [from, to] as const));

function ensemble(withoutLeases = false) {
  const { cluster, leader, others } = started(3, 1, { withoutLeases });
  leader.connect().create('/lock');
  return { cluster, leader, follower: others[0], observer: others[2] };
}

describe.each(pairs)('a session moves from the %s to the %s', (from, to) => {
  test('while a write is uncommitted', () => {
    const { cluster, ...nodes } = ensemble();
    const before = nodes[from].connect();
    for (const node of cluster.nodes.values()) node.isDiskHeld = true;
    create(before, '/first');
    cluster.settle();
    before.drop();
    const after = resume(nodes[to], before);
    create(after, '/lock');
    cluster.settle();
    for (const node of cluster.nodes.values()) node.releaseDisk();
    cluster.pass(tickMs);
    expect(after.greeting()?.sessionId).toBe(before.session);
    expect(after.replies().map(({ err }) => err)).toEqual([errorCodes.NodeExists]);
  });

  test.each([
    ['/b', 0, 'Corral'],
    ['/a', 0, 'Corral'],
    ['/b', 0, 'an older release'],
    ['/a', 0, 'an older release'],
    ['/b', 0, 'Apache'],
    ['/a', 1, 'Apache'],
  ])('and its old connection still creates %s with data %i, under a leader like %s', (path, data, like) => {
    const { cluster, ...nodes } = ensemble(like !== 'Corral');
    const before = nodes[from].connect();
    if (like === 'Apache') {
      vi.spyOn(nodes[from].member.clients, 'moved').mockReturnValue();
      vi.spyOn(nodes[from].zab.roster, 'isAllCorral', 'get').mockReturnValue(false);
    }
    // A member that has applied the logged move would close the old connection at once.
    nodes[from].isHeld = like === 'Corral' && from !== to && from !== 'leader';
    const after = resume(nodes[to], before);
    nodes[from].isHeld = true;
    create(after, '/a');
    cluster.settle();
    create(before, path, data);
    cluster.settle();
    nodes[from].isHeld = false;
    cluster.pass(tickMs);
    expect([before.replies(), before.isClosed]).toEqual([[], true]);
    expect(after.replies().map(({ err }) => err)).toEqual([0]);
  });
});
