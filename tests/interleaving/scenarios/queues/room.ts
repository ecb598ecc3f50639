// Too little room: in a shard for a burst, in the tree for a claim or an error's text, and in a request for an item.

import type { Message } from '@corral/recipes';
import type { Outcome } from '../../run/actor.ts';
import type { Race, Races } from '../../run/race.ts';
import { withSetUp } from '../../run/run.ts';
import type { Scenarios } from '../../run/run.ts';
import { needing } from '../../run/staging.ts';
import { promptMs, putErrors, storedItems } from './common.ts';
import type { StoredItem } from './common.ts';
import {
  expectItems,
  itemPath,
  openLoop,
  putJob,
  queueOf,
  settle,
  startWorker,
  take,
  workerRaces,
  workMs,
} from './steps.ts';

const itemCreation = { op: 'create', path: '/r/items/*' } as const;
const claimCreation = { op: 'create', path: '/r/taken/*' } as const;
const requestBytesMax = 2000;

/** With the small limits, these puts of `a` are admitted one at a time. `signal` is that of the second. */
async function burst(race: Race, signal?: AbortSignal): Promise<string> {
  const { a } = race;
  const errors = {
    ...putErrors,
    NoAuth: 'always',
    AbortError: 'always',
    QueueFull: 'always',
    // If the response to a refusal is lost, the receipt cannot tell which put it was.
    ConnectionLoss: () => !race.isExact,
  } as const;
  // A `maxItems` above the listable length would turn the admission off.
  const jobs = queueOf(a, { maxItems: 6 });
  const put = (value: string, at: number): Promise<Outcome> =>
    a.call('put', () => jobs.put(value, { signal: at === 1 ? signal : undefined }), errors);
  const values = ['p', 'q', 'r', 's'];
  const outcomes = await Promise.all(values.map(put));
  const done = values.filter((_, at) => outcomes[at].is === 'done').join('');
  race.expect(storedOf(race, values) === done, 'a burst stores its successful puts, in order');
  return done;
}

function storedOf({ run }: Race, values: readonly string[]): string {
  const items = storedItems(run).filter(({ value }) => values.includes(value));
  // Aged servers may have used up the sequence numbers.
  const rankOf = ({ path, value }: StoredItem): string => (run.age === undefined ? path.slice(-10) : value);
  const inOrder = items.sort((x, y) => rankOf(x).localeCompare(rankOf(y)));
  return inOrder.map(({ value }) => value).join('');
}

async function createReceipt(race: Race): Promise<void> {
  const { a } = race;
  await a.call('put', () => queueOf(a).put('first'), putErrors);
}

const bursts: Races = {
  async 'a put of a burst is denied'(race) {
    await createReceipt(race);
    race.inject({ ...itemCreation, do: { error: 'NoAuth' } });
    const done = await burst(race);
    race.expect(done === 'qrs', 'a failed put makes way for the next');
  },
};

const admissions: Races = {
  async 'a waiting put is aborted'(race) {
    await createReceipt(race);
    const stop = new AbortController();
    race.before(itemCreation, async () => {
      await race.wait(50);
      stop.abort();
    });
    const done = await burst(race, stop.signal);
    race.expect(done === 'prs', 'an abort ends only its put');
  },

  async 'a rival fills the shard during a burst'(race) {
    await createReceipt(race);
    race.before(itemCreation, async () => {
      for (const at of [0, 1, 2]) await race.write(itemPath(at), 'rival');
    });
    const done = await burst(race);
    race.expect(done === 'pq', 'a burst ends where the shard could not be listed');
  },

  async 'the length cannot be read during a burst'(race) {
    await createReceipt(race);
    // Each of the four puts reads it once before it waits.
    race.inject({ op: 'exists', path: '/r/items', nth: 5, do: { error: 'NoAuth' } });
    const done = await burst(race);
    race.expect(done === 'p', 'the waiting puts get the error of their read');
  },
};

async function fail({ a }: Race, message: Message<string>): Promise<void> {
  await a.background('fail', () => message.fail(new Error('failed')), { Lost: 'always' });
}

const hasText = ({ run }: Race, prefix: string): boolean =>
  storedItems(run, prefix).some(({ error }) => error !== undefined);

const claims: Races = {
  async 'a claim finds no room'(race) {
    const { run, a } = race;
    const loop = openLoop(race, a, { retryDelay: 0, maxAttempts: 2 });
    await putJob(race, 'dead');
    for (let attempt = 0; attempt < 2; attempt++) await fail(race, await take(race, a, loop));
    await putJob(race, 'job');
    await fail(race, await take(race, a, loop));
    const [error, times] = run.pick(['BadArguments', 1], ['BadArguments', 2], ['QuotaExceeded', 1]);
    race.inject({ ...claimCreation, times, do: { error } });
    const start = run.clock.now();
    await take(race, a, loop);
    const isFull = error === 'BadArguments';
    race.expect(hasText(race, '/r/items') === !isFull, 'only a full tree costs the text of an error');
    race.expect(hasText(race, '/r/dead') === (times === 1), 'the texts of dead letters go last');
    race.expect(!isFull || run.clock.now() - start < promptMs, 'a worker uses the room at once');
    expectItems(race, { job: 2 }, 1, 'an item keeps its attempts without its text');
  },

  async 'a rival claims the item whose text is to go'(race) {
    const { run, a, b } = race;
    const loop = openLoop(race, a, { retryDelay: 0 });
    await putJob(race, 'job');
    await fail(race, await take(race, a, loop));
    race.inject({ ...claimCreation, do: { error: 'BadArguments' } });
    const request = run.pick(
      { op: 'get', path: '/r/items/*', nth: 2 },
      { op: 'exists', path: '/r/taken/*', when: 'afterApply' },
    );
    let rival: Message<string> | undefined;
    race.before(request, async () => {
      rival = await take(race, b);
      await putJob(race, 'next');
    });
    const next = await take(race, a, loop);
    await settle(race, a, next, 'ack');
    if (rival !== undefined) await settle(race, b, rival, 'ack');
    expectItems(race, {}, 0, 'the removal of a text ends no delivery');
  },

  async 'the text of an error finds no room'(race) {
    const { run, a } = race;
    await putJob(race, 'job');
    const message = await take(race, a, openLoop(race, a, { retryDelay: 60_000 }));
    race.inject({ op: 'delete', path: '/r/taken/*', do: { error: run.pick('BadArguments', 'QuotaExceeded') } });
    await fail(race, message);
    expectItems(race, { job: 1 }, 0, 'a job is returned without its text');
    race.expect(!storedItems(run)[0].path.includes('-0000000000000-'), 'a job keeps its delay');
  },

  async 'a dead letter loses its text while it is revived'(race) {
    const { run, a } = race;
    await putJob(race, 'job');
    await fail(race, await take(race, a, openLoop(race, a, { maxAttempts: 1 })));
    race.before({ op: 'delete', path: '/r/dead/*' }, () =>
      race.write(run.nodes('/r/dead/')[0].path, '{"attempts":1}\njob'),
    );
    await a.call('reviveAll', () => queueOf(a).reviveAll(), { NoNode: ['deleted path'] });
    expectItems(race, { job: 0 }, 0, 'a dead letter is revived once');
  },

  async 'an item is too large to claim'(race) {
    const { run, a } = race;
    await race.write(itemPath(0), 'x'.repeat(requestBytesMax));
    await putJob(race, 'job');
    let reports = 0;
    void startWorker(race, a, () => undefined, { onError: () => reports++ });
    await race.wait(1000);
    race.expect(reports === 1, 'an item that cannot be claimed is reported once');
    race.expect(storedItems(run).length === 1, 'a worker passes an item that it cannot claim');
    if (race.isExact) await race.write(itemPath(0), 'smaller');
    await race.wait(workMs);
    expectItems(race, {}, 0, 'a worker takes an item once it fits');
  },
};

export const room: Scenarios = {
  'queue.bursts': workerRaces({ ...bursts, ...needing('small limits', admissions) }),
  'queue.room': withSetUp(() => ({ client: { maxRequestBytes: requestBytesMax } }), workerRaces(claims)),
};
