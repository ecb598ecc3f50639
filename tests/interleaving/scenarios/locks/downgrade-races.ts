// Races of a downgrade. While its transaction is under way, the hold ignores its watch.

import { rwLock } from '@corral/recipes';
import type { HeldWrite } from '@corral/recipes';
import { nodesOf } from '../../contracts/line.ts';
import { settleMs } from '../../run/race.ts';
import type { Race, Races } from '../../run/race.ts';
import { reasonOf } from '../shared/holds/holding.ts';

const write = (race: Race): Promise<HeldWrite> =>
  race.take((call) => rwLock(race.zk, '/r', { id: 'a' }).acquireWrite(call));

export const downgradeRaces: Races = {
  async 'a downgrade loses its node'(race) {
    const held = await write(race);
    race.before({ op: 'multi' }, () => race.remove(held.path));
    const read = await race.call((call) => held.downgrade(call), 200);
    race.expect(read.state === 'NoNode' && reasonOf(held) === 'deleted', 'a failed downgrade notices a deleted node');
  },

  async 'a refused downgrade loses its watch'(race) {
    const held = await write(race);
    race.inject({ op: 'multi', do: { error: 'QuotaExceeded' } });
    const data = race.run.stored(held.path) ?? '';
    // The event of this write comes before the refusal.
    race.a.network.stall(30);
    await Promise.all([race.run.operator.set(held.path, data), race.call((call) => held.downgrade(call))]);
    race.expect(held.state === 'held', 'a refused downgrade keeps the write lock');
    await race.remove(held.path);
    await race.wait(settleMs);
    race.expect(reasonOf(held) === 'deleted', 'a failed downgrade notices a deleted node');
  },

  async 'a downgrade is aborted in flight'(race) {
    const held = await write(race);
    race.inject({ op: 'multi', when: race.run.pick('beforeApply', 'afterApply'), do: { delay: 200 } });
    const read = await race.call((call) => held.downgrade(call));
    read.abort();
    await race.wait(1);
    race.expect(read.state === 'Limit' && held.signal.aborted, 'an aborted downgrade ends the write lock at once');
    await race.wait(200);
    race.expect(nodesOf(race.run, 'a').length === 0, 'a failed downgrade leaves no read lock');
  },

  async 'a downgrade fails after its commit'(race) {
    const { a, run } = race;
    const held = await write(race);
    const readNode = { op: 'exists', path: /__READ__/ } as const;
    const failure = run.pick('retry', 'denial', 'delete');
    if (failure === 'retry') {
      race.before({ op: 'multi', when: 'afterApply' }, () => {
        race.inject({ op: 'multi', do: { error: 'NoAuth' } });
        a.network.drop(50);
      });
    } else if (failure === 'denial') race.inject({ ...readNode, do: { error: 'NoAuth' } });
    else race.before(readNode, () => race.remove(...nodesOf(race.run, 'a')));
    const read = await race.call((call) => held.downgrade(call), 3000);
    race.expect(read.state === (failure === 'delete' ? 'Lost' : 'NoAuth'), 'a downgrade grants only what it confirms');
    race.expect(held.signal.aborted && nodesOf(race.run, 'a').length === 0, 'a failed downgrade leaves no read lock');
  },
};
