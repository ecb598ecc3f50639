// A put finds its key taken, and the queue changes while it looks for the item or replaces the orphan.

import type { QueueOptions } from '@corral/recipes';
import type { Race, Races } from '../../run/race.ts';
import type { Scenarios } from '../../run/run.ts';
import { keyedPutErrors } from './common.ts';
import { expectItems, itemPath, openLoop, putJob, queueOf, removeAll, settle, take, workerRaces } from './steps.ts';

const keyPath = '/r/keys/k-x';
const keyedItem = '{"attempts":0,"key":"x"}\njob';
/** Only the job with the key has this priority. */
const jobPath = /^\/r\/items\/.*-007-\d{13}-/;

/** Puts from `a`, with the key as the value. Returns undefined after an error. */
async function put(race: Race, key: string, options?: QueueOptions<string>): Promise<boolean | undefined> {
  const { a } = race;
  return (await a.call('put', () => queueOf(a, options).put(key, { key }), keyedPutErrors)).value;
}

async function expectRefusal(race: Race, options?: QueueOptions<string>): Promise<void> {
  const isStored = await put(race, 'x', options);
  race.expect(isStored === false, 'the key of a queued job refuses a put');
}

async function expectReplacement(race: Race, key = 'x'): Promise<void> {
  const isStored = await put(race, key);
  race.expect(isStored === true, 'a key without a job admits a put');
}

/** The key of the latest put would need no search. */
async function putOlderJob(race: Race): Promise<void> {
  await putJob(race, 'job', { key: 'x', priority: 7 });
  await putJob(race, 'later');
}

/** Also creates the parents and the receipt of `a`, so that its next transaction is the put. */
async function leaveOrphan(race: Race): Promise<void> {
  await expectReplacement(race);
  await removeAll(race, '/r/items/');
}

const searches: Races = {
  async 'retries rename a job before each read'(race) {
    const { run } = race;
    await putOlderJob(race);
    let renames = 0;
    const rename = async (): Promise<void> => {
      const { path } = run.nodes('/r/items/').find((node) => jobPath.test(node.path))!;
      await run.operator.multi().delete(path).create(itemPath(++renames, 1), keyedItem).commit();
    };
    // The search gives up after a bisection and ten listings. On aged servers, the bisection may miss.
    const times = run.pick(1, 3, run.age === undefined ? 11 : 10);
    race.before({ op: 'get', path: jobPath, times }, rename);
    await expectRefusal(race);
  },

  async 'a read of the search is denied'(race) {
    await putOlderJob(race);
    const request = race.run.pick(
      { op: 'get', path: jobPath },
      { op: 'exists', path: jobPath },
      { op: 'exists', path: keyPath },
      { op: 'children', path: '/r/items' },
    );
    // Items that share a sequence number are searched without some of these reads.
    const denial = race.inject({ ...request, isOptional: race.run.age !== undefined, do: { error: 'NoAuth' } });
    await expectRefusal(race);
    denial.remove();
    await removeAll(race, '/r/items/');
    await expectReplacement(race);
  },

  async 'the producers disagree about the shards'(race) {
    await putOlderJob(race);
    await expectRefusal(race, { shards: 2 });
    await removeAll(race, '/r/items-');
  },

  async 'a restore gives a known item a key'(race) {
    await leaveOrphan(race);
    await race.write(itemPath(0), '{"attempts":0}\njob');
    await race.write('/r/keys/k-y', '');
    await expectReplacement(race, 'y');
    await removeAll(race, itemPath(0));
    await removeAll(race, keyPath);
    await race.write(itemPath(0), keyedItem);
    await race.write(keyPath, '');
    await expectRefusal(race);
  },

  async 'a revived job has the name of a former holder'(race) {
    const { a, b } = race;
    await expectReplacement(race);
    await settle(race, b, await take(race, b, openLoop(race, b, { maxAttempts: 1 })), 'nack');
    await a.call('reviveAll', () => queueOf(a).reviveAll(), { NoNode: ['deleted path'] });
    await race.write(keyPath, '');
    await expectReplacement(race);
  },

  async 'a restore writes an orphan together with another item'(race) {
    await putJob(race, 'creates the parents');
    race.before({ op: 'exists', path: '/r/items' }, () =>
      race.run.operator.multi().create(keyPath, '').create(itemPath(0), 'other').commit(),
    );
    await expectReplacement(race);
  },
};

const replacements: Races = {
  async 'a rival replaces the orphan, finishes its job and puts another'(race) {
    const { run, b } = race;
    await leaveOrphan(race);
    // The search reads the parent first.
    const request = run.pick({ op: 'get', nth: 2 }, { op: 'set' });
    race.before({ ...request, path: '/r/keys' }, async () => {
      await putJob(race, 'second', { key: 'x' });
      await settle(race, b, await take(race, b), 'ack');
      await putJob(race, 'third', { key: 'x' });
    });
    await expectRefusal(race);
    expectItems(race, { third: 0 }, 0, 'a key admits one job');
  },

  async 'a rival replaces another orphan'(race) {
    await leaveOrphan(race);
    await race.write('/r/keys/k-y', '');
    race.before({ op: 'set', path: '/r/keys' }, () => putJob(race, 'y', { key: 'y' }));
    await expectReplacement(race);
    expectItems(race, { x: 0, y: 0 }, 0, 'each orphan is replaced once');
  },

  async 'a replacement or its response is lost'(race) {
    const { run } = race;
    await leaveOrphan(race);
    race.inject({ op: 'set', path: '/r/keys', when: run.pick('beforeApply', 'afterApply'), do: 'disconnect' });
    await expectReplacement(race);
    expectItems(race, { x: 0 }, 0, 'each orphan is replaced once');
  },

  async 'the job of an orphan returns in a new session'(race) {
    const { run, a } = race;
    await leaveOrphan(race);
    race.lose({ op: 'get', path: '/r/keys', nth: 2 }, () => {
      a.network.drop(200);
      run.expire(a.zk.session?.id);
      return race.write(itemPath(0), keyedItem);
    });
    await expectRefusal(race);
  },

  async 'the put that began a shared search is aborted'(race) {
    const { a } = race;
    await leaveOrphan(race);
    await race.write('/r/keys/k-y', '');
    const stop = new AbortController();
    race.before({ op: 'children', path: '/r' }, async () => stop.abort());
    const first = (): Promise<boolean> => queueOf(a).put('aborted', { key: 'x', signal: stop.signal });
    const aborted = a.call('put', first, { ...keyedPutErrors, AbortError: 'always' });
    const results = await Promise.all(['x', 'y', 'y'].map((key) => put(race, key)));
    const { is } = await aborted;
    race.expect(is === 'refused', 'an abort ends a put that searches');
    race.expect(results.filter((isStored) => isStored === true).length === 2, 'an abort ends only its put');
    expectItems(race, { x: 0, y: 0 }, 0, 'each orphan is replaced once');
  },
};

export const keyRaces: Scenarios = {
  'queue.keySearches': workerRaces(searches),
  'queue.keyReplacements': workerRaces(replacements),
};
