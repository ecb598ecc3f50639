// What every scenario of a hold does: acquire, work and release, and use the recipe again in the aftermath.

import { isDeepStrictEqual } from 'node:util';
import { RecipeError } from '@corral/recipes';
import type { LockOptions } from '@corral/recipes';
import { nodesOf } from '../../../contracts/line.ts';
import { isHeld } from '../../../contracts/resource.ts';
import type { Held, Resource } from '../../../contracts/resource.ts';
import { withinSlack } from '../../../contracts/timing.ts';
import { sessionEnds } from '../../../run/actor.ts';
import type { Actor, Errors } from '../../../run/actor.ts';
import type { Races } from '../../../run/race.ts';
import { sessionTimeout } from '../../../run/run.ts';
import type { Run, Scenario } from '../../../run/run.ts';
import { amidEvents } from '../../../run/staging.ts';
import type { Kind, Taken, Way } from './kinds.ts';

export const lineErrors = (run: Run): Errors => ({ UsedUp: () => run.age?.endsSequence === true });

export const reasonOf = ({ signal }: Pick<Held, 'signal'>): string | undefined =>
  RecipeError.is(signal.reason, 'Lost') ? String(signal.reason.cause) : undefined;

/** Holds whose scenario has called `release` itself. */
export const releasedByScenario = new WeakSet<object>();

/** A node also goes with its session, and one that cannot be read counts as deleted. */
function checkCauseOfLoss(run: Run, actor: Actor, held: Pick<Held, 'signal'>): void {
  if (!held.signal.aborted || releasedByScenario.has(held)) return;
  const isDeleted = reasonOf(held) === 'deleted' && actor.had('deleted path', 'changed ACL');
  run.check(
    isDeleted || (reasonOf(held) !== undefined && actor.had(...sessionEnds)),
    'a hold is lost only for a cause',
  );
}

/** Returns true if the release has resolved. */
export async function release(run: Run, actor: Actor, held: Omit<Taken, 'token'>): Promise<boolean> {
  checkCauseOfLoss(run, actor, held);
  const wasLost = held.signal.aborted;
  const since = run.clock.now();
  const releasing = actor.background('release', async () => held[Symbol.asyncDispose]());
  run.check(held.signal.aborted && !isHeld(held), 'a release aborts the signal');
  run.check(wasLost || reasonOf(held) === 'released', 'the signal of a released hold says so');
  const { is } = await releasing;
  // Each reconnect that a short outage allows starts the session timeout again.
  const limitMs = (1 + run.recoveries.length) * sessionTimeout + 100;
  run.check(run.clock.now() - since <= limitMs || actor.had('pause'), 'a release ends within the session timeout');
  if (is !== 'done') return false;
  const guard = (): unknown => held.guard(actor.zk.multi());
  run.check(!isHeld({ throwIfLost: guard }), 'guard throws after a release');
  if (run.pick(true, false)) await actor.background('release', async () => held[Symbol.asyncDispose]());
  run.check((await held.verify?.()) !== true, 'verify is false after a release');
  return true;
}

/** Acquires, works and releases. */
export async function holding<H extends Omit<Taken, 'token'>>(
  run: Run,
  actor: Actor,
  acquire: () => Promise<H | null>,
  work: (held: H) => Promise<unknown>,
): Promise<void> {
  const { value: held } = await actor.call('acquire', acquire, lineErrors(run));
  if (!held) return;
  await work(held);
  await release(run, actor, held);
}

export const hasNodes = (run: Run, id: string, { nodes }: Way): boolean =>
  nodesOf(run, id, nodes.prefix).length >= nodes.count;

export async function noticesLoss(run: Run, id: string, way: Way, held: Held): Promise<void> {
  if (!run.isServing || held.signal.aborted || hasNodes(run, id, way)) return;
  await withinSlack(run, () => held.signal.aborted, 'a holder whose node is gone is told so');
}

/** One instance for each process, whose id is the process's name. */
export const instancesOf = (run: Run, kind: Kind, options: LockOptions): ((actor: Actor) => readonly Way[]) =>
  run.instances(({ zk, name }) => kind(zk, { ...options, id: name, data: { of: name } }));

/** Longer than the backoff of a cleanup that the events have left behind. */
const cleanupMs = 2000;

/** Each process gets all of the resource at once, is listed as its only holder, and leaves nothing behind. */
export function holdAfterwards(run: Run, waysOf: (actor: Actor) => readonly Way[], resource?: Resource): Promise<void> {
  return run.aftermath(async (actor) => {
    const [way] = waysOf(actor);
    const { name, signal, zk } = actor;
    const since = run.clock.now();
    async function work(held: Taken): Promise<void> {
      run.check(run.clock.now() - since <= cleanupMs, 'nothing blocks a contender afterwards');
      const listed = (await way.list({ signal })).map(({ id, data }) => ({ id, data }));
      const own = Array.from({ length: way.nodes.count }, () => ({ id: name, data: { of: name } }));
      run.check(isDeepStrictEqual(listed, own), 'the holder is listed with its id and data');
      const [path] = nodesOf(run, name, way.nodes.prefix).toSorted();
      run.check((await zk.exists(path))?.czxid === held.token, "the token is the node's czxid");
      run.check((await held.verify?.()) !== false, 'verify is true while the hold lasts');
      await resource?.use(actor, held, undefined, 0);
    }
    await holding(run, actor, () => way.acquire({ signal }), work);
    await run.eventually(() => nodesOf(run, name).length === 0, 'a release deletes the nodes');
  });
}

/** Checks that a race has left no contender, and deletes its other nodes, which may hold a size or a lease. */
export async function clearRace(run: Run): Promise<void> {
  await run.calm();
  await run.clock.sleep(100);
  run.check(run.hasHadEvent || run.nodes('/r').every((node) => !node.ephemeralOwner), 'a race leaves no node behind');
  await run.operate((zk) => zk.deleteTree('/r'));
}

export const holdRaces = (kind: Kind, races: Races): Scenario =>
  amidEvents(races, (run) => clearRace(run).then(() => holdAfterwards(run, instancesOf(run, kind, {}))));
