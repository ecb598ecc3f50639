import { describe, expect, it } from 'vitest';
import { Membership, nextChange } from './membership.ts';
import { membersIn } from './mounted.ts';
import type { AskPeer, Peer } from './peers.ts';

const pods = (length: number) =>
  membersIn(Array.from({ length }, (_, at) => `server.${at + 1}=zk-${at}.zk:2888:3888;2181`).join('\n'), '');

const peers: Record<string, Peer> = {
  r: { state: 'running', problem: undefined },
  t: { state: 'terminating', problem: undefined },
  o: { state: undefined, problem: undefined },
  d: { state: undefined, problem: 'it is down' },
};
/** One letter for each pod: running, terminating, of an older release, or down. */
const asking =
  (letters: string): AskPeer =>
  ({ sid }) =>
    Promise.resolve(peers[letters[sid - 1]]);
const adds = (sid: number) => ({ joining: [expect.stringMatching(`^server.${sid}=`)], leaving: [] });

describe('a hook', () => {
  const before = (from: number, to: number, letters: string) => nextChange(pods(from), pods(to), true, asking(letters));
  const after = (from: number, to: number, letters: string) => nextChange(pods(from), pods(to), false, asking(letters));

  it('adds the lowest pod first, and only when all of them serve', async () => {
    expect(await after(1, 3, 'rrr')).toMatchObject(adds(2));
    await expect(after(1, 3, 'rrd')).rejects.toThrow('zk-2 does not serve (it is down)');
    expect(await before(1, 3, 'rrr')).toBeUndefined();
  });

  it('removes members only after Kubernetes has deleted all of their pods', async () => {
    for (const letters of ['rrr', 'rdr']) {
      expect(await before(3, 1, letters)).toBeUndefined();
      await expect(after(3, 1, letters)).rejects.toThrow('has not scaled down');
    }
    expect(await after(3, 1, 'rdt')).toMatchObject({ leaving: [2, 3] });
  });

  it('removes pods that cannot wait before the upgrade, beginning with one that is down', async () => {
    expect(await before(2, 1, 'rr')).toMatchObject({ leaving: [2] });
    expect(await before(3, 1, 'oor')).toMatchObject({ leaving: [3] });
    expect(await before(3, 1, 'odo')).toMatchObject({ leaving: [2] });
  });

  it('does not shrink while a pod that stays is down', async () => {
    await expect(before(5, 3, 'drrrr')).rejects.toThrow('zk-0 does not serve');
    await expect(after(5, 3, 'drrdt')).rejects.toThrow('zk-0 does not serve');
  });

  it('keeps members that are not pods of the chart', async () => {
    const current = [...pods(3), ...membersIn('server.9=old.example:2888:3888;2181', '')];
    expect(await nextChange(current, pods(3), false, asking('drr'))).toBeUndefined();
  });
});

describe('a pod', () => {
  async function started(ordinal: number, voters: number, letters: string) {
    const world = { voters, now: 0 };
    const view = { self: pods(5)[ordinal], members: () => pods(world.voters), now: () => world.now };
    const membership = new Membership({ ...view, ask: asking(letters), log: () => undefined });
    const next = (listed: number) => membership.next(pods(listed));
    await next(voters);
    return { world, next };
  }

  it('adds only itself, in its turn', async () => {
    const changes = [0, 1, 2].map(async (ordinal) => (await started(ordinal, 1, 'rrr')).next(3));
    expect(await Promise.all(changes)).toMatchObject([undefined, adds(2), undefined]);
  });

  it('removes members that have left its list, but not those that joined before its list was updated', async () => {
    const { world, next } = await started(0, 5, 'rrrdd');
    expect(await next(3)).toMatchObject({ leaving: [4] });
    for (const voters of [3, 5]) {
      world.voters = voters;
      expect(await next(3)).toBeUndefined();
    }
  });

  it('joins again after its removal only if it stays listed for minutes', async () => {
    const { world, next } = await started(1, 2, 'rr');
    await next(2);
    world.voters = 1;
    expect(await next(2)).toBeUndefined();
    world.now = 300_000;
    expect(await next(1)).toBeUndefined();
    expect(await next(2)).toMatchObject(adds(2));
  });
});
