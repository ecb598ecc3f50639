import { describe, expect, test } from 'vitest';
import { MemoryCluster, tickMs } from '../testing/memory-cluster.ts';
import type { ClusterNode } from '../testing/memory-cluster.ts';

const errors = (node: ClusterNode): string[] =>
  node.notes.filter(({ level }) => level === 'error').map(({ message }) => message);
const numberOf = (node: ClusterNode): number => node.zab.local.epochs.historyId ?? 0;
const write = (cluster: MemoryCluster, path: string): void => {
  cluster.elect().connect().create(path);
  cluster.pass(tickMs);
};
const childrenAt = (node: ClusterNode): string[] => node.connect().children('/').sort();

/** Erases the disk of a stopped server. */
function wipe(node: ClusterNode): void {
  node.files.content.clear();
}

/** An ensemble of three that has been through several epochs, all of them down. */
function used(): { cluster: MemoryCluster; nodes: ClusterNode[] } {
  const cluster = new MemoryCluster(3);
  cluster.start();
  const nodes = [...cluster.nodes.values()];
  for (const path of ['/old1', '/old2', '/old3']) {
    write(cluster, path);
    for (const node of nodes) node.stop();
    if (path !== '/old3') for (const node of nodes) node.restart();
  }
  return { cluster, nodes };
}

describe('the history id', () => {
  test('is one and the same for all members, through elections and restarts', () => {
    const cluster = new MemoryCluster(3);
    cluster.start();
    write(cluster, '/a');
    const nodes = [...cluster.nodes.values()];
    const [number] = nodes.map(numberOf);
    expect(number).toBeGreaterThan(0);
    expect(nodes.map(numberOf)).toEqual([number, number, number]);
    for (const node of nodes) {
      node.restart();
      write(cluster, `/n${node.sid}`);
    }
    cluster.pass(20 * tickMs);
    expect(nodes.map(numberOf)).toEqual([number, number, number]);
  });

  test('is sent to a member whose disk was replaced', () => {
    const cluster = new MemoryCluster(3);
    cluster.start();
    write(cluster, '/a');
    const [first, second] = [...cluster.nodes.values()];
    first.stop();
    wipe(first);
    first.restart();
    write(cluster, '/b');
    cluster.pass(20 * tickMs);
    expect(numberOf(first)).toBe(numberOf(second));
  });
});

describe('an old member that returns to an ensemble recreated by a majority', () => {
  function recreatedEnsemble(): { cluster: MemoryCluster; old: ClusterNode; recreated: ClusterNode[] } {
    const { cluster, nodes } = used();
    const [one, two, old] = nodes;
    for (const node of [one, two]) {
      wipe(node);
      node.mayBegin = true;
      node.restart();
    }
    write(cluster, '/new');
    return { cluster, old, recreated: [one, two] };
  }

  test('is rejected, keeps its data, and logs why', () => {
    const { cluster, old, recreated } = recreatedEnsemble();
    const files = new Map(old.files.content);
    old.restart();
    cluster.pass(200 * tickMs);
    expect(recreated.map((node) => node.zab.isServing)).toEqual([true, true]);
    expect([old.zab.isServing, old.member.pipeline.ctx.tree.find('/old1') >= 0]).toEqual([false, true]);
    expect(old.zab.local.vote.reason).toBe('foreignHistory');
    expect([...files.keys()].filter((name) => !old.files.content.has(name))).toEqual([]);
    expect([...errors(old), ...recreated.flatMap(errors)].join()).toMatch(
      /history id differs.* \(ours \w+, theirs \w+\)/,
    );
    for (const node of recreated) expect(childrenAt(node)).toEqual(['new', 'zookeeper']);
  });

  test('does not lead it either when all start together, though its epoch is higher', () => {
    const { cluster, old, recreated } = recreatedEnsemble();
    for (const node of recreated) node.stop();
    for (const node of [...recreated, old]) node.restart();
    cluster.pass(200 * tickMs);
    expect(recreated).toContain(cluster.leader);
    expect(old.zab.isServing).toBe(false);
    for (const node of recreated) expect(childrenAt(node)).toEqual(['new', 'zookeeper']);
    expect(errors(old).join()).toMatch(/history id differs/);
  });

  test('forms no quorum with just one of the others, because either history could be the right one', () => {
    const { cluster, old, recreated } = recreatedEnsemble();
    recreated[0].stop();
    recreated[1].stop();
    recreated[0].restart();
    old.restart();
    cluster.pass(200 * tickMs);
    expect(cluster.leader).toBe(undefined);
    recreated[1].restart();
    cluster.pass(300 * tickMs);
    expect(recreated).toContain(cluster.leader);
  });

  test('is a member again without its data', () => {
    const { cluster, old } = recreatedEnsemble();
    old.restart();
    cluster.pass(20 * tickMs);
    old.stop();
    wipe(old);
    old.restart();
    cluster.pass(40 * tickMs);
    expect(childrenAt(old)).toEqual(['new', 'zookeeper']);
  });
});

describe('an old backup on one member, while another one was behind', () => {
  /** Two members use epoch 2 a second time, while the third has the transactions of its first use. */
  function ledTwice(first: number, second: number): { cluster: MemoryCluster; away: ClusterNode } {
    const cluster = new MemoryCluster(3);
    cluster.start();
    const [one, away, behind] = [...cluster.nodes.values()];
    const stop = (): void => [one, away, behind].forEach((node) => node.stop());
    write(cluster, '/before');
    stop();
    const backup = new Map(one.files.content);
    cluster.start(one.sid, away.sid);
    for (let i = 0; i < first; i++) write(cluster, `/first${i}`);
    stop();
    one.files.content.clear();
    for (const [name, bytes] of backup) one.files.content.set(name, bytes);
    cluster.start(one.sid, behind.sid);
    for (let i = 0; i < second; i++) write(cluster, `/second${i}`);
    return { cluster, away };
  }

  for (const [what, first, second] of [
    ['longer', 5, 2],
    ['shorter', 2, 5],
    ['equally long', 3, 3],
  ] as const)
    test(`never mixes both histories where the one that was replaced is ${what}`, () => {
      const { cluster, away } = ledTwice(first, second);
      const digestOf = (node: ClusterNode): bigint | number => node.member.pipeline.ctx.tree.digest.value;
      away.start();
      for (let i = 0; i < 40; i++) {
        cluster.pass(tickMs);
        // There are no writes, so no digest can reveal the difference.
        if (away.zab.isServing) expect(digestOf(away)).toBe(digestOf(cluster.leader!));
      }
      expect(away.zab.isServing).toBe(true);
      expect(errors(away)).toEqual([expect.stringMatching(/^history differs from leader \d \(same zxid/)]);
      expect([...away.files.content.keys()].some((name) => name.includes('/differing-'))).toBe(true);
    });
});
