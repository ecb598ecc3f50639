import { expect, test } from 'vitest';
import { membersIn } from './mounted.ts';
import { Termination } from './termination.ts';

/** One letter for each pod: running, terminating or down. The first `voters` of them vote. */
function ensemble(letters: string, voters = letters.length) {
  const pods = membersIn(Array.from(letters, (_, at) => `server.${at}=zk-${at}.zk:1:2;3`).join('\n'), '');
  const down = new Set(pods.map(({ sid }) => sid).filter((sid) => letters[sid] === 'd'));
  const terminations = new Map<number, Termination>();
  let now = 0;
  const hasQuorum = (): boolean => pods.slice(0, voters).filter(({ sid }) => !down.has(sid)).length > voters / 2;
  const ask = (from: number, sid: number) => {
    const state = down.has(sid) ? undefined : (terminations.get(sid)?.state ?? 'running');
    const serves = hasQuorum() && state !== undefined && (state !== 'stopping' || sid === from);
    return Promise.resolve({ state, problem: serves ? undefined : 'it is down' });
  };
  const terminate = (at: number): Termination => {
    const view = { self: pods[at], members: () => pods.slice(0, voters), now: () => now, log: () => undefined };
    terminations.set(at, new Termination({ ...view, ask: ({ sid }) => ask(at, sid) }));
    return terminations.get(at)!;
  };
  /** All terminating pods poll at once, `seconds` later. Resolves to those that stop. */
  const after = async (seconds: number): Promise<number[]> => {
    now += seconds * 1000;
    const polls = [...terminations].map(async ([sid, one]) => ((await one.poll()) === undefined ? [] : [sid]));
    const stopped = (await Promise.all(polls)).flat();
    for (const sid of stopped) {
      down.add(sid);
      terminations.delete(sid);
    }
    return stopped;
  };
  for (const { sid } of pods) if (letters[sid] === 't') terminate(sid);
  return { down, terminations, hasQuorum, terminate, after };
}

const combinations = (length: number): string[] =>
  length === 0 ? [''] : combinations(length - 1).flatMap((rest) => ['r', 't', 'd'].map((letter) => letter + rest));

test.each([3, 4, 5, 6])(
  '%i pods in any state keep their quorum, and all restart when the others return',
  async (count) => {
    for (const letters of combinations(count).filter((one) => ensemble(one).hasQuorum())) {
      const pods = ensemble(letters);
      for (let round = 0; round <= count; round++) {
        await pods.after(1);
        await pods.after(1);
        expect(pods.hasQuorum(), letters).toBe(true);
        pods.down.clear();
      }
      expect(pods.terminations.size, letters).toBe(0);
    }
  },
);

test('two pods do not both stop if one is deleted while the other decides', async () => {
  const pods = ensemble('rrr');
  const reasons = await Promise.all([pods.terminate(2).poll(), pods.terminate(0).poll()]);
  expect(reasons).toContain(undefined);
});

test.each([
  ['has never had a leader', 'tdd', 0],
  ['is the only voter', 't', 1],
  ['is the first of two voters', 'tr', 2],
  ['has no vote', 'drrt', 3],
])('a pod stops at once if it %s', async (_, letters, voters) => {
  expect(await ensemble(letters, voters).after(0)).toEqual([letters.indexOf('t')]);
});

test('without a quorum a pod waits only for an election, so that an update can repair the ensemble', async () => {
  const pods = ensemble('ddt');
  expect([await pods.after(5), await pods.after(10)]).toEqual([[], [2]]);
});

test('the second of two voters waits so that the first can remove it', async () => {
  const pods = ensemble('rt');
  expect([await pods.after(100), await pods.after(20)]).toEqual([[], [1]]);
});

test('all pods stop after scaling to 0', async () => {
  const pods = ensemble('ttt');
  const stopped = [];
  for (const seconds of [1, 200, 100, 60, 60]) stopped.push(await pods.after(seconds));
  expect(stopped).toEqual([[0], [], [1], [], [2]]);
});

test('the rollback of an update that waits is not taken for scaling to 0', async () => {
  const pods = ensemble('dtr');
  expect(await pods.after(3600)).toEqual([]);
  pods.terminate(2);
  expect(await pods.after(3600)).toEqual([]);
});
