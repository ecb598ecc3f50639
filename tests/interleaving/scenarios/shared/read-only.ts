// The guide's table for read-only servers. Only an ensemble can stage it, and few events meet these calls there.
// Corral's read-only members resume no session, so the client's first one has ended by then.

import { doubleBarrier, election, lock, partitions, queue } from '@corral/recipes';
import type { Partition, Term } from '@corral/recipes';
import { endOf, path } from '../../run/race.ts';
import type { Race, Races } from '../../run/race.ts';
import { patienceMs, sessionTimeout } from '../../run/run.ts';

/** Runs `action` while the client is on the only member that is left, and waits until it can write again. */
async function whileReadOnly(race: Race, action: () => Promise<unknown>): Promise<void> {
  const { run, zk } = race;
  const others = run.members.slice(1);
  race.allow(patienceMs);
  await Promise.all(others.map((member) => member.kill()));
  await run.eventually(() => zk.state === 'readonly', 'a client finds the read-only member');
  race.allow();
  await action();
  race.allow(patienceMs);
  await Promise.all(others.map((member) => member.restart()));
  await run.eventually(() => zk.state === 'connected', 'a client finds the quorum');
  // Its former session may still have nodes.
  await race.idle(2 * sessionTimeout);
}

async function expectEnd(race: Race, call: Promise<unknown>, expected: string): Promise<void> {
  const end = race.follow(call);
  await race.wait();
  race.expect(end() === expected, `a call ends at once with ${expected}, not with ${end()}`);
}

const lockRaces: Races = {
  async 'a holder and a waiter stay on a read-only server'(race) {
    const held = await lock(race.zk, path).acquire();
    const waiting = lock(race.zk, path).acquire();
    await race.wait();
    await whileReadOnly(race, async () => {
      race.expect(held.signal.aborted, 'the lock is lost');
      await expectEnd(race, held.release(), 'done');
      await expectEnd(race, lock(race.zk, path).acquire(), 'NotReadOnly');
    });
    await (await waiting).release();
  },
};

const electionRaces: Races = {
  async 'a leader stays on a read-only server'(race) {
    const terms: Term[] = [];
    const lead = async (term: Term): Promise<unknown> => terms.push(term) > 1 || race.run.clock.sleep(1e6, term.signal);
    const end = race.follow(election(race.zk, path).run(lead));
    await race.wait();
    await whileReadOnly(race, () => race.recover());
    race.expect(end() === 'done' && terms.length === 2, 'its work is repeated in the next term');
  },

  async 'candidates begin on a read-only server'(race) {
    let running: Promise<string> | undefined;
    await whileReadOnly(race, async () => {
      running = endOf(election(race.zk, path).run(() => undefined));
      await expectEnd(race, election(race.zk, path).campaign(), 'NotReadOnly');
    });
    race.expect((await running) === 'done', 'run waits for a writable server');
  },
};

const queueRaces: Races = {
  async 'a message is settled on a read-only server'(race) {
    const jobs = queue(race.zk, path);
    await jobs.put('job');
    const loop = jobs.consume();
    const message = (await loop.next()).value!;
    const settle = race.run.pick(
      () => message.ack(),
      () => message.fail('failed'),
    );
    await whileReadOnly(race, async () => {
      await expectEnd(race, jobs.put('refused'), 'NotReadOnly');
      await expectEnd(race, settle(), 'Lost');
    });
    await (await loop.next()).value!.ack();
    await loop.return();
  },
};

const doubleBarrierRaces: Races = {
  async 'a party comes or goes on a read-only server'(race) {
    const gate = doubleBarrier(race.zk, path, { parties: 1 });
    const inside = await gate.enter();
    let leaving!: () => string;
    await whileReadOnly(race, async () => {
      await expectEnd(race, gate.enter(), 'NotReadOnly');
      leaving = race.follow(inside.leave());
      await race.wait();
      race.expect(leaving() === 'pending', 'leave waits while the node of its lost session exists');
    });
    race.expect(leaving() === 'done', 'leave resolves when that node is gone');
    await (await gate.enter()).leave();
  },
};

const partitionRaces: Races = {
  async 'a member stays on a read-only server'(race) {
    const caller = new AbortController();
    const gained: Partition[] = [];
    const shared = partitions(race.zk, path, { parts: ['x'], id: 'a', settleDelay: 0 });
    const running = endOf(shared.run((partition) => gained.push(partition), { signal: caller.signal }));
    await race.recover();
    await whileReadOnly(race, () => race.recover());
    race.expect(gained.length > 1 && !gained.at(-1)!.signal.aborted, 'a partition finds its owner');
    caller.abort();
    race.expect((await running) === 'done', 'a member ends only when it is stopped');
  },
};

/** By the scenarios that they follow. */
export const readOnlyRacesAfter: Readonly<Record<string, Races>> = {
  'lock.run': lockRaces,
  'election.run': electionRaces,
  'queue.cancel': queueRaces,
  doubleBarrier: doubleBarrierRaces,
  'partitions.run': partitionRaces,
};
