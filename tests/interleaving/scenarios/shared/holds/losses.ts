// Each way in which a holder is disturbed, with its exact timing, while a rival waits.

import type { LockOptions } from '@corral/recipes';
import { nodesOf } from '../../../contracts/line.ts';
import { isHeld, Resource } from '../../../contracts/resource.ts';
import { isUndisturbed, tookAbout } from '../../../contracts/timing.ts';
import { losses, sessionEnds } from '../../../run/actor.ts';
import type { Actor, Errors } from '../../../run/actor.ts';
import { sessionTimeout } from '../../../run/run.ts';
import type { Run, Scenario } from '../../../run/run.ts';
import { withCourses } from '../../../run/staging.ts';
import { holdAfterwards, holding, instancesOf, noticesLoss, reasonOf, release, releasedByScenario } from './holding.ts';
import { capacity, lockOptions } from './kinds.ts';
import type { Kind, Taken, Way } from './kinds.ts';
import { returnLate } from './mishaps.ts';

interface Holder {
  readonly run: Run;
  readonly actor: Actor;
  readonly way: Way;
  readonly held: Taken;
  readonly options: LockOptions;
  /** Checks a rule unless an event has landed. */
  readonly expect: (holds: boolean, rule: string) => void;
}

/** Returns the milliseconds within which the rival must acquire, from the end of the fate. */
type Fate = (holder: Holder) => Promise<number>;

/** A server looks for expired sessions once in a tick. */
const tickMs = 2000;

function dropConnection({ run, actor }: Holder): void {
  actor.meet('lost response');
  if (run.isServing && actor.zk.session !== null) run.servers.dropConnection(actor.zk.session.id);
}

/** The session timeout counts from the last request that was answered. */
async function renewSession({ actor }: Holder): Promise<void> {
  await actor.request('exists', () => actor.zk.exists('/'));
}

async function reconnects(holder: Holder): Promise<number> {
  const { run, actor, held } = holder;
  dropConnection(holder);
  actor.network.stall(run.pick(0, 2000));
  const [isConfirmed] = await Promise.all([held.verify?.(), run.clock.sleep(sessionTimeout + tickMs)]);
  const mayBeLost = actor.had(...losses, 'changed ACL');
  run.check((isConfirmed !== false && isHeld(held)) || mayBeLost, 'a holder that reconnects in time keeps its hold');
  return Infinity;
}

async function isCutOff(holder: Holder): Promise<number> {
  const { run, actor, held, options, expect } = holder;
  await renewSession(holder);
  const since = run.clock.now();
  actor.meet('outage');
  actor.network.stall(sessionTimeout + 2 * tickMs);
  if (run.pick(true, false)) dropConnection(holder);
  const verified = run.pick(true, false) ? held.verify?.() : undefined;
  await run.clock.sleep(sessionTimeout + tickMs, held.signal);
  const dueMs = options.onSuspend === 'keep' ? sessionTimeout : (sessionTimeout * 2) / 3;
  expect(tookAbout(run, since, dueMs), 'a disconnected holder is stopped at the time that onSuspend sets');
  expect(reasonOf(held) === 'session', 'a loss names its reason');
  expect((await verified) !== true, 'verify is false without a server');
  return sessionTimeout + tickMs - (run.clock.now() - since);
}

async function isPaused(holder: Holder): Promise<number> {
  const { run, actor, held, expect } = holder;
  await renewSession(holder);
  actor.meet('pause');
  actor.clock.pause(sessionTimeout + tickMs);
  actor.network.stall(sessionTimeout + tickMs);
  await run.clock.sleep(sessionTimeout + 1);
  const guard = (): unknown => held.guard(actor.zk.multi());
  const isTold = run.pick(
    () => !isHeld(held),
    () => !isHeld({ throwIfLost: guard }),
  );
  expect(isTold(), 'throwIfLost and guard check the clock');
  return tickMs;
}

async function isDeleted(holder: Holder): Promise<number> {
  const { run, actor, way, held, expect } = holder;
  const path = run.isServing ? run.pick(...nodesOf(run, actor.name, way.nodes.prefix)) : undefined;
  if (path === undefined) return Infinity;
  const data = run.stored(path) ?? '';
  // Both use up the holder's watch.
  const before = run.pick('nothing', 'writes', 'a reconnect');
  if (before === 'a reconnect') dropConnection(holder);
  for (let writes = before === 'writes' ? 2 : 0; writes > 0; writes--) {
    await run.operator.set(path, data).catch(() => undefined);
    await run.clock.sleep(run.pick(0, 20));
  }
  expect(isHeld(held), 'a write to its node does not end a hold');
  // The guard of several permits checks only the first.
  const isGuarded = way.nodes.count === 1 || !path.includes('/leases/');
  const prepared = isGuarded && isHeld(held) ? held.guard(actor.zk.multi()) : undefined;
  actor.meet('deleted path');
  await run.operate((zk) => zk.deleteTree(path));
  if (prepared !== undefined && run.pick(true, false)) {
    const { is } = await actor.request('a guarded write', () => prepared.commit());
    expect(is !== 'done', 'a guard fails after a delete');
  }
  if (run.pick(true, false) && run.members.length === 0)
    expect((await held.verify?.()) !== true, 'verify is false after a delete');
  await noticesLoss(run, actor.name, way, held);
  expect(reasonOf(held) === 'deleted', 'a loss names its reason');
  return way.nodes.count === 1 ? 0 : Infinity;
}

async function isClosed({ run, actor, way, held, expect }: Holder): Promise<number> {
  actor.meet('close');
  const closing = actor.zk.close();
  expect(held.signal.aborted, 'closing the client aborts the signal');
  if (run.pick(true, false)) await closing;
  const late = await actor.call('acquire', () => way.acquire({}));
  run.check(late.is !== 'done', 'a closed client acquires nothing');
  await closing;
  return 0;
}

/** The release must still delete the nodes. */
async function returnsLate({ run, actor, held, options, expect }: Holder): Promise<number> {
  await returnLate(run, actor);
  expect(isHeld(held) === (options.onSuspend === 'keep'), 'a lost hold does not come back with its session');
  return Infinity;
}

/** The release that follows must try again. */
async function isRefusedRelease({ run, actor, way, held, expect }: Holder): Promise<number> {
  const path = run.pick(...nodesOf(run, actor.name, way.nodes.prefix));
  if (path === undefined) return Infinity;
  releasedByScenario.add(held);
  const fault = run.servers.faults.inject({ op: 'delete', path, do: { error: 'SystemError' } });
  const { is } = await actor.background('release', async () => held[Symbol.asyncDispose](), { SystemError: 'always' });
  fault.remove();
  expect(is === 'refused', 'a refused release rejects');
  await run.clock.sleep(20);
  expect(nodesOf(run, actor.name).length === 1, 'a refused release deletes the other nodes');
  return Infinity;
}

async function releasesTwice({ run, actor, way, held }: Holder): Promise<number> {
  releasedByScenario.add(held);
  const fault = run.servers.faults.inject({ op: 'delete', do: { delay: 30 } });
  async function releaseOnce(): Promise<void> {
    const { is } = await actor.background('release', async () => held[Symbol.asyncDispose]());
    const mayRemain = is !== 'done' || actor.had(...sessionEnds);
    run.check(mayRemain || nodesOf(run, actor.name, way.nodes.prefix).length === 0, 'a release deletes the nodes');
  }
  await Promise.all([releaseOnce(), releaseOnce()]);
  fault.remove();
  return 0;
}

function releasesInOutage({ run, actor }: Holder): Promise<number> {
  actor.meet('outage');
  actor.network.stall(run.pick(3000, 2 * sessionTimeout));
  return Promise.resolve(Infinity);
}

/** A repeated entry is drawn more often. */
const fates: readonly (readonly [string, Fate])[] = [
  ['a holder reconnects in time', reconnects],
  ['a holder is cut off', isCutOff],
  ['a holder is cut off', isCutOff],
  ['a holder is paused', isPaused],
  ['the node of a holder is deleted', isDeleted],
  ['the node of a holder is deleted', isDeleted],
  ['the client of a holder is closed', isClosed],
  ['a holder releases in an outage', releasesInOutage],
  ['a holder returns late', returnsLate],
  ['a release is refused', isRefusedRelease],
  ['a holder releases twice', releasesTwice],
];

/** A downgrade is a write of the session that holds the lock. */
const downgradeErrors: Errors = { SessionExpired: sessionEnds, NoNode: ['deleted path'] };

export const disturbedHolder = (kind: Kind): Scenario =>
  withCourses(fates, async (run, draw) => {
    const [actor, rival] = run.actors;
    const options = lockOptions(run);
    const instance = instancesOf(run, kind, options);
    const resource = new Resource(run, capacity);
    const expect = (holds: boolean, rule: string): void => run.check(holds || !isUndisturbed(run), rule);
    const way = run.pick(...instance(actor));
    const { value: held } = await actor.call('acquire', () => way.acquire({ signal: actor.signal }), downgradeErrors);
    if (held) {
      let isReplaced = false;
      async function succeed(next: Taken): Promise<void> {
        isReplaced = true;
        await resource.use(rival, next, capacity, 0);
      }
      const waiting = holding(run, rival, () => instance(rival)[0].acquire({ signal: rival.signal }), succeed);
      await run.clock.sleep(run.pick(0, 50));
      run.focus();
      const fate = draw();
      const withinMs = await fate({ run, actor, way, held, options, expect });
      if (withinMs !== Infinity) await run.clock.sleep(Math.max(0, withinMs) + 150);
      expect(isReplaced || withinMs === Infinity, 'the next contender acquires as soon as the node is gone');
      const isUnforeseeable = !isUndisturbed(run) && actor.had('expiry', 'deleted path');
      run.check(!isReplaced || !isHeld(held) || isUnforeseeable, 'a holder is stopped before its successor begins');
      await release(run, actor, held);
      await waiting;
    }
    await holdAfterwards(run, instance, resource);
  });
