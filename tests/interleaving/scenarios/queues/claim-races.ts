// Lost requests, deleted nodes and rivals, each at the moment at which a guard of the queue must tell them apart.

import type { Message } from '@corral/recipes';
import { copiesOf } from '../../contracts/jobs.ts';
import { checkWrites } from '../../contracts/writes.ts';
import type { Outcome } from '../../run/actor.ts';
import type { Race, Races } from '../../run/race.ts';
import type { Scenarios } from '../../run/run.ts';
import { keyedPutErrors, storedItems } from './common.ts';
import {
  expectItems,
  itemPath,
  openLoop,
  putJob,
  queueOf,
  removeAll,
  settle,
  startWorker,
  take,
  workerRaces,
  workMs,
} from './steps.ts';

const claims = '/r/taken/*';
const items = '/r/items/*';
const denial = { path: claims, times: 2, do: { error: 'NoAuth' } } as const;

const workers: Races = {
  async 'an ack is lost and its claim deleted'(race) {
    const { a } = race;
    await putJob(race, 'job');
    const message = await take(race, a);
    race.lose({ op: 'delete', path: claims }, () => removeAll(race, '/r/taken/'));
    await settle(race, a, message, 'ack');
    expectItems(race, { job: 1 }, 0, 'a job stays if its ack fails');
  },

  async 'a settlement is applied and a rival takes the job'(race) {
    const { run, a, b } = race;
    await putJob(race, 'job');
    const message = await take(race, a);
    race.lose({ op: 'delete', path: claims, when: 'afterApply' });
    const settling = settle(race, a, message, run.pick('nack', 'release'));
    const next = await take(race, b);
    const isSettled = await settling;
    await race.wait(workMs);
    race.expect(isSettled, 'a settlement outlasts a lost response');
    expectItems(race, { job: next.attempts }, 1, "a former worker leaves the next one's claim alone");
  },

  async 'a rival takes the last attempt of a job that is being read'(race) {
    const { a, b } = race;
    const options = { maxAttempts: 1 };
    await putJob(race, 'job');
    race.before({ op: 'get', path: items }, () => take(race, b, openLoop(race, b, options)));
    void startWorker(race, a, () => undefined, options);
    await race.wait(workMs);
    expectItems(race, { job: 1 }, 1, 'a running job does not become a dead letter');
  },

  async 'a claim is lost and a rival takes the job'(race) {
    const { a, b } = race;
    await putJob(race, 'job');
    const hit = new AbortController();
    race.lose({ op: 'create', path: claims }, () => hit.abort());
    void startWorker(race, a, () => race.expect(false, "no worker takes another's claim for its own"));
    await race.run.clock.sleep(1000, hit.signal);
    const message = await take(race, b);
    await race.wait(1000);
    expectItems(race, { job: 1 }, 1, "no worker takes another's claim for its own");
    await settle(race, b, message, 'ack');
  },

  async 'two workers of a process lose the responses to their claims'(race) {
    const { run, a } = race;
    let deliveries = 0;
    const work = (): Promise<unknown> => {
      deliveries++;
      return run.clock.sleep(5000, race.stop.signal);
    };
    void startWorker(race, a, work);
    void startWorker(race, a, work);
    await race.wait(workMs);
    race.inject({ op: 'create', path: claims, when: 'afterApply', do: () => a.network.drop(0) });
    // Both read the item together, and then claim it together.
    a.network.joinsFrames = true;
    await putJob(race, 'job');
    await race.wait(1000);
    a.network.joinsFrames = false;
    race.expect(deliveries === 1, 'a job goes to one worker of a process');
  },

  async 'the delete of a claim is denied'(race) {
    await putJob(race, 'job');
    const message = await take(race, race.a);
    race.inject({ ...denial, op: 'delete' });
    await race.a.background('ack', () => message.ack(), { NoAuth: 'always', Lost: 'always' });
    await race.wait(1000);
    expectItems(race, { job: 1 }, 0, 'the cleanup of a claim outlasts a denial');
  },

  async 'the lookup of an unanswered claim is denied'(race) {
    await putJob(race, 'job');
    race.inject({ op: 'create', path: claims, when: 'afterApply', do: 'disconnect' });
    race.inject({ ...denial, op: 'get' });
    await race.a.background('next', () => openLoop(race, race.a).next(), { NoAuth: 'always' });
    await race.wait(1000);
    expectItems(race, { job: 1 }, 0, 'the cleanup of a claim outlasts a denial');
  },

  async 'the last attempt vanishes'(race) {
    const { run, a, b } = race;
    const options = { maxAttempts: 1 };
    await putJob(race, 'job', { key: 'gone' });
    await take(race, a, openLoop(race, a, options));
    const refuse = ({ attempts }: Message<string>): void =>
      run.check(attempts === 1, 'maxAttempts limits the deliveries');
    void startWorker(race, b, refuse, options);
    await race.wait(workMs);
    expectItems(race, { job: 1 }, 1, 'the last attempt may finish');
    if (run.pick(true, false)) await removeAll(race, '/r/keys/');
    await removeAll(race, '/r/taken/');
    await race.wait(workMs);
    race.expect(copiesOf(run, 'job', '/r/dead/') === 1, 'a delivery to a worker that vanished counts');
    race.expect(run.nodes('/r/keys/').length === 0, 'a dead letter frees its key');
  },

  async 'the key of a running job is deleted'(race) {
    const { a } = race;
    await putJob(race, 'job', { key: 'gone' });
    const message = await take(race, a);
    await removeAll(race, '/r/keys/');
    await settle(race, a, message, 'ack');
    expectItems(race, {}, 0, 'a job can be acknowledged without its key');
  },
};

/** Puts from `a`, whose errors the race has caused. */
function put(race: Race, value: string): Promise<Outcome> {
  const { a } = race;
  return a.call('put', () => queueOf(a).put(value), { ConnectionLoss: 'always', QuotaExceeded: 'always' });
}

function checkStored({ run }: Race, value: string, outcome: Outcome): void {
  if (run.isServing) checkWrites(run, [outcome], copiesOf(run, value));
}

const returns: Races = {
  async 'a process takes its lost job again'(race) {
    const { run, a } = race;
    await putJob(race, 'job');
    const [first, second] = [new AbortController(), new AbortController()];
    const throws = run.pick(true, false);
    const work = async ({ attempts }: Message<string>): Promise<void> => {
      await run.clock.sleep(5000, (attempts === 1 ? first : second).signal);
      if (attempts === 1 && throws) throw new Error('the job was lost');
    };
    void startWorker(race, a, work, { onError: () => undefined }, { concurrency: 2 });
    // A holder watches its claim only after a while.
    await race.wait(1500);
    await removeAll(race, '/r/taken/');
    await race.wait(workMs);
    first.abort();
    await race.wait(workMs);
    expectItems(race, { job: 2 }, 1, 'the end of a lost delivery leaves the next one alone');
    second.abort();
    await race.wait(workMs);
    expectItems(race, {}, 0, 'the next delivery is acknowledged');
  },

  async 'a worker keeps its job in an outage'(race) {
    const { a } = race;
    await putJob(race, 'job');
    const message = await take(race, a, openLoop(race, a, { onSuspend: 'keep' }));
    expectItems(race, { job: 1 }, 1, 'a delivery counts');
    // More than two thirds of the session timeout.
    if (race.isExact) a.network.drop(7000);
    await race.wait(7000);
    race.expect(!message.signal.aborted, "onSuspend: 'keep' keeps a job while the session lasts");
    await settle(race, a, message, 'ack');
    expectItems(race, {}, 0, 'a kept job can be acknowledged');
  },

  async 'a job is returned while the next worker is away'(race) {
    const { a, b } = race;
    await putJob(race, 'job');
    const message = await take(race, b);
    void startWorker(race, a, () => undefined);
    await race.wait(workMs);
    if (race.isExact) a.network.drop(200);
    await settle(race, b, message, 'nack');
    await race.wait(2000);
    expectItems(race, {}, 0, 'a worker finds what was returned during its absence');
  },

  async 'a job arrives just after the listing'(race) {
    const { a } = race;
    race.before({ op: 'children', path: '/r/items', when: 'afterApply' }, () => putJob(race, 'job'));
    await settle(race, a, await take(race, a), 'ack');
  },

  async 'another program writes items'(race) {
    const { a } = race;
    const loop = openLoop(race, a);
    for (const [at, data] of ['no header', '{"other":1}\nheader'].entries()) {
      await race.write(itemPath(at), data);
      const message = await take(race, a, loop);
      race.expect(message.value === data && message.attempts === 1, 'data without a header is payload');
      await settle(race, a, message, 'ack');
    }
  },
};

const producers: Races = {
  async 'the responses to a failed put and a stored one are lost'(race) {
    const { run, a } = race;
    await put(race, 'creates the receipt');
    const error = run.pick('QuotaExceeded', 'ThrottledOp');
    race.inject({ op: 'create', path: items, do: { error } });
    race.inject({ op: 'create', path: items, nth: 2, when: 'afterApply', do: () => a.network.drop(0) });
    // The puts get the length of the queue together, and are then sent together.
    a.network.joinsFrames = true;
    const names = ['refused', 'stored'];
    const outcomes = await Promise.all(names.map((name) => put(race, name)));
    a.network.joinsFrames = false;
    for (const [at, name] of names.entries()) checkStored(race, name, outcomes[at]);
  },

  async 'a response is lost and the receipt deleted'(race) {
    await put(race, 'creates the receipt');
    race.lose({ op: 'create', path: items, when: 'afterApply' }, () => removeAll(race, '/r/producers/'));
    checkStored(race, 'in doubt', await put(race, 'in doubt'));
  },

  async 'a put is lost and another one follows'(race) {
    await put(race, 'creates the receipt');
    race.inject({ op: 'create', path: items, do: 'disconnect' });
    const losing = put(race, 'lost');
    await race.run.clock.sleep(race.run.pick(0, 5, 10, 20));
    const outcomes = await Promise.all([losing, put(race, 'later')]);
    for (const [at, name] of ['lost', 'later'].entries()) checkStored(race, name, outcomes[at]);
    race.expect(
      outcomes.every(({ is }) => is === 'done'),
      'a put outlasts a lost request',
    );
  },

  async 'a quota refuses a put'(race) {
    const { run, a } = race;
    await put(race, 'creates the receipt');
    race.inject({ op: 'create', path: items, do: { error: 'QuotaExceeded' } });
    checkStored(race, 'too many', await put(race, 'too many'));
    await race.wait(workMs);
    const isOwn = ({ path }: { path: string }): boolean => path.endsWith(`-${a.zk.session?.id.toString(16)}`);
    race.expect(!run.nodes('/r/producers/').some(isOwn), 'a refused producer frees one node');
  },

  async 'two processes revive the dead letters'(race) {
    const { run, a, b } = race;
    await putJob(race, 'dead', { key: 'reused' });
    await settle(race, a, await take(race, a, openLoop(race, a, { maxAttempts: 1 })), 'nack');
    await b.call('put', () => queueOf(b).put('newer', { key: 'reused' }), keyedPutErrors);
    const isLost = run.pick(true, false);
    if (isLost) race.inject({ op: 'delete', path: '/r/dead/*', when: 'afterApply', do: 'disconnect' });
    const counts = await run.together(isLost ? 1 : 2, async (actor) => {
      const revive = (): Promise<number> => queueOf(actor).reviveAll();
      return (await actor.call('reviveAll', revive, { NoNode: ['deleted path'] })).value ?? 0;
    });
    race.expect(counts.reduce((sum, count) => sum + count) === 1, 'reviveAll counts the dead letters');
    expectItems(race, { dead: 0, newer: 0 }, 0, 'a dead letter is revived once');
    race.expect(storedItems(run).filter(({ key }) => key).length === 1, 'a key admits one job');
  },
};

export const claimRaces: Scenarios = {
  'queue.claimRaces': workerRaces(workers),
  'queue.returns': workerRaces(returns),
  'queue.putRaces': workerRaces(producers),
};
