// Lost locks, lost requests and rivals between two requests of `migrate`.

import { createHash } from 'node:crypto';
import type { Client } from '@corral/client';
import { migrate, step } from '@corral/recipes';
import type { Migration } from '@corral/recipes';
import { endOf, path } from '../../run/race.ts';
import type { Race, Races } from '../../run/race.ts';

const target = `${path}/target`;
const migrating = { op: 'multi', path: target } as const;
const steps = ['one', 'two', 'three', 'four'].map((id) => step(id, (tx) => tx.set(target, id)));

const apply = (zk: Client, count: number, dryRun = false): Promise<Migration> =>
  migrate(zk, 'app', steps.slice(0, count), { base: path, dryRun });
const createTarget = ({ rival }: Race): Promise<unknown> => rival.create(target, '', { parents: 'persistent' });

function expectApplied(race: Race, count: number): void {
  race.expect(race.run.nodes(target)[0].version === count, 'each step is applied once');
}

export const migrationRaces: Races = {
  async 'an earlier record is deleted'(race) {
    await createTarget(race);
    await apply(race.rival, 3);
    const record = `${path}/app/meta-000000000${race.run.pick(0, 1)}`;
    await race.rival.delete(record);
    const refusal = await apply(race.zk, race.run.pick(2, 3, 4), race.run.pick(true, false)).then(() => '', String);
    race.expect(refusal.includes(`${record} was deleted`), 'migrate names the gap');
    expectApplied(race, 3);
  },

  async 'the lock is deleted before the steps arrive'(race) {
    await createTarget(race);
    const count = race.run.pick(0, 1, 2);
    race[race.run.pick('before', 'lose')](migrating, () => race.evict(path).then(() => apply(race.rival, count)));
    race.expect((await endOf(apply(race.zk, 2))) !== 'done', 'only the holder reports steps');
    expectApplied(race, count);
  },

  async 'the steps are unanswered'(race) {
    await createTarget(race);
    await apply(race.rival, 1);
    race.lose({ ...migrating, when: race.run.pick('beforeApply', 'afterApply') });
    race.expect((await apply(race.zk, 3)).steps.join() === 'two,three', 'migrate reports its steps');
    expectApplied(race, 3);
  },

  async 'a rival migrates before the lock is taken'(race) {
    await createTarget(race);
    race.before({ op: 'create', path: `${path}/app/lock/*` }, () => apply(race.rival, 2));
    race.expect((await apply(race.zk, 3)).steps.join() === 'three', 'migrate reports its steps');
    expectApplied(race, 3);
  },

  async 'an earlier release has recorded a step'(race) {
    await createTarget(race);
    const hash = createHash('sha256').update(`["one",["set","${target}","one",{}]]`).digest('hex');
    await race.rival.create(`${path}/app/meta-0000000000`, hash, { parents: 'persistent' });
    race.expect((await apply(race.zk, 2)).steps.join() === 'two', 'migrate reports its steps');
  },

  async 'a step finds its node taken'(race) {
    await createTarget(race);
    if (race.run.pick(true, false)) race.lose({ op: 'multi', path: target });
    const list = [steps[0], step('create', (tx) => tx.create(target))];
    race.expect((await endOf(migrate(race.zk, 'app', list, { base: path }))) === 'NodeExists', 'migrate rejects');
    expectApplied(race, 0);
  },
};
