// Slow clocks, rivals and deletes between two requests of a queue. Each race has a new queue.

import { text } from '@corral/client';
import type { Client } from '@corral/client';
import { queue } from '@corral/recipes';
import type { ConsumeOptions, Message, Queue, QueueOptions } from '@corral/recipes';
import { acl, checkEachAcl } from '../../contracts/recipe.ts';
import { endOf, path } from '../../run/race.ts';
import type { Race, Races } from '../../run/race.ts';
import { storedItems } from './common.ts';

const items = `${path}/items`;
const claiming = { op: 'create', path: `${path}/taken/*` } as const;
const stamping = { op: 'set', path: `${path}/producers` } as const;

const jobsOf = (zk: Client, options?: QueueOptions<string>): Queue<string> =>
  queue(zk, path, { codec: text, ...options });

/** Handles `count` deliveries, and returns their values. */
async function work(
  jobs: Queue<string>,
  count: number,
  handle: (message: Message<string>) => Promise<unknown> = (message) => message.ack(),
): Promise<string> {
  const values: string[] = [];
  for await (const message of jobs.consume()) {
    await handle(message);
    if (values.push(message.value) === count) break;
  }
  return values.join();
}

const bury = ({ rival }: Race, count: number): Promise<string> =>
  work(jobsOf(rival, { maxAttempts: 1 }), count, (message) => message.nack());

/** The due time of the item with this value. */
function dueOf({ run }: Race, value: string): number {
  const item = storedItems(run, items).find((each) => each.value === value)!;
  return Number(/-(\d{13})-/.exec(item.path)![1]);
}

const times: Races = {
  async 'the time is read slowly for a delay'(race) {
    const { clock } = race.run;
    await jobsOf(race.rival).put('returned');
    const slowMs = race.run.pick(600, 2500);
    race.inject({ ...stamping, when: race.run.pick('beforeApply', 'afterApply'), do: { delay: slowMs } });
    const jobs = jobsOf(race.zk);
    const isPut = race.run.pick(true, false);
    if (!isPut) await jobsOf(race.rival).put('second');
    // The second call finds the first reading, and must replace it if that was very slow.
    for (const [at, value] of ['returned', 'second'].entries()) {
      let wall = clock.wall();
      const postpone = (message: Message<string>): Promise<void> => {
        wall = clock.wall();
        return message.nack({ delay: 60_000 });
      };
      await (isPut ? jobs.put(`put ${value}`, { delay: 60_000 }) : work(jobs, 1, postpone));
      const lateMs = dueOf(race, isPut ? `put ${value}` : value) - wall - 60_000;
      race.expect(lateMs >= -1 && lateMs < (at === 0 ? slowMs : 600) + 100, 'a delay counts from its call');
    }
  },

  async 'a worker reads the time slowly'(race) {
    await jobsOf(race.rival).put('job', { delay: 2000 });
    const due = dueOf(race, 'job');
    race.inject({ ...stamping, when: race.run.pick('beforeApply', 'afterApply'), do: { delay: 800 } });
    await work(jobsOf(race.zk), 1, async (message) => {
      race.expect(race.run.clock.wall() >= due, 'no job is delivered early');
      await message.ack();
    });
  },

  async 'a reading of the time is outdated'(race) {
    await race.rival.create(path, 'of the application');
    const jobs = jobsOf(race.zk);
    await jobs.put('first', { delay: 1 });
    if (race.run.pick(true, false)) await race.idle(61_000);
    else race.run.expire(race.zk.session!.id);
    await race.recover();
    const stamp = race.inject({ ...stamping, do: { delay: 0 } });
    await jobs.put('second', { delay: 1 });
    race.expect(stamp.hits.length === 1, 'the time is read again');
    race.expect(race.run.stored(path) === 'of the application', 'the root keeps its data');
  },

  async 'the first backoff is longer than a minute'(race) {
    await jobsOf(race.zk).put('job');
    const wall = race.run.clock.wall();
    await work(jobsOf(race.zk, { retryDelay: 200_000 }), 1, (message) => message.fail('failed'));
    race.expect(dueOf(race, 'job') >= wall + 200_000, 'a failed job waits for its backoff');
  },
};

const orders: Races = {
  async 'items leave the middle of a backlog'(race) {
    const { run, rival } = race;
    const isDelayed = run.pick(true, false);
    const ranks = Array.from({ length: 12 }, (_, rank) => ({ rank, order: run.clock.random() }));
    const start = run.clock.now();
    for (const { rank } of ranks.toSorted((a, b) => a.order - b.order)) {
      const delay = start + 2000 + 200 * rank - run.clock.now();
      await jobsOf(rival).put(String(rank), isDelayed ? { delay } : { priority: rank + 1 });
    }
    await jobsOf(rival).put('first', { priority: 0 });
    const gone = new Set([0, 1, 2, 3].map(() => String(run.pick(...ranks).rank)));
    const expected = ['first', ...ranks.map(({ rank }) => String(rank)).filter((value) => !gone.has(value))];
    const delivered = await work(jobsOf(race.zk), expected.length, async (message) => {
      for (const item of storedItems(run, items)) if (gone.has(item.value)) await rival.delete(item.path);
      const lateMs = run.clock.now() - (start + 2000 + 200 * Number(message.value));
      if (isDelayed && message.value !== 'first') race.expect(lateMs < 150, 'a job is delivered when it is due');
      await message.ack();
    });
    race.expect(delivered === expected.join(), 'jobs arrive in their order');
  },

  async 'a worker has lost a race'(race) {
    const priorities = [1, 1, 1, 2, 3, 3];
    for (const priority of priorities) await jobsOf(race.rival).put(String(priority), { priority });
    race.inject({ ...claiming, do: { error: 'NodeExists' } });
    race.expect((await work(jobsOf(race.zk), 6)) === priorities.join(), 'the most urgent jobs come first');
  },
};

const keys: Races = {
  async 'a key is put during the search for another'(race) {
    const [jobs, rivals] = [jobsOf(race.zk), jobsOf(race.rival)];
    await rivals.put('other');
    await race.rival.create(`${path}/keys/k-orphan`);
    // A refusal holds back the search, but no other request of the session.
    const search = race.inject({ op: 'get', path: `${items}/*`, times: 4, do: { error: 'ThrottledOp' } });
    const replacing = jobs.put('orphan', { key: 'orphan' });
    await search.struck;
    await rivals.put('job', { key: 'key' });
    await rivals.put('later');
    race.expect(!(await jobs.put('job', { key: 'key' })), 'the key of a queued job refuses a put');
    race.expect(await replacing, 'a key without a job admits a put');
  },

  async 'an item that was read ahead loses its key'(race) {
    const rivals = jobsOf(race.rival);
    await rivals.put('first');
    await rivals.put('job', { key: 'key' });
    await work(jobsOf(race.zk), 2, async (message) => {
      if (message.value === 'first') {
        await bury(race, 1);
        await rivals.reviveAll();
        await rivals.put('newer', { key: 'key', priority: 999 });
        await race.wait();
      }
      await message.ack();
    });
    race.expect(!(await rivals.put('again', { key: 'key' })), 'the key of a queued job refuses a put');
  },

  async 'a job with a key is retried until it is dead'(race) {
    const jobs = jobsOf(race.zk, { acl, maxAttempts: 3, retryDelay: 1 });
    await jobs.put('job', { key: 'key', priority: 7 });
    await work(jobs, 3, async (message) => {
      await checkEachAcl(race.run, path);
      race.expect(!(await jobsOf(race.rival, { acl }).put('again', { key: 'key' })), 'a retried job keeps its key');
      await (message.attempts === 1 ? message.nack({ delay: 1 }) : message.fail('failed'));
    });
    await checkEachAcl(race.run, path);
    race.expect(race.run.nodes(`${path}/keys/`).length === 0, 'a dead letter frees its key');
  },
};

const workers: Races = {
  async 'a parent is deleted under an idle worker'(race) {
    await jobsOf(race.rival).put('job', { delay: 500 });
    const jobs = jobsOf(race.zk, { maxAttempts: 1, onError: () => undefined });
    const drain = new AbortController();
    const working = jobs.process(() => Promise.reject(new Error('failed')), { drain: drain.signal });
    await race.wait();
    await race.rival.delete(`${path}/${race.run.pick('taken', 'dead')}`);
    await race.recover();
    race.expect((await jobs.deadLetters()).length === 1, 'a worker creates it again');
    drain.abort();
    await working;
  },

  async 'the last attempt is given back'(race) {
    const jobs = jobsOf(race.zk, { maxAttempts: 1 });
    await jobs.put('job');
    const caller = new AbortController();
    const how = race.run.pick('release', 'nack', 'fail');
    const cancel = async (message: Message<string>): Promise<void> => {
      caller.abort();
      await (how === 'fail' ? message.fail('canceled') : message[how]());
    };
    const throwOnAbort = race.run.pick(true, false);
    const end = await endOf(jobs.process(cancel, { signal: caller.signal, throwOnAbort }));
    race.expect(end === (throwOnAbort ? 'AbortError' : 'done'), 'an abort throws if the caller asks for that');
    race.expect(storedItems(race.run, items)[0]?.attempts === 0, 'a canceled attempt does not count');
  },

  async 'a worker stops in an outage'(race) {
    const jobs = jobsOf(race.zk, { onError: () => undefined, stopTimeout: 100 });
    await jobs.put('job');
    const stop = new AbortController();
    const options: ConsumeOptions = { [race.run.pick('drain', 'signal')]: stop.signal };
    const end = race.follow(jobs.process(() => race.run.clock.sleep(5000, stop.signal), options));
    await race.wait();
    race.outage();
    await race.wait();
    stop.abort();
    await race.wait();
    race.expect(end() === 'done', 'a stop does not wait for the servers');
    await race.recover();
    race.expect(race.run.nodes(`${path}/taken/`).length === 0, 'the claim ends after the reconnect');
  },

  async 'a claim is denied while a handler runs'(race) {
    const jobs = jobsOf(race.zk);
    await jobs.put('running');
    let isRunning = false;
    const handle = async (): Promise<void> => {
      isRunning = true;
      race.inject({ ...claiming, do: { error: 'NoAuth' } });
      await jobsOf(race.rival).put('denied');
      await race.wait();
      isRunning = false;
    };
    const end = await endOf(jobs.process(handle, { concurrency: 2, onError: () => undefined }));
    race.expect(end === 'NoAuth' && !isRunning, 'process rejects when its handlers have ended');
  },

  async 'the listing of a worker is denied'(race) {
    race.inject({ op: 'children', path: race.run.pick(items, `${path}/taken`), do: { error: 'NoAuth' } });
    race.expect((await endOf(jobsOf(race.zk).process(() => undefined))) === 'NoAuth', 'process rejects');
  },

  async 'a session expires while a worker reads the time'(race) {
    await jobsOf(race.zk).put('job');
    await work(jobsOf(race.zk), 1, async (message) => {
      race.inject({ ...stamping, do: 'expire' });
      race.expect((await endOf(message.nack({ delay: 100 }))) === 'Lost', 'nack rejects');
    });
  },
};

const others: Races = {
  async 'an item goes while it is listed'(race) {
    const method = race.run.pick('peek', 'deadLetters');
    const dir = method === 'peek' ? items : `${path}/dead`;
    await jobsOf(race.rival).putAll(['first', 'second', 'third']);
    if (method === 'deadLetters') await bury(race, 3);
    await race.rival.create(`${dir}/other`);
    await race.wait();
    const first = storedItems(race.run, dir).find(({ value }) => value === 'first')!;
    race.before({ op: 'get', path: first.path }, () => race.rival.delete(first.path));
    const listed = await jobsOf(race.zk)[method]();
    race.expect(listed.map(({ value }) => value).join() === 'second,third', 'the others are listed in order');
    race.expect((await jobsOf(race.zk).size()) === (method === 'peek' ? 2 : 0), 'size counts the items');
  },

  async 'dead letters return to a full queue'(race) {
    await jobsOf(race.rival).putAll(['first', 'second', 'third']);
    await bury(race, 3);
    await race.wait();
    const jobs = jobsOf(race.zk, { maxItems: 1 });
    race.expect((await endOf(jobs.reviveAll())) === 'QueueFull', 'reviveAll keeps to maxItems');
    const [{ name }] = await jobs.deadLetters();
    await jobs.revive(name);
    race.expect((await endOf(jobs.revive(name))) === 'NoNode', 'a dead letter is revived once');
    race.expect((await work(jobs, 2)) === 'first,second', 'revive ignores maxItems');
  },

  async 'the receipt of an unanswered put cannot be read'(race) {
    await jobsOf(race.zk).put('first');
    race.lose({ op: 'create', path: `${items}/*`, when: 'afterApply' });
    race.inject({ op: race.run.pick('sync', 'get'), path: `${path}/producers/*`, do: { error: 'NoAuth' } });
    race.expect((await endOf(jobsOf(race.zk).put('job'))) === 'ambiguous', 'put is ambiguous');
    race.expect(storedItems(race.run, items).length === 2, 'a job is stored once');
  },
};

export const queueRaces: Races = { ...times, ...orders, ...keys, ...workers, ...others };
