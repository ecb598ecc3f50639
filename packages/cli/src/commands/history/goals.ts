// Reads the goal of `corral undo` or `corral restore` from the history. revert.ts plans and applies it.

import { commonAncestor, restoreGoal, undoGoal, zxidAt } from '@corral/history';
import { formatZxid } from '@corral/protocol';
import { AdminPorts } from '../../admin-client/admin-ports.ts';
import { withConnection } from '../../connection/advice.ts';
import { UsageError } from '../../lib/exit-codes.ts';
import { isWithin } from '../../nodes/subtree.ts';
import { recover } from './recovery/recover.ts';
import type { RestoreFlags } from './recovery/choices.ts';
import { revert } from './revert.ts';
import type { RevertFlags } from './revert.ts';
import { Chroot } from './source.ts';
import type { Invocation } from './source.ts';
import { authorOf, authorText } from './values.ts';

const withPorts = <Flags>(invocation: Invocation<Flags>): Invocation<Flags> => ({
  ...invocation,
  ports: new AdminPorts(invocation.globals),
});

export function undo(invocation: Invocation<RevertFlags>, zxid: number): Promise<void> {
  return revert(withPorts(invocation), async ({ archive, labels }) => {
    const goal = await undoGoal(archive, zxid);
    const chroot = new Chroot(invocation.globals);
    const paths = goal.revisions.map(({ path }) => path);
    if (paths.some((path) => !isWithin(path, chroot.path)))
      throw new UsageError(`${formatZxid(zxid)} changed nodes outside the chroot ${chroot.path}`);
    const { txn, op } = goal.revisions.at(-1)!;
    const advice = 'This is one transaction; corral restore PATH reverts a whole recursive delete.';
    const note = op === 'delete' ? [withConnection({ advice, commands: ['restore'] }, invocation.globals.target)] : [];
    const title = [`Undo ${authorText(await authorOf(txn, labels))}`, ...note];
    return { goal, path: paths.reduce(commonAncestor), title, counters: goal.counters, isUndo: true };
  });
}

export function restore(invocation: Invocation<RestoreFlags>, shown: string): Promise<void> {
  const { at } = invocation.flags;
  const path = new Chroot(invocation.globals).full(shown);
  if (at === undefined) return recover(withPorts(invocation), path);
  return revert(withPorts(invocation), async ({ archive }) => {
    const goal = await restoreGoal(archive, { path, at: await zxidAt(archive, at), extent: 'subtree' });
    return { goal, path, title: [`Restore ${shown} to its state at ${formatZxid(goal.at)}`], counters: goal.counters };
  });
}
