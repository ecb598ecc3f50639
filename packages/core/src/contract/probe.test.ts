import { expect, test } from 'vitest';
import { MemoryCluster } from '../testing/memory-cluster.ts';
import { open } from '../testing/test-client.ts';

test('probes can follow one write from the request at a follower to its reply', () => {
  const cluster = new MemoryCluster(2);
  const received: unknown[][] = [];
  for (const [at, node] of cluster.nodes) {
    node.probe = {
      admitted: (session, xid) => received.push([at, 'admitted', session, xid]),
      proposed: (session, xid, zxid) => received.push([at, 'proposed', session, xid, zxid]),
      appended: (_ms, zxid, count) => received.push([at, 'appended', zxid, count]),
      accepted: (by, _ms, zxid) => received.push([at, 'accepted', by, zxid]),
      decided: (_by, _ms, zxid) => received.push([at, 'decided', zxid]),
      applied: (_by, _ms, zxid) => received.push([at, 'applied', zxid]),
      replied: (_ms, session, xid) => received.push([at, 'replied', session, xid]),
    };
  }
  cluster.start();
  expect(cluster.elect().sid).toBe(2);
  const client = cluster.node(1).connect();
  received.length = 0;
  const xid = client.submit('create', { path: '/a', data: null, acl: open, flags: 0 });
  cluster.settle();
  const [{ zxid }] = client.replies();
  const of = (server: number) => received.filter(([at]) => at === server).map(([, ...rest]) => rest);
  expect(of(2)).toEqual([
    ['proposed', client.session, xid, zxid],
    ['appended', zxid, 1],
    ['accepted', 2, zxid],
    ['accepted', 1, zxid],
    ['decided', zxid],
    ['applied', zxid],
  ]);
  expect(of(1)).toEqual([
    ['admitted', client.session, xid],
    ['appended', zxid, 1],
    ['accepted', 1, zxid],
    ['decided', zxid],
    ['replied', client.session, xid],
    ['applied', zxid],
  ]);
});
