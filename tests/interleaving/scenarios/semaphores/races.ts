// Races of a semaphore with three permits.

import type { Client } from '@corral/client';
import { semaphore } from '@corral/recipes';
import type { Hold, Semaphore } from '@corral/recipes';
import { nodesOf } from '../../contracts/line.ts';
import type { Actor } from '../../run/actor.ts';
import { endOf, path, settleMs } from '../../run/race.ts';
import type { Call, Race, Races } from '../../run/race.ts';

const slotsOf = ({ zk, name }: Actor, permits = 3): Semaphore => semaphore(zk, '/r', { id: name, permits });

const hold = (race: Race, permits: number): Promise<Hold> =>
  race.take((call) => slotsOf(race.a).acquire({ ...call, permits }));

const ask = (race: Race, permits: number): Promise<Call<Hold>> =>
  race.call((call) => slotsOf(race.b).acquire({ ...call, permits }), 400);

export const permitRaces: Races = {
  async 'a rival creates the semaphore'(race) {
    race.before({ of: race.b, op: 'create', path: '/r' }, () => race.call((call) => slotsOf(race.a, 1).size(call)));
    race.expect((await ask(race, 2)).state === 'RangeError', 'the stored number of permits counts');
  },

  async 'a rival creates the parent of the permits'(race) {
    race.before({ of: race.b, op: 'multi', path: '/r/leases' }, () => race.run.write('/r/leases', ''));
    const { state } = await ask(race, 2);
    race.expect(state === 'done' && nodesOf(race.run, 'b').length === 2, 'what is free is granted');
  },

  /** While it counts the permits, or while it waits for them. */
  async 'a waiter loses its turn'(race) {
    await hold(race, 3);
    const remove = (): Promise<void> => race.remove(...nodesOf(race.run, 'b'));
    const isCounting = race.run.pick(true, false);
    if (isCounting) race.before({ of: race.b, op: 'children', path: '/r/leases' }, remove);
    const waiter = await ask(race, 1);
    await remove();
    await race.wait(settleMs);
    race.expect(waiter.state === 'Lost', 'a deleted waiter does not acquire');
  },

  async 'a caller loses one permit'(race) {
    const remove = (): Promise<void> => race.remove(...nodesOf(race.run, 'b', '/r/leases/').slice(-1));
    race.before({ of: race.b, op: 'exists', path: /lease-/ }, remove);
    const { state } = await ask(race, 3);
    race.expect(state === 'Lost' && nodesOf(race.run, 'b').length === 0, 'a caller gets all its permits or none');
  },
};

export const shrinkRaces: Races = {
  async 'the size shrinks below a request'(race) {
    await hold(race, 1);
    const waiter = await ask(race, 3);
    await race.call((call) => slotsOf(race.a).resize(2, call));
    const hasLeft = waiter.state === 'RangeError' && nodesOf(race.run, 'b').length === 0;
    race.expect(hasLeft, 'a waiter that no longer fits leaves the queue');
  },

  async 'the size shrinks below what is taken'(race) {
    const [one, two] = [await hold(race, 1), await hold(race, 2)];
    const waiter = await ask(race, 1);
    await race.call((call) => slotsOf(race.a).resize(2, call));
    await race.call(() => one.release());
    race.expect(waiter.state === 'pending' && two.state === 'held', 'a waiter keeps to the smaller size');
    await race.call(() => two.release());
    race.expect(waiter.state === 'done', 'a waiter acquires when the holder leaves');
  },
};

const leases = `${path}/leases/`;
const takingPermits = { op: 'multi', path: `${leases}*` } as const;
const acquirePermits = (zk: Client, permits: number): Promise<Hold> =>
  semaphore(zk, path, { permits: 3 }).acquire({ permits });

export const semaphoreRaces: Races = {
  async 'a waiter loses its turn before it takes the permits'(race) {
    await acquirePermits(race.rival, 1);
    race[race.run.pick('before', 'lose')](takingPermits, async () => {
      await race.evict(`${path}/locks/`);
      await acquirePermits(race.rival, 2);
    });
    race.expect((await endOf(acquirePermits(race.zk, 2))) === 'Lost', 'a deleted waiter does not acquire');
    race.expect(race.run.nodes(leases).length === 3, 'no more permits are taken than exist');
  },

  async 'one of the unanswered permits is deleted'(race) {
    await acquirePermits(race.rival, 1);
    const isOwn = ({ ephemeralOwner }: { ephemeralOwner?: bigint }): boolean => ephemeralOwner === race.zk.session!.id;
    race.lose({ ...takingPermits, when: 'afterApply' }, () =>
      race.rival.delete(race.run.nodes(leases).find(isOwn)!.path),
    );
    const end = await endOf(acquirePermits(race.zk, 2));
    await race.wait();
    race.expect(end === 'Lost' && !race.run.nodes(path).some(isOwn), 'a caller gets all its permits or none');
  },

  async 'Curator has taken a permit'(race) {
    await race.rival.create(`${leases}_c_ffff-lease-`, 'host', { mode: 'ephemeralSequential', parents: 'persistent' });
    await race.rival.create(`${leases}other`);
    await race.wait();
    const slots = semaphore(race.zk, path, { permits: 3 });
    race.expect((await slots.tryAcquire({ permits: 3 })) === null, 'the libraries see each other');
    await using held = await slots.acquire({ permits: 2 });
    race.expect(/\/leases\/.*-lease-\d{10}$/.test(held.path), 'the libraries see each other');
    race.expect((await slots.holders())[0].id === 'host', 'the data of another library is its id');
  },

  async 'the first waiter meets an outage or an expiry'(race) {
    const blocker = await acquirePermits(race.rival, 3);
    const acquiring = acquirePermits(race.hasty, 1);
    const end = race.follow(acquiring);
    await race.wait();
    if (race.run.pick(true, false)) race.run.expire(race.zk.session!.id);
    race.outage();
    await race.recover();
    race.expect(end() === 'pending', 'a waiter waits for the holder');
    await blocker.release();
    await (await acquiring).release();
  },
};
