// `run` of a lock, a read-write lock or an election: what its callback can do, and what its caller then gets.

import { isDeepStrictEqual } from 'node:util';
import { nodesOf } from '../../../contracts/line.ts';
import { isHeld } from '../../../contracts/resource.ts';
import { isUndisturbed, tookAbout, withinSlack } from '../../../contracts/timing.ts';
import { losses } from '../../../run/actor.ts';
import type { Actor, Errors } from '../../../run/actor.ts';
import type { Run, Scenario } from '../../../run/run.ts';
import { withCourses } from '../../../run/staging.ts';
import { holdAfterwards, instancesOf, reasonOf } from './holding.ts';
import { lockOptions } from './kinds.ts';
import type { Kind, Taken, Way } from './kinds.ts';
import { returnLate } from './mishaps.ts';

interface Caller {
  readonly run: Run;
  readonly actor: Actor;
  readonly way: Way;
  /** Checks a rule unless an event has landed. */
  readonly expect: (holds: boolean, rule: string) => void;
}

const ownError = Object.assign(new Error('the callback has failed'), { code: 'Own' });
const errors: Errors = { Own: 'always', Lost: [...losses, 'changed ACL', 'abort'] };

/** Calls `run`, and returns its result, or else the code of its error. */
async function resultOf(
  { actor, way }: Caller,
  work: (held: Taken) => Promise<unknown>,
  stopTimeout?: number,
): Promise<unknown> {
  let result: unknown;
  async function call(): Promise<void> {
    try {
      result = await way.run!(work, { signal: actor.signal, stopTimeout });
    } catch (error) {
      result = (error as { code?: string }).code;
      throw error;
    }
  }
  await actor.call('run', call, errors);
  return result;
}

/** Until its term has ended, the work of a leader is not repeated either. */
async function throws(caller: Caller): Promise<void> {
  let calls = 0;
  const result = await resultOf(caller, async () => {
    caller.run.check(++calls === 1 || caller.actor.had(...losses, 'changed ACL'), 'work is repeated only after a loss');
    await caller.run.clock.sleep(20);
    throw ownError;
  });
  const mayFailOtherwise = caller.actor.had(...losses, 'abort', 'refused write');
  caller.run.check(result === 'Own' || mayFailOtherwise, 'run rejects with the error of its callback');
}

async function outlastsHold(caller: Caller): Promise<void> {
  let calls = 0;
  const result = await resultOf(caller, async (held) => {
    if (++calls === 1) await returnLate(caller.run, caller.actor);
    return isHeld(held) ? 'held' : 'given up';
  });
  caller.run.check(result !== 'given up', 'run does not resolve after a loss');
}

async function releasesEarly(caller: Caller): Promise<void> {
  const result = await resultOf(caller, async (held) => {
    await held[Symbol.asyncDispose]();
    return 'result';
  });
  caller.expect(result === 'result', 'a callback may release its hold');
}

async function finishesAfterStop(caller: Caller): Promise<void> {
  const { run, actor, expect } = caller;
  const stopTimeout = run.pick(undefined, 500);
  async function work(held: Taken): Promise<string> {
    // The stop timeout counts from the stop.
    await run.clock.sleep(run.pick(0, 600));
    actor.abort();
    await run.clock.sleep(stopTimeout === undefined ? 30_000 : 400);
    expect(isHeld(held) && nodesOf(run, actor.name).length === 1, 'a stop waits for the callback');
    run.check(stopTimeout !== undefined || reasonOf(held) !== 'released', 'a stop waits for the callback');
    return 'result';
  }
  expect((await resultOf(caller, work, stopTimeout)) === 'result', 'a stop waits for the callback');
}

async function outlastsStop(caller: Caller): Promise<void> {
  const { run, actor, expect } = caller;
  const stopTimeout = run.pick(0, 500);
  let stop: { readonly at: number; readonly held: Taken } | undefined;
  async function work(held: Taken): Promise<never> {
    stop = { at: run.clock.now(), held };
    actor.abort();
    await run.clock.sleep(1000);
    throw ownError;
  }
  const result = await resultOf(caller, work, stopTimeout);
  if (stop === undefined) return;
  expect(result === 'Lost' && tookAbout(run, stop.at, stopTimeout), 'run rejects at the stop timeout');
  expect(reasonOf(stop.held) === 'released', 'the stop timeout releases the hold');
  expect(nodesOf(run, actor.name).length === 0, 'the stop timeout releases the hold');
  await run.clock.sleep(1050);
  const isReported = run.record.warnings.some((text) => text.includes(ownError.message));
  expect(isReported, 'an error after the stop timeout becomes a warning');
}

const endings = [
  ['a callback throws', throws],
  ['a callback outlasts its hold', outlastsHold],
  ['a callback releases early', releasesEarly],
  ['a callback finishes after a stop', finishesAfterStop],
  ['a callback outlasts the stop timeout', outlastsStop],
] as const;

export const callbacks = (kind: Kind): Scenario =>
  withCourses(endings, async (run, draw) => {
    const [actor] = run.actors;
    const instance = instancesOf(run, kind, lockOptions(run));
    const expect = (holds: boolean, rule: string): void => run.check(holds || !isUndisturbed(run), rule);
    await draw()({ run, actor, way: run.pick(...instance(actor)), expect });
    expect(nodesOf(run, actor.name).length === 0 || actor.had('outage'), 'run releases before it ends');
    await withinSlack(run, () => nodesOf(run, actor.name).length === 0, 'run releases');
    await holdAfterwards(run, instance);
  });

/** Calls inside a callback share its hold, for as long as it runs. */
export const reentrancy =
  (kind: Kind): Scenario =>
  async (run) => {
    const [actor, rival] = run.actors;
    const { signal } = actor;
    const options = lockOptions(run);
    const instance = instancesOf(run, kind, options);
    const expect = (holds: boolean, rule: string): void => run.check(holds || !isUndisturbed(run), rule);
    const outer = run.pick(...instance(actor));
    // Another instance, and even another scope of the client, is the same lock.
    const inner = run.pick(...kind(run.pick(actor.zk, actor.zk.scope('/')), options));
    const wouldDeadlock = inner.share > outer.share;
    const nested = (what: string, work: () => Promise<unknown>): Promise<unknown> =>
      actor.call(what, work, { ...errors, Deadlock: () => wouldDeadlock || what === 'acquire' });
    const started: Promise<unknown>[] = [];
    const seen: string[] = [];

    async function work(held: Taken): Promise<void> {
      const shares = async (other: Taken): Promise<void> => {
        run.check(other === held, 'a nested run shares the hold');
        await run.clock.sleep(50);
        run.check(reasonOf(held) !== 'released', 'the hold lasts until nested calls have ended');
        seen.push('shared');
        if (run.pick(false, false, true)) throw ownError;
      };
      const method = run.pick('acquire', 'tryAcquire');
      await nested('acquire', () =>
        inner[method]!({ signal }).then(() => run.check(false, 'acquire is not reentrant')),
      );
      const foreign = await rival.call('tryAcquire', () => instance(rival)[0].tryAcquire!({ signal: rival.signal }));
      run.check(!foreign.value || actor.had(...losses), 'another client does not share the hold');
      if (foreign.value) await rival.background('release', async () => foreign.value![Symbol.asyncDispose]());
      await nested('a nested run', () => inner.run!(shares, { signal }));
      run.check(reasonOf(held) !== 'released', 'a nested run does not release the hold');
      started.push(nested('a nested run', () => inner.run!(shares, { signal })));

      const takesItsOwn = (other: Taken): Promise<void> => {
        run.check(other !== held, 'a run after the end of the callback acquires again');
        return Promise.resolve(void seen.push('own'));
      };
      const later = (): Promise<unknown> =>
        actor.call('a later run', () => inner.run!(takesItsOwn, { signal }), errors);
      started.push(run.clock.sleep(run.pick(20, 100)).then(later));
      if (run.pick(false, false, true)) throw ownError;
    }
    await actor.call('run', () => outer.run!(work, { signal }), errors);
    await Promise.all(started);
    const expected = wouldDeadlock ? ['own'] : ['own', 'shared', 'shared'];
    expect(isDeepStrictEqual(seen.toSorted(), expected), 'every nested run is called, unless it would deadlock');
    await holdAfterwards(run, instance);
  };
