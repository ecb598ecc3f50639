// Elections. A term has the contract of a resource, and `run` repeats its callback only after a lost term.

import { election } from '@corral/recipes';
import type { Term } from '@corral/recipes';
import { Resource } from '../contracts/resource.ts';
import { follow } from '../contracts/view.ts';
import { losses } from '../run/actor.ts';
import type { Errors } from '../run/actor.ts';
import type { Scenarios } from '../run/run.ts';
import { holding, lockOptions } from './locks.ts';

/** The call timeout limits the first candidacy, and a stopped `run` does not repeat lost work. */
const runErrors: Errors = { OperationTimeout: ['outage'], Lost: ['abort'] };

export const elections: Scenarios = {
  async 'election.run'(run) {
    const resource = new Resource(run);
    const options = lockOptions(run);
    await run.together(3, async (actor) => {
      let terms = 0;
      const lead = (term: Term): Promise<boolean> => {
        run.check(++terms === 1 || actor.had(...losses), 'work is repeated only after a loss');
        return resource.use(actor, term);
      };
      const stop = { signal: actor.signal, stopTimeout: run.pick(undefined, 10) };
      const { value } = await actor.background(
        'run',
        () => election(actor.zk, '/r', options).run(lead, stop),
        runErrors,
      );
      run.check(value !== false, 'run resolves only if its callback has finished');
    });
  },

  async 'election.ownDelete'(run) {
    await run.together(2, async (actor) => {
      const { zk, signal, name } = actor;
      let terms = 0;
      const lead = async (): Promise<void> => {
        run.check(++terms === 1 || actor.had(...losses), 'work is repeated only after a loss');
        await actor.request('deleteTree', () => zk.deleteTree(`/r/${name}`));
        await run.clock.sleep(run.pick(0, 20));
      };
      await actor.background('run', () => election(zk, `/r/${name}/leader`).run(lead, { signal }), runErrors);
    });
  },

  async 'election.terms'(run) {
    const resource = new Resource(run);
    const options = lockOptions(run);
    await run.together(2, (actor) =>
      actor.background('terms', async () => {
        const stop = {
          signal: actor.signal,
          stopTimeout: run.pick(undefined, 10),
          throwOnAbort: run.pick(true, false),
        };
        let finished = 0;
        for await (const term of election(actor.zk, '/r', options).terms(stop)) {
          if (await resource.use(actor, term)) finished++;
          if (finished === 2) return;
        }
        run.check(actor.had('abort'), 'a loop ends only when it is stopped');
      }),
    );
  },

  async 'election.observe'(run) {
    const [candidate, observer] = run.actors;
    let leader: string | undefined;
    const leaders = election(observer.zk, '/r').observe({ signal: observer.signal });
    const observing = follow(run, observer, leaders, (seen) => (leader = seen?.id));
    const sees = (id: string | undefined): boolean => leader === id || observer.had('abort', 'close');
    for (const id of ['first', 'second']) {
      await holding(
        run,
        candidate,
        () => election(candidate.zk, '/r', { id }).campaign({ signal: candidate.signal }),
        (term) => run.eventually(() => sees(id) || term.signal.aborted, 'an observer sees the leader'),
      );
    }
    await run.eventually(() => sees(undefined), 'an observer sees that nobody leads');
    observer.abort();
    await observing;
  },
};
