// Barriers: nobody passes early, and everybody passes in the end.

import { barrier, doubleBarrier } from '@corral/recipes';
import { losses } from '../run/actor.ts';
import type { Scenarios } from '../run/run.ts';

export const barriers: Scenarios = {
  async barrier(run) {
    const [owner, waiter] = run.actors;
    const gate = barrier(owner.zk, '/r/gate');
    if ((await owner.call('raise', () => gate.raise({ signal: owner.signal }))).is !== 'done') return;
    let isUp = true;
    const waiting = waiter.background('wait', async () => {
      await barrier(waiter.zk, '/r/gate').wait({ signal: waiter.signal });
      run.check(!isUp || !run.hasAllData, 'nobody passes a raised barrier');
    });
    await run.clock.sleep(run.pick(0, 20, 2000));
    isUp = false;
    if ((await owner.call('lift', () => gate.lift({ signal: owner.signal }))).is !== 'done') waiter.abort();
    await waiting;
  },

  async doubleBarrier(run) {
    let arrived = 0;
    let finished = 0;
    let ended = 0;
    const copies = run.pick(2, 4);
    const parties = run.together(copies, async (actor) => {
      const { zk, signal } = actor;
      await run.clock.sleep(run.pick(0, 0, 40));
      arrived++;
      const { value: inside } = await actor.call('enter', () =>
        doubleBarrier(zk, '/r', { parties: 2 }).enter({ signal }),
      );
      if (inside !== undefined) {
        run.check(arrived >= 2, 'nobody enters alone');
        await run.clock.sleep(run.pick(0, 40));
        const pairEnd = 2 * Math.ceil(++finished / 2);
        await actor.call('leave', () => inside.leave({ signal }));
        run.check(finished >= pairEnd || mayLackParty(), 'nobody leaves while another party works');
      }
      ended++;
    });
    const mayLackParty = (): boolean => run.had(...losses, 'abort', 'refused write');
    await run.eventually(
      () => ended >= copies - Number(mayLackParty()),
      'only a party without a partner keeps waiting',
    );
    for (const actor of run.actors) actor.abort();
    await parties;
  },
};
