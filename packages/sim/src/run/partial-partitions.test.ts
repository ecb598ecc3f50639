import { expect, test } from 'vitest';
import { breakRandomLinks, measureOutage, servingEnsemble } from '../testing/partial-partition.ts';

/** The bound of the ensemble guide, plus time for the simulated disks to synchronize. */
const electionMsMax = (triedInVain: number): number => 800 + 1800 * triedInVain + 700;

test('a majority passes over a candidate whose votes only one of its members receives', () => {
  const cluster = servingEnsemble(5, 1);
  cluster.network.isolate(5, 'later');
  for (const to of [1, 2]) cluster.network.cut(4, to);
  expect(measureOutage(cluster, [1, 2, 3]).electionMs).toBeLessThan(electionMsMax(0));
  expect(cluster.leaders.map(({ sid }) => sid)).toEqual([3]);
});

test('the center of a star leads, and all others follow it', () => {
  const cluster = servingEnsemble(5, 1);
  for (const from of [2, 3, 4, 5]) for (const to of [2, 3, 4, 5]) cluster.network.cut(from, to);
  expect(measureOutage(cluster, [1]).electionMs).toBeLessThan(electionMsMax(0));
  expect(cluster.isConverged).toBe(true);
});

test('each candidate with a blocked quorum port is tried once', () => {
  const cluster = servingEnsemble(7, 1);
  for (const sid of [5, 6, 7]) cluster.network.block(sid, 'quorum');
  expect(measureOutage(cluster, [1, 2, 3, 4]).electionMs).toBeLessThan(electionMsMax(2));
  expect(cluster.leaders.map(({ sid }) => sid)).toEqual([4]);
});

test('a runoff does not interrupt a leader and followers whose disks are slow', () => {
  const cluster = servingEnsemble(5, 1);
  for (const node of cluster.nodes.values()) node.diskDelayMs = 700;
  cluster.node(5).kill();
  expect(measureOutage(cluster, [1, 2, 3]).totalMs).toBeGreaterThan(electionMsMax(2));
  expect([...cluster.auditor.ghost.established.keys()]).toEqual([1, 2]);
});

test.each([3, 4, 5, 7])('a connected majority of %i voters elects in time, whatever the other links do', (voters) => {
  for (let seed = 1; seed <= 25; seed++) {
    const cluster = servingEnsemble(voters, seed);
    const majority = breakRandomLinks(cluster);
    const { electionMs } = measureOutage(cluster, majority);
    expect(electionMs, `seed ${seed}`).toBeLessThan(electionMsMax(voters - majority.length));
  }
});
