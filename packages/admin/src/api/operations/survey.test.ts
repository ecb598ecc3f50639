import { verdictOf } from '@corral/doctor';
import { Metrics } from '@corral/member';
import { parseEnsembleConfig } from '@corral/protocol';
import { expect, it } from 'vitest';
import type { ApiParts } from '../context/call.ts';
import { Survey, ensembleJson } from './survey.ts';
import { diagnosisJson } from './unchecked.ts';

const config = parseEnsembleConfig('server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\nserver.4=d:1:2:observer');

const five = parseEnsembleConfig([1, 2, 3, 4, 5].map((id) => `server.${id}=host${id}:1:2`).join('\n'));

/** The view of server 1 without a plaintext client port, so that it can ask no other member. */
async function shownBy(
  mode: 'leader' | 'follower' | 'looking',
  sids: readonly number[] = [],
  members = config,
  { queuedMs = 0, silent = [] as readonly number[] } = {},
) {
  const heardAt = (sid: number): number => (silent.includes(sid) ? -1600 : -1000);
  const learners = sids.map((sid) => ({
    sid,
    isSynced: true,
    isObserver: sid === 4,
    lastZxid: 1,
    queuedMs,
    heardAt: heardAt(sid),
  }));
  const role = {
    leader: { state: 'leading', leader: 1 },
    follower: { state: 'following', leader: 2, leaderHeardAt: heardAt(2) },
    looking: { state: 'looking' },
  }[mode];
  const facts = {
    config: { tickTimeMs: 2000 },
    now: () => 0,
    metrics: new Metrics(),
    version: '3.9.5',
    ensemble: () => ({ sid: 1, config: members, learners, ...role }),
    serving: () => ({ serving: mode !== 'looking', reason: 'the server is looking for a leader' }),
    mode: () => mode,
    lastZxid: () => 1,
  };
  const host = { engine: { inspect: () => ({ connections: new Set() }) } };
  const parts = { facts, host } as unknown as ApiParts;
  const status = await new Survey().status(parts);
  const { alerts, checks } = diagnosisJson({ status, reports: new Map() });
  return {
    ...ensembleJson(status, parts),
    health: verdictOf(status, members).state,
    agreement: checks.find(({ check }) => check === 'agreement')?.outcome,
    alerts: alerts.map(({ level, text }) => `${level}: ${text.split(':')[0]}`),
  };
}

it.each([
  ['leader', [2, 3], 'healthy'],
  ['leader', [2], 'degraded'],
  ['follower', [], 'healthy'],
] as const)('without a plaintext client port, a %s with the learners %j reports %s', async (mode, sids, health) => {
  expect((await shownBy(mode, sids)).health).toBe(health);
});

it.each([
  ['leader', [3], 'degraded', 2],
  ['leader', [2, 3], 'down', 0],
  ['follower', [2], 'down', 0],
] as const)('a %s that is still connected to the silent members %j reports %s', async (mode, silent, health, up) => {
  const shown = await shownBy(mode, mode === 'leader' ? [2, 3] : [], config, { silent });
  expect(shown).toMatchObject({ health, quorum: { up } });
});

it('a follower calls the members that it cannot check unknown, and derives nothing from them', async () => {
  const { alerts, members, quorum } = await shownBy('follower');
  expect(alerts).toEqual([
    'warning: the state of server 3 (c) is unknown',
    'warning: the state of server 4 (d) is unknown',
  ]);
  expect(quorum).toMatchObject({ up: 2, unchecked: 1 });
  expect(members.map(({ zxid }) => zxid)).toEqual(['0x1', null, null, null]);
  expect(members.map(({ lag }) => lag)).toEqual([null, null, null, null]);
});

it('a follower that can check less than a quorum does not deny the quorum in which it serves', async () => {
  expect((await shownBy('follower', [], five)).quorum).toEqual({
    voters: 5,
    up: 2,
    size: 3,
    survives: 0,
    unchecked: 3,
  });
});

it('a member without a leader does not claim that the unchecked members have none', async () => {
  const problems = (await shownBy('looking')).alerts.filter((text) => text.startsWith('problem'));
  expect(problems).toEqual(['problem: server 1 (a) is not serving']);
});

it('a leader knows its voters, so a missing one is a problem', async () => {
  const { alerts, members, quorum } = await shownBy('leader', [2]);
  expect(alerts).toContain('problem: server 3 (c) is unreachable');
  expect(quorum).toMatchObject({ up: 2, survives: 0, unchecked: 0 });
  expect(members.map(({ lag }) => lag)).toEqual([0, 0, null, null]);
});

it.each([[[2, 3, 4]], [[2, 4]]])('a leader with the learners %j reports that none of them lags', async (sids) => {
  const { alerts, members, agreement } = await shownBy('leader', sids);
  expect([members[3].lag, agreement]).toEqual([0, 'unchecked']);
  expect(alerts).toContain('ok: no server lags far behind the highest zxid');
});

it('a leader does not say so beside an observer that it cannot check', async () => {
  expect((await shownBy('leader', [2, 3])).alerts.join()).not.toContain('no server lags');
});

it('a leader does not take what waits in its queue for an observer as applied', async () => {
  const { members } = await shownBy('leader', [2, 3, 4], config, { queuedMs: 5000 });
  expect(members.map(({ lag }) => lag)).toEqual([0, 0, 0, null]);
});
