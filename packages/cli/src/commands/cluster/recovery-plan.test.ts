import { parseEnsembleConfig, zxidOf } from '@corral/protocol';
import type { EnsembleConfig } from '@corral/protocol';
import { expect, test } from 'vitest';
import { planRecovery } from './recovery-plan.ts';
import type { Candidate } from './recovery-plan.ts';

const config = (ids: readonly number[], ...more: string[]): EnsembleConfig =>
  parseEnsembleConfig([...ids.map((id) => `server.${id}=zk${id}:2888:3888`), ...more].join('\n'));

const lost = (epoch: number, count: number): Partial<Candidate> => ({ zxid: zxidOf(epoch, count), epoch });
const kept = (epoch: number, count: number, current = epoch): Partial<Candidate> => ({
  ...lost(epoch, count),
  epoch: current,
  hasVote: true,
});
const empty = { hasData: false, historyId: null };

function members(rows: readonly Partial<Candidate>[], configs = [config(rows.map((_, at) => at + 1))]): Candidate[] {
  const usual = { hasVote: false, hasData: true, historyId: 'a', zxid: 0, epoch: 0, losses: [], configs };
  return rows.map((row, at) => ({ id: at + 1, ...usual, ...row }));
}

const restored = (all: readonly Candidate[]): number[] => planRecovery(all).restore.map(({ id }) => id);

test('with five voters in any state, the highest zxid wins, in whatever order the plan is resumed', () => {
  const states = [empty, lost(1, 3), lost(1, 9), lost(2, 1), kept(1, 5, 4)];
  const configs = [config([1, 2, 3, 4, 5])];
  for (let code = 1; code < 5 ** 5; code++) {
    let all = members(
      [0, 1, 2, 3, 4].map((at) => states[Math.floor(code / 5 ** at) % 5]),
      configs,
    );
    const voting = (): Candidate[] => all.filter(({ hasVote }) => hasVote);
    while (voting().length < 3) {
      const { source, epoch, restore } = planRecovery(all);
      expect(restore.length).toBe(3 - voting().length);
      const next = restore[code % restore.length];
      all = all.with(next.id - 1, { ...next, hasVote: true, ...(next === source && { epoch }) });
      if (voting().length < 3) continue;
      const [winner] = voting().sort((a, b) => b.epoch - a.epoch || b.zxid - a.zxid);
      expect(winner.zxid).toBe(Math.max(...all.map(({ zxid }) => zxid)));
    }
  }
});

test('an intact tree wins against a longer one of the same epoch that does not match its digests', () => {
  expect(planRecovery(members([kept(2, 5), { ...lost(2, 9), epoch: 1 }, empty])).source.id).toBe(1);
});

test('an unfinished reconfiguration needs both quorums, and no more', () => {
  const configs = [config([1, 2, 3]), config([3, 4, 5], 'version=100000009')];
  expect(restored(members([lost(1, 9), lost(1, 8), lost(1, 7), lost(1, 6), empty], configs))).toEqual([1, 3, 4]);
});

test('the source goes first if an absent voter could complete a quorum without it', () => {
  const all = members([lost(1, 9), lost(1, 8), empty]);
  expect([planRecovery(all).isSourceFirst, planRecovery(all.slice(0, 2)).isSourceFirst]).toEqual([false, true]);
});

test.each([
  ['cluster initialize', members([empty, empty, empty])],
  ['different ensembles', members([kept(1, 1), { ...lost(1, 2), historyId: 'b' }, empty])],
  ['too few of the voters', members([lost(1, 1)], [config([1, 2, 3])])],
  ['--without 3', members([empty, empty, lost(1, 1)], [config([1, 2], 'server.3=zk3:2888:3888:observer')])],
])('a refusal says: %s', (text, all) => {
  expect(() => planRecovery(all)).toThrow(text);
});
