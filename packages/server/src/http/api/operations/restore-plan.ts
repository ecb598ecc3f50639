// Plans a restore against this server's tree. The caller must be able to read every node involved, then and now.

import { setImmediate } from 'node:timers/promises';
import { ProblemError } from '@corral/api';
import type { RestorePlan, RouteRequest } from '@corral/api';
import { byteText, formatZxid, parentPath, perms } from '@corral/protocol';
import type { Archive } from '../../../history/archive.ts';
import { batchesOf } from '../../../history/batches.ts';
import type { Batch } from '../../../history/batches.ts';
import { isSystemPath, restoreGoal } from '../../../history/goals.ts';
import type { Goal } from '../../../history/goals.ts';
import { nodeAt } from '../../../history/nodes.ts';
import type { NodeState } from '../../../history/nodes.ts';
import { inTurns, planOf, totalsOf } from '../../../history/plan.ts';
import type { LiveNodes, Plan } from '../../../history/plan.ts';
import { zxidAt } from '../../../history/replay.ts';
import { ancestorsOf, isWithin } from '../../../history/scope.ts';
import type { Call } from '../context/call.ts';
import { PastAccess } from './past-access.ts';
import { momentIn } from './replays.ts';

/** Memory limit of a restore, for the past and the live subtree each. It is low because the plan is on the JS heap. */
const memoryMax = 32 << 20;
const liveNodeBytes = 200;
const listedMax = 200;
/** Limit on the node data shown in a restore plan: once for all `before` values, and once for all `after` values. */
const listedBytes = 256 << 10;

const neededPerms = {
  create: perms.create,
  delete: perms.delete,
  setData: perms.write,
  setAcl: perms.admin,
  advanceSequence: perms.delete,
} as const;

type DatedPlan = Plan & { readonly at: number };

const refusal = (path: string, what: string): ProblemError =>
  new ProblemError('NoAuth', `the restore must ${what} ${path}, which this caller may not; nothing was changed`, {
    path,
  });

export async function planRestore(
  archive: Archive,
  query: RouteRequest<'GET /history/restore'>['query'],
  call: Call,
): Promise<DatedPlan> {
  const access = new PastAccess(call);
  const goal = await restoreGoal(
    { ...archive, memoryMax },
    {
      path: query.path,
      at: await zxidAt(archive, momentIn(archive, query.at)),
      extent: query.recursive ? 'subtree' : 'node',
      check(path, past) {
        if (!access.mayRead(path, past)) throw refusal(path, 'read');
      },
    },
  );
  const live = await liveNodes(goal, access, call);
  const plan = await planOf(goal, live);
  // Check all permissions up front, so that a long restore does not stop halfway. Each write is checked again later.
  const { access: rules } = call.host.engine.inspect();
  await inTurns(plan.steps, ({ op, path }) => {
    const guard = op === 'create' || op === 'delete' ? parentPath(path) : path;
    const acl = (live.get(guard) ?? goal.targets.get(guard)?.node)?.acl;
    if (!access.allows(acl, neededPerms[op]) || !rules.mayRead(call.caller.identities, path, neededPerms[op]))
      throw refusal(path, guard === path ? 'change' : op);
  });
  return { ...plan, at: goal.at };
}

/** Reads the live nodes by path, as node indexes may be reused while it yields. Version checks catch later changes. */
async function liveNodes({ targets, prunes }: Goal, access: PastAccess, { host }: Call): Promise<LiveNodes> {
  const { tree } = host.engine.inspect();
  const isPruned = (path: string): boolean => prunes !== undefined && isWithin(path, prunes);
  // A work list: the loop below appends the children of each node that it visits.
  const paths = prunes === undefined ? [...targets.keys()] : [...ancestorsOf(prunes), prunes];
  const live = new Map<string, NodeState>();
  let bytes = 0;
  await inTurns(paths, (path) => {
    const node = isSystemPath(path) ? undefined : nodeAt(tree, path);
    if (node === undefined) return;
    if (!access.mayReadNow(path)) throw refusal(path, 'read');
    live.set(path, node);
    if (!isPruned(path)) return;
    bytes += path.length + (node.data?.length ?? 0) + liveNodeBytes * node.children;
    if (bytes > memoryMax)
      throw new ProblemError('TooLarge', `the subtree to restore exceeds ${byteText(memoryMax)}; use corral restore`);
    for (let child = tree.firstChild(tree.find(path)); child >= 0; child = tree.nextSibling(child))
      paths.push(tree.path(child));
  });
  return live;
}

export const batchesFor = (plan: Plan, { host }: Call): Generator<Batch> => batchesOf(plan, host.options.frameBytesMax);

export async function planJson(plan: DatedPlan, call: Call): Promise<RestorePlan> {
  const [access, listed] = [new PastAccess(call), plan.steps.slice(0, listedMax)];
  const bytesMax = Math.floor(listedBytes / listed.length);
  let transactions = 0;
  for (const batches = batchesFor(plan, call); batches.next().done !== true; await setImmediate()) transactions++;
  return {
    id: plan.id,
    at: formatZxid(plan.at),
    steps: listed.map(({ op, path, before, after }) => ({
      op,
      path,
      before: access.valueJson(path, before, bytesMax),
      after: access.valueJson(path, after, bytesMax),
    })),
    totals: totalsOf(plan),
    transactions,
    skipped: plan.skipped.slice(0, listedMax),
    skippedTotal: plan.skipped.length,
  };
}
