// Races of a lease, and of the estimate of the servers' time.

import { lease } from '@corral/recipes';
import type { HeldLease, Lease } from '@corral/recipes';
import type { Actor } from '../../run/actor.ts';
import { endOf, path } from '../../run/race.ts';
import type { Call, Race, Races } from '../../run/race.ts';

const termMs = 3000;

const leaseOf = ({ zk, name }: Actor): Lease => lease(zk, '/r', { id: name });

const attempt = (race: Race, actor: Actor, ms?: number): Promise<Call<HeldLease | null>> =>
  race.call((call) => leaseOf(actor).tryAcquire(termMs, call), ms);

const hold = (race: Race): Promise<HeldLease> => race.take((call) => leaseOf(race.a).tryAcquire(termMs, call));

async function isHeldBy(race: Race, id: string | undefined, rule: string): Promise<void> {
  const { state, value } = await race.call((call) => leaseOf(race.b).holder(call));
  race.expect(state === 'done' && value?.id === id, rule);
}

async function passToRival(race: Race): Promise<void> {
  await race.remove('/r');
  await attempt(race, race.b);
}

export const acquireRaces: Races = {
  /** Between the read and the write. */
  async 'an attempt is overtaken'(race) {
    if (race.run.pick(true, false)) await (await hold(race)).release();
    race.before({ op: 'write', path: '/r' }, () => attempt(race, race.b));
    race.expect((await attempt(race, race.a, 400)).value === null, 'a lease has one holder');
    await isHeldBy(race, 'b', 'the winner keeps the lease');
  },

  async 'a lease is deleted before its marker'(race) {
    race.before({ op: 'create', path: /\/z-/ }, () => passToRival(race));
    race.expect((await attempt(race, race.a, 400)).value === null, 'a lease has one holder');
  },

  /** The write that reads the servers' time is slow, and another process creates its node first. */
  async 'the time is read slowly'(race) {
    await hold(race);
    race.before({ of: race.b, op: 'create', path: '/r/clock' }, async () => {
      await race.run.write('/r/clock', '');
      await race.wait(1800);
    });
    race.expect((await attempt(race, race.b, 2200)).value === null, 'a lease lasts for its term');
    await race.wait(termMs - 2200);
    await isHeldBy(race, undefined, 'an expired lease has no holder');
  },
};

export const releaseRaces: Races = {
  /** After the release has read the node, whose successor has the same version. */
  async 'a lease is deleted in its release'(race) {
    const held = await hold(race);
    race.before({ op: 'write' }, () => passToRival(race));
    const { state } = await race.call((call) => held.release(call), 400);
    race.expect(state === 'done', 'the release of a lost lease resolves');
    await isHeldBy(race, 'b', 'a former holder cannot release the lease');
  },

  async 'a lease is renewed in its release'(race) {
    if (race.run.pick(true, false)) race.inject({ op: 'create', path: /\/z-/, do: { error: 'NoAuth' } });
    const held = await hold(race);
    race.before({ op: 'write' }, () =>
      race.call((call) => lease(race.b.zk, '/r', { id: 'a' }).tryAcquire(termMs, call)),
    );
    const { state } = await race.call((call) => held.release(call), 400);
    race.expect(state === 'done', 'the release of a lost lease resolves');
    await isHeldBy(race, 'a', 'a former holder cannot release the lease');
  },

  /** Each refusal leaves a lease that guards and can be released. */
  async 'a marker is refused'(race) {
    await (await hold(race)).release();
    for (const error of ['NoAuth', 'QuotaExceeded', 'BadArguments'] as const) {
      race.inject({ op: 'create', path: /\/z-/, do: { error } });
      const held = await hold(race);
      const guarded = await race.call((call) => held.guard(race.zk.multi()).commit(call));
      race.expect(guarded.state === 'done', 'the guard of a holder passes');
      if (error === 'BadArguments') await race.remove(...race.run.nodes('/r/z-').map(({ path }) => path));
      await race.call((call) => held.release(call));
      await isHeldBy(race, undefined, 'a release frees the lease');
    }
  },
};

const longMs = 600_000;

export const leaseRaces: Races = {
  async 'an unanswered attempt is overtaken'(race) {
    race.lose({ op: 'create', path }, () => lease(race.rival, path, { id: 'rival' }).tryAcquire(longMs));
    race.expect((await lease(race.zk, path).tryAcquire(longMs)) === null, 'a lease has one holder');
  },

  async 'a takeover fails after its write'(race) {
    await lease(race.rival, path, { id: 'rival' }).tryAcquire(1);
    await race.wait();
    const caller = new AbortController();
    const marker = { op: 'get', path: `${path}/z-*` } as const;
    if (race.run.pick(true, false)) race.inject({ ...marker, do: { error: 'SystemError' } });
    else race.before(marker, async () => caller.abort());
    const end = await endOf(lease(race.zk, path).tryAcquire(longMs, { signal: caller.signal }));
    await race.wait();
    race.expect(end !== 'done' && race.run.stored(path) === '', 'a tryAcquire that fails leaves the lease free');
  },

  async 'a lease is released in an outage'(race) {
    const held = await lease(race.hasty, path).tryAcquire(longMs);
    race.outage(2000);
    const end = race.follow(held!.release());
    await race.run.clock.sleep(1000);
    race.expect(end() === 'done' && held!.signal.aborted, 'release resolves in time');
  },

  async 'the node of a lease has other data'(race) {
    const data = race.run.pick('other', '{"format":2,"holder":"rival","ms":0}');
    await race.rival.create(path, data);
    await race.wait();
    const end = await endOf(lease(race.zk, path).tryAcquire(longMs));
    race.expect(end === 'Conflict' && race.run.stored(path) === data, 'a lease leaves it alone');
  },

  async 'the holder takes a shorter term'(race) {
    const own = lease(race.zk, path, { id: 'own' });
    const first = await own.tryAcquire(longMs);
    await own.tryAcquire(100);
    await race.wait();
    race.expect((await endOf(first!.guard(race.zk.multi()).commit())) === 'BadVersion', 'a renewal ends the guard');
    race.expect((await lease(race.rival, path).tryAcquire(longMs)) !== null, 'an expired lease is granted');
  },
};
