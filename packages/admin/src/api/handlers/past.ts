// Handlers that replay the history: revisions, deleted nodes and restores.

import type { Archive } from '@corral/history';
import { fullPath, relativeJson } from '../common/chroot.ts';
import type { TreeCall, TreeHandlers } from '../context/call.ts';
import { deletionsPage } from '../operations/deletions.ts';
import { Replays, searchesMax } from '../operations/replays.ts';
import { applyRestore, planJson, planRestore } from '../operations/restore-plan.ts';
import { revisionsPage } from '../operations/revisions.ts';
import { ShownPlans } from '../operations/shown-plans.ts';

/** A part of a plan is useless, so a plan has no deadline. It ends when its caller disconnects. */
const plansMax = 2;

/** Runs `work` with full paths, as the log has them. */
async function replayed<Q extends { readonly path: string }, T>(
  replays: Replays,
  query: Q,
  call: TreeCall,
  work: (archive: Archive, query: Q, call: TreeCall) => Promise<T>,
): Promise<T> {
  const { chroot } = call.tree;
  const full = { ...query, path: fullPath(chroot, query.path) };
  return relativeJson(chroot, await replays.run(call, (archive) => work(archive, full, call)));
}

/** Says why a page may lack changes, so that an empty one is not taken for the whole truth. */
async function withLimits<T>(page: Promise<T>, path: string, isDeep: boolean, { past, tree }: TreeCall) {
  const found = await page;
  const restricted = past.isRestricted?.(fullPath(tree.chroot, path), isDeep) === true;
  return { ...found, ...(restricted && { restricted }), unheard: past.unheard?.() };
}

export function pastHandlers() {
  // Restores run one at a time, so that they do not invalidate each other's plans.
  const [searches, plans, restores] = [new Replays(searchesMax), new Replays(plansMax), new Replays()];
  const shown = new ShownPlans();
  return {
    'GET /history': ({ query }, call) =>
      withLimits(replayed(searches, query, call, revisionsPage), query.path, query.recursive, call),
    'GET /history/deleted': ({ query }, call) =>
      withLimits(replayed(searches, query, call, deletionsPage), query.path, true, call),
    'GET /history/restore': ({ query }, call) =>
      replayed(plans, query, call, async (archive, full) => {
        const plan = await planRestore(archive, full, call);
        await shown.remember(plan);
        return { ...(await planJson(plan, full, call, query.offset)), unheard: call.past.unheard?.() };
      }),
    'POST /history/restore': ({ body }, call) =>
      replayed(restores, body, call, async (archive, full) => {
        // A follower must plan with every change that the leader has committed.
        await call.tree.call('sync', { path: '/' });
        const plan = await planRestore(archive, full, call);
        if (plan.id !== body.plan) throw await shown.conflict(body.plan, plan, 'restored');
        return applyRestore(plan, full, call);
      }),
  } satisfies Partial<TreeHandlers>;
}
