// Lost locks, lost requests and rivals between two requests of `once`.

import { once } from '@corral/recipes';
import { endOf, path } from '../../run/race.ts';
import type { Race, Races } from '../../run/race.ts';

const locks = `${path}/locks/`;
const begun = `${path}/begun/k-key`;
const done = `${path}/done/k-key`;

/** Returns how the call has ended, and how often its work has run. */
async function doOnce({ zk, rival }: Race, work = (): string => 'own', signal?: AbortSignal): Promise<string> {
  // With its parents, each node takes one write.
  for (const parent of ['begun', 'done']) await rival.put(`${path}/${parent}`, '', { parents: 'persistent' });
  let runs = 0;
  const counted = (): string => {
    runs++;
    return work();
  };
  const result = once(zk, path).do('key', counted, { signal });
  const end = await endOf(result);
  return `${end === 'done' ? await result : end} after ${runs}`;
}

const doAsRival = ({ rival }: Race): Promise<string> =>
  once(rival, path).do('key', () => 'other', { idempotent: true });

export const onceRaces: Races = {
  async 'a rival finishes before the lock is taken'(race) {
    race.before({ op: 'create', path: `${locks}*` }, () => doAsRival(race));
    race.expect((await doOnce(race)) === 'other after 0', 'work is done once');
  },

  async 'the lock is deleted before a write'(race) {
    const node = race.run.pick(begun, done);
    race.before({ op: 'multi', path: node }, () => race.evict(locks));
    race.expect((await doOnce(race)) === `Lost after ${node === begun ? 0 : 1}`, 'do rejects');
    race.expect(race.run.stored(node) === undefined, 'only the holder writes');
  },

  async 'the lock is deleted before failed work is unmarked'(race) {
    race.before({ op: 'multi', path: begun, nth: 2 }, () => race.evict(locks));
    await doOnce(race, () => {
      throw new RangeError('the work failed');
    });
    race.expect(race.run.stored(begun) !== undefined, 'only the holder writes');
  },

  async 'a result is lost and a rival stores its own'(race) {
    race.lose({ op: 'multi', path: done }, () => race.evict(locks).then(() => doAsRival(race)));
    race.expect((await doOnce(race)) === 'Lost after 1', 'do rejects');
    race.expect(race.run.stored(done) === '"other"', 'a result stays');
  },

  async 'a write is unanswered'(race) {
    race.lose({ op: 'multi', path: race.run.pick(begun, done), when: race.run.pick('beforeApply', 'afterApply') });
    race.expect((await doOnce(race)) === 'own after 1', 'work is done once');
    race.expect(race.run.stored(done) === '"own"' && race.run.stored(begun) === undefined, 'a result is stored');
  },

  async 'the caller gives up as its work is marked'(race) {
    const caller = new AbortController();
    const request = { op: 'multi', path: begun, when: race.run.pick('beforeApply', 'afterApply') } as const;
    race[race.run.pick('before', 'lose')](request, () => caller.abort());
    race.expect((await doOnce(race, undefined, caller.signal)) === 'AbortError after 0', 'no work begins');
    await race.recover();
    race.expect(race.run.stored(begun) === undefined, 'no marker is left');
  },

  async 'work throws after its caller has given up'(race) {
    const caller = new AbortController();
    const end = await doOnce(
      race,
      () => {
        caller.abort();
        throw new RangeError('the work failed');
      },
      caller.signal,
    );
    race.expect(end === 'RangeError after 1' && race.run.stored(begun) === undefined, 'no marker is left');
  },

  async 'an outage follows the work'(race) {
    const caller = new AbortController();
    const work = (): string => {
      race.outage();
      if (race.run.pick(true, false)) caller.abort();
      return 'own';
    };
    const end = await endOf(once(race.hasty, path).do('key', work, { signal: caller.signal }));
    race.expect(end === 'done' && race.run.stored(done) === '"own"', 'a result is stored');
  },

  async 'a result is refused'(race) {
    const error = race.run.pick('NoAuth', 'QuotaExceeded');
    race.inject({ op: 'multi', path: done, do: { error } });
    race.expect((await doOnce(race)) === `${error} after 1`, 'do rejects');
    race.expect((await doOnce(race)) === 'Ambiguous after 0', 'work is done once');
  },

  async 'the removal of a marker is lost'(race) {
    race.lose({ op: 'multi', path: begun, nth: 2, when: race.run.pick('beforeApply', 'afterApply') });
    const end = await doOnce(race, () => {
      throw new RangeError('the work failed');
    });
    race.expect(end === 'RangeError after 1' && race.run.stored(begun) === undefined, 'no marker is left');
  },

  async 'the work of another key is running'(race) {
    const result = await once(race.rival, path).do('other', () => doOnce(race));
    race.expect(result === 'own after 1', 'each key has its own lock');
  },
};
