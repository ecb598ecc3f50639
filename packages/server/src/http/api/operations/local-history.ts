// This server's history, for the handlers.

import { inTurns } from '../../../history/writer/goal.ts';
import type { Plan } from '../../../history/writer/plan.ts';
import { aclPathOf, neededPerms } from '../../../history/writer/requests.ts';
import type { Call } from '../context/call.ts';
import type { HistoryAccess } from '../context/tree-access.ts';
import { PastAccess } from './past-access.ts';
import { refusal } from './plans.ts';
import { archiveOf } from './replays.ts';
import { sessionTree } from './session-tree.ts';

export const localHistory = (call: Call): HistoryAccess => ({
  archive: () => archiveOf(call),
  labels: () => call.facts.labels,
  policy: () => new PastAccess(call),
  exists: (path) => call.host.engine.inspect().tree.find(path) >= 0,
  live: (bytesMax) => sessionTree(call, bytesMax),
  checkPlan: (plan) => checkPermissions(plan, call),
});

/** Checks all permissions up front, so that a long plan does not stop halfway. Each write is checked again later. */
export async function checkPermissions(plan: Plan, call: Call): Promise<void> {
  const [access, { access: rules }] = [new PastAccess(call), call.host.engine.inspect()];
  const newAcls = new Set(plan.steps.filter(({ op }) => op === 'setAcl').map(({ path }) => path));
  await inTurns(plan.steps, (step) => {
    const [{ op, path }, guard] = [step, aclPathOf(step)];
    // A node that is created, or whose ACL changes, has a temporary ACL if the other steps need one.
    const acl = op !== 'setAcl' && newAcls.has(guard) ? undefined : plan.live.get(guard)?.acl;
    if (!access.allows(acl, neededPerms[op]) || !rules.mayRead(call.caller.identities, path, neededPerms[op]))
      throw refusal(path, guard === path ? 'change' : op);
  });
}
