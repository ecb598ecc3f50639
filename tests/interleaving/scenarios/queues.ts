// Queues: producers alone, each style of worker with each way to stop it, and dead letters.

import { text } from '@corral/client';
import { queue } from '@corral/recipes';
import type { ConsumeOptions, Message, Queue } from '@corral/recipes';
import { Jobs, copiesOf } from '../contracts/jobs.ts';
import { bytes, checkWrites, withArray, withBuffer } from '../contracts/writes.ts';
import { disconnects, losses } from '../run/actor.ts';
import type { Actor, Errors, Outcome } from '../run/actor.ts';
import type { Run, Scenarios } from '../run/run.ts';

/** A lost response stays ambiguous if the receipt is gone, or a concurrent put was refused. */
const putErrors: Errors = { ConnectionLoss: [...losses, 'refused write', 'throttling'] };
const settleErrors: Errors = { Lost: [...losses, 'abort', 'refused write'] };
const retryDelay = 300;

interface Worker {
  readonly run: Run;
  readonly jobs: Jobs;
  readonly actor: Actor;
}

const queueOf = ({ zk }: Actor): Queue<string> => queue(zk, '/r', { codec: text, retryDelay });
const isEmpty = (run: Run): boolean => run.nodes('/r/items').every(({ data }) => !data);

export const queues: Scenarios = {
  async 'queue.put'(run) {
    const options = { codec: bytes, shards: run.pick(1, 2) };
    const outcomes = await run.together(6, async (actor, copy) => {
      const { zk, signal } = actor;
      const to = queue(zk, '/r', options);
      const put = (data: Uint8Array): Promise<unknown> => to.put(data, { priority: copy, signal });
      const putAll = (data: Uint8Array): Promise<unknown> => withArray([data], (all) => to.putAll(all, { signal }));
      // The first put of a client creates its receipt. The later ones overlap.
      await run.clock.sleep(copy < 2 ? 0 : run.pick(0, 50, 50, 50));
      if (copy === 2) run.focus();
      return actor.call('put', () => withBuffer(`job ${copy}`, run.pick(put, putAll)), putErrors);
    });
    await run.calm();
    for (const [copy, outcome] of outcomes.entries()) checkWrites(run, [outcome], copiesOf(run, `job ${copy}`));
  },

  async 'queue.keys'(run) {
    const keys = ['w', 'x', 'w', 'y', 'y', 'x', 'z', 'z'];
    const outcomes = await run.together(keys.length, async (actor, copy): Promise<Outcome> => {
      const { zk, signal } = actor;
      await run.clock.sleep(copy < 2 ? 0 : 50);
      if (copy === 2) run.focus();
      const put = (): Promise<boolean> =>
        queue(zk, '/r', { codec: text }).put(`job ${copy}`, { key: keys[copy], signal });
      const outcome = await actor.call('put', put, { ConnectionLoss: [...losses, 'lost response', 'failover'] });
      return outcome.value === false ? { is: 'refused' } : outcome;
    });
    await run.calm();
    for (const [copy, outcome] of outcomes.entries()) checkWrites(run, [outcome], copiesOf(run, `job ${copy}`));
    const stored = keys.filter((_, copy) => copiesOf(run, `job ${copy}`) > 0);
    run.check(new Set(stored).size === stored.length || !run.hasAllData, 'a key admits one job');
  },

  /** One producer, and then one worker. */
  async 'queue.order'(run) {
    const [producer, worker] = run.actors;
    const to = queueOf(producer);
    for (const names of [['1'], ['2', '3', '4'], ['5'], ['6', '7']])
      await producer.call('putAll', () => to.putAll(names), putErrors);
    const delivered: string[] = [];
    const note = ({ value }: Message<string>): unknown => delivered.push(value);
    const working = worker.background('process', () => queueOf(worker).process(note, { drain: worker.signal }));
    await run.eventually(() => worker.mayHaveStopped || isEmpty(run), 'workers empty the queue');
    worker.abort();
    await working;
    // A claim that has failed is tried again later, and a put that has timed out may arrive late.
    const isExact = !run.had(...disconnects, 'deleted path', 'refused write');
    run.check(!isExact || delivered.join() === delivered.toSorted().join(), 'jobs arrive in their order');
  },

  'queue.process': (run) => runWorkers(run, processJobs),

  'queue.consume': (run) => runWorkers(run, consumeJobs),

  /** A worker is canceled during a job, and another one takes over. */
  async 'queue.cancel'(run) {
    const [first, second] = run.actors;
    const jobs = new Jobs(run, (actor) => {
      if (actor !== first) return;
      run.focus();
      actor.abort();
    });
    const work = (actor: Actor): Promise<unknown> =>
      actor.background('the worker', () => {
        const options = { signal: actor.signal, drain: new AbortController().signal, concurrency: 1 };
        return run.pick(processJobs, consumeJobs)({ run, jobs, actor }, queueOf(actor), options);
      });
    await jobs.put('job', 0, () => first.call('put', () => queueOf(first).put('job'), putErrors));
    const working = work(first);
    await run.eventually(() => first.mayHaveStopped || isEmpty(run), 'a worker gets the job');
    await finish(run, jobs, Promise.all([working, work(second)]));
  },

  async 'queue.deadLetters'(run) {
    const [worker, reviver] = run.actors;
    const [from, to] = run.actors.map(({ zk }) => queue(zk, '/r', { codec: text, maxAttempts: 2, retryDelay }));
    const { signal } = reviver;
    const put = await reviver.call('put', () => to.put('job', { key: run.pick('k', undefined), signal }), putErrors);
    const fail = ({ attempts }: Message<string>): never => {
      run.check(attempts <= 2, 'maxAttempts limits the deliveries');
      throw new Error('the job failed');
    };
    const working = worker.background('process', () => from.process(fail, { drain: worker.signal }));
    await run.eventually(
      () => worker.mayHaveStopped || copiesOf(run, 'job', '/r/items') === 0,
      'a failing job becomes a dead letter',
    );
    worker.abort();
    await working;

    const { value: letters = [] } = await reviver.call('deadLetters', () => to.deadLetters({ signal }));
    for (const { name } of letters) {
      const revive = run.pick(
        () => to.revive(name, { signal }),
        () => to.reviveAll({ signal }),
      );
      const revived = await reviver.call<unknown>('revive', revive, { NoNode: ['deleted path'] });
      const { value: waiting } = await reviver.call('peek', () => to.peek({ signal }));
      if (waiting !== undefined) checkWrites(run, [revived], waiting.length);
    }
    await run.calm();
    checkWrites(run, [put], copiesOf(run, 'job'));
  },
};

/** Both actors put jobs and work, until the queue is empty. */
async function runWorkers(run: Run, work: typeof processJobs): Promise<void> {
  const jobs = new Jobs(run);
  const options = { codec: text, retryDelay, shards: run.pick(1, 1, 2), stopTimeout: run.pick(undefined, 10) };
  const ends = run.actors.map(({ zk }) => queue(zk, '/r', options));
  const working = run.together(2, (actor, copy) =>
    actor.background('the worker', async () => {
      const { signal } = actor;
      const stop = run.pick({ signal }, { drain: signal }, { signal, drain: new AbortController().signal });
      await work({ run, jobs, actor }, ends[copy], { ...stop, concurrency: run.pick(1, 2) });
      run.check(actor.had('abort'), 'a worker ends only when it is stopped');
    }),
  );
  await run.together(3, (actor, copy) => {
    const name = `job ${copy}`;
    const given = { delay: run.pick(0, 0, 0, 500, 20_000), key: run.pick(undefined, name), signal: actor.signal };
    return jobs.put(name, given.delay, () => actor.call('put', () => ends[copy % 2].put(name, given), putErrors));
  });
  if (run.pick(true, false)) run.focus();
  await finish(run, jobs, working);
}

async function finish(run: Run, jobs: Jobs, working: Promise<unknown>): Promise<void> {
  await run.eventually(
    () => run.actors.every((actor) => actor.mayHaveStopped) || isEmpty(run),
    'workers empty the queue',
  );
  for (const actor of run.actors) actor.abort();
  await working;
  await run.calm();
  jobs.checkEnd();
}

async function processJobs(worker: Worker, from: Queue<string>, options: ConsumeOptions): Promise<void> {
  const { run, jobs, actor } = worker;
  const style = run.pick('returns', 'throws', 'settles');
  const handle = async (message: Message<string>): Promise<void> => {
    if (style === 'settles') return workAndSettle(worker, message);
    const result = await jobs.work(actor, message);
    if (result === 'failed') throw new Error('the job failed');
    if (result === 'canceled' && style === 'throws') throw message.signal.reason;
  };
  await from.process(handle, { ...options, ackAfterAbort: style === 'throws' && run.pick(true, false) });
}

async function consumeJobs(worker: Worker, from: Queue<string>, options: ConsumeOptions): Promise<void> {
  for await (const message of from.consume(options)) {
    const working = workAndSettle(worker, message);
    if (options.concurrency === 1) await working;
  }
}

async function workAndSettle({ run, jobs, actor }: Worker, message: Message<string>): Promise<void> {
  const settle = (what: string, delay: number, call: () => Promise<void>): Promise<void> =>
    jobs.settle(message, delay, () => actor.background(what, call, settleErrors));
  const ack = (): Promise<void> => settle('ack', Infinity, () => message.ack());
  const nack = (): Promise<void> => settle('nack', 0, () => message.nack());
  const postpone = (): Promise<void> => settle('nack with a delay', 2000, () => message.nack({ delay: 2000 }));
  const release = (): Promise<void> => settle('release', 0, () => message.release());
  const fail = (): Promise<void> =>
    settle('fail', message.signal.aborted ? 0 : retryDelay, () => message.fail('failed'));
  const ways = {
    finished: [ack],
    failed: [nack, postpone, release, fail],
    // A careless handler acknowledges a job that it has given up.
    canceled: [ack, nack, postpone, postpone, release, fail],
  };
  await run.pick(...ways[await jobs.work(actor, message)])();
}
