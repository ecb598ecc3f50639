// What an application may do to a worker: leave its loop, settle twice, stop it early, and throw in its callbacks.

import { text } from '@corral/client';
import type { Codec } from '@corral/client';
import type { Message } from '@corral/recipes';
import { copiesOf } from '../../contracts/jobs.ts';
import { isHeld } from '../../contracts/resource.ts';
import type { Races } from '../../run/race.ts';
import type { Scenarios } from '../../run/run.ts';
import { putErrors } from './common.ts';
import { expectItems, openLoop, putJob, queueOf, settle, startWorker, take, workerRaces, workMs } from './steps.ts';

const failure = Object.assign(new Error('the application failed'), { code: 'Planned' });

const loops: Races = {
  async 'a loop is left with open messages'(race) {
    const { run, a } = race;
    for (const name of ['first', 'second', 'third']) await putJob(race, name);
    const loop = openLoop(race, a, {}, { concurrency: 3 });
    const open = [await take(race, a, loop), await take(race, a, loop)];
    const leave = run.pick(
      () => loop.return(),
      () => loop.throw(failure),
    );
    await a.background('break', leave, { Planned: 'always' });
    expectItems(race, { first: 1, second: 1, third: 0 }, 0, 'a loop that is left fails its open messages');
    for (const message of open) {
      run.check(message.signal.aborted && !isHeld(message), 'a loop that is left ends its open messages');
      run.check(!(await settle(race, a, message, 'ack')), 'the ack of a returned job fails');
    }
  },

  async 'a loop is left during a drain'(race) {
    const { a } = race;
    for (const name of ['earlier', 'current']) await putJob(race, name);
    const loop = openLoop(race, a, {}, { concurrency: 2 });
    const earlier = await take(race, a, loop);
    await take(race, a, loop);
    race.stop.abort();
    const leaving = a.background('break', () => loop.return());
    await race.wait(50);
    await settle(race, a, earlier, 'ack');
    await leaving;
    expectItems(race, { current: 0 }, 0, "a break during a drain releases only the body's message");
  },

  async 'a message is settled twice'(race) {
    const { run, a } = race;
    await putJob(race, 'job');
    const message = await take(race, a);
    const [first, second] = run.pick(['ack', 'nack'], ['nack', 'ack'], ['release', 'ack'], ['release', 'release']);
    const settling = settle(race, a, message, first);
    run.check(first === 'ack' || !isHeld(message), 'a job is lost as soon as it is being returned');
    run.check(!(await settle(race, a, message, second)), 'only the first settlement succeeds');
    await settling;
    const left = { ack: {}, nack: { job: 1 }, release: { job: 0 } }[first];
    expectItems(race, left, 0, 'the first settlement counts');
  },

  async 'a worker is stopped before its handler begins'(race) {
    const { run, a } = race;
    await putJob(race, 'job');
    const stop = (): void => race.stop.abort();
    const decode = async (): Promise<string> => {
      stop();
      await race.wait(5000);
      return 'job';
    };
    const stopInClaim = async (): Promise<void> => {
      stop();
      await race.wait(10);
    };
    const refuse = (): void => run.check(false, 'a stopping worker takes no new job');
    const options = { codec: { encode: (value: string) => text.encode(value), decode } };
    if (run.pick(true, false)) race.inject({ op: 'create', path: '/r/taken/*', when: 'afterApply', do: stopInClaim });
    const start = run.clock.now();
    const loop = async (): Promise<void> => {
      if ((await openLoop(race, a, options).next()).done !== true) refuse();
    };
    await (run.pick(true, false) ? startWorker(race, a, refuse, options) : a.background('next', loop));
    race.expect(run.clock.now() - start < 1000, 'a stop does not wait for the codec');
    expectItems(race, { job: 0 }, 0, 'a stop takes back the attempt of a job that no handler got');
  },
};

const callbacks: Races = {
  async 'a handler goes on after its ack'(race) {
    const { a } = race;
    for (const name of ['first', 'second']) await putJob(race, name);
    const errors: unknown[] = [];
    const work = async (message: Message<string>): Promise<never> => {
      await settle(race, a, message, 'ack');
      await race.run.clock.sleep(5000, race.stop.signal);
      throw failure;
    };
    const working = startWorker(race, a, work, { onError: (error) => errors.push(error) });
    await race.wait(workMs);
    expectItems(race, {}, 0, 'a handler that settles its message makes room');
    race.stop.abort();
    await working;
    race.expect(errors.length === 2 && errors.every((error) => error === failure), 'onError gets its error');
  },

  async 'onError fails'(race) {
    const { run, a } = race;
    for (const name of ['failing', 'good']) await putJob(race, name);
    const fail = (): never => {
      throw failure;
    };
    const onError = run.pick(
      fail,
      () => Promise.reject(failure),
      () => new Promise(() => undefined),
    );
    void startWorker(race, a, ({ value }) => value === 'failing' && fail(), { onError });
    await race.wait(workMs);
    expectItems(race, { failing: 1 }, 0, 'a worker goes on whatever onError does');
  },

  async 'the codec fails'(race) {
    const { run, a } = race;
    const codec: Codec<string> = {
      encode(value) {
        if (value === 'unencodable') throw failure;
        return text.encode(value);
      },
      decode: () => Promise.reject(failure),
    };
    const jobs = queueOf(a, { codec });
    const errors = { ...putErrors, Planned: 'always' } as const;
    const { is } = await a.call('putAll', () => jobs.putAll(['part', 'unencodable']), errors);
    await putJob(race, 'job');
    const { value: waiting = [] } = await a.call('peek', () => jobs.peek());
    if (run.isServing) run.check(is === 'refused' && copiesOf(run, 'part') === 0, 'putAll stores all or none');
    race.expect(waiting.length === 1 && waiting[0].value === null, 'peek shows a bad item as null');
  },
};

export const handling: Scenarios = {
  'queue.handling': workerRaces({ ...loops, ...callbacks }),
};
