// A counter has the contract of a write, ids are unique, and a rate limiter grants no more than its limit.

import { counter, ids, lock, rateLimiter } from '@corral/recipes';
import type { CounterChange } from '@corral/recipes';
import { checkWrites } from '../contracts/writes.ts';
import type { Errors, Outcome } from '../run/actor.ts';
import type { Scenarios } from '../run/run.ts';

/** A deleted counter no longer shows whether an unanswered write was applied. */
const errors: Errors = { ConnectionLoss: ['close', 'deleted path'] };

export const counters: Scenarios = {
  async counter(run) {
    const options = { format: run.pick('int64', 'int32', 'text'), attempts: run.pick(1, 5) };
    const outcomes: Outcome<CounterChange>[] = [];
    await run.together(4, async (actor) => {
      const { zk, signal } = actor;
      const add = async (): Promise<void> => {
        outcomes.push(await actor.call('add', () => counter(zk, '/r', options).add(1n, { signal }), errors));
      };
      await add();
      if (run.pick(true, false, false)) await actor.call('run', () => lock(zk, '/r/lock').run(add, { signal }));
    });
    await run.calm();
    const changes = outcomes.flatMap(({ value }) => value ?? []);
    const steps = new Set(changes.filter(({ before, after }) => after === before + 1n).map(({ after }) => after));
    run.check(steps.size === changes.length || !run.hasAllData, 'each addition reports its own step');
    checkWrites(run, outcomes, Number(await counter(run.operator, '/r', options).value()));
  },

  async ids(run) {
    const generators = run.actors.map(({ zk }) => ids(zk, '/r', { block: 2 }));
    const taken = new Set<bigint>();
    await run.together(3, async (actor, copy) => {
      for (let round = 0; round < 3; round++) {
        const { value } = await actor.call('next', () => generators[copy % 2].next({ signal: actor.signal }), errors);
        if (value === undefined) continue;
        run.check(!taken.has(value) || !run.hasAllData, 'ids are unique');
        taken.add(value);
      }
    });
  },

  async rateLimiter(run) {
    const options = { limit: 2, interval: 4000, batch: run.pick(1, 2) };
    let granted = 0;
    await run.together(2, async (actor) => {
      const limiter = rateLimiter(actor.zk, '/r', options);
      for (let round = 0; round < 3; round++) {
        const method = run.pick('acquire', 'acquire', 'tryAcquire');
        const { is, value } = await actor.call<unknown>(method, () => limiter[method](1, { signal: actor.signal }));
        if (is === 'done' && value !== false) granted++;
        const allowed = options.limit * (1 + run.clock.now() / options.interval);
        run.check(granted <= allowed || !run.hasAllData, 'the limit holds');
      }
      await actor.background('close', () => limiter.close());
    });
  },
};
