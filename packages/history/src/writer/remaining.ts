// Finds the rest of a plan after another client got in the way. It never repeats a step, so a node that a consumer has
// taken stays deleted, and it never overwrites what the plan did not show.

import { parentPath } from '@corral/protocol';
import { HistoryError } from '../archive.ts';
import { isSequential, unreadableCounterText } from './counters.ts';
import { inTurns, listText, withAdvice } from './goal.ts';
import type { Target } from './goal.ts';
import { subjectOf } from './ledger.ts';
import type { Ledger } from './ledger.ts';
import { readVisible, unreadable } from './live-tree.ts';
import type { LiveNodes, LiveTree } from './live-tree.ts';
import { opsFor } from './plan.ts';
import type { Plan, Step } from './plan.ts';

function readWithAncestors(tree: LiveTree, paths: Iterable<string>): Promise<LiveNodes> {
  const targets = new Map<string, Target>();
  for (let path of paths) for (; !targets.has(path); path = parentPath(path)) targets.set(path, { node: undefined });
  return readVisible(tree, { at: 0, targets });
}

/** Throws HistoryError if another client's change is in the way of a step. */
export async function remainingPlan(tree: LiveTree, plan: Plan, ledger: Ledger): Promise<Plan> {
  const { goal } = plan;
  const pending = plan.steps.filter((step) => step.op !== 'advanceSequence' && !ledger.done.has(step));
  const live = await readWithAncestors(tree, [
    ...pending.map(({ path }) => path),
    ...plan.counters.keys(),
    ...ledger.held.keys(),
  ]);
  const aclPaths = new Set(pending.filter(({ op }) => op === 'setAcl').map(({ path }) => path));
  for (const [path, acl] of ledger.held) {
    const before = live.get(path);
    if (before !== undefined && !aclPaths.has(path))
      pending.push({ op: 'setAcl', path, before, after: { ...before, acl } });
  }
  const [steps, collisions]: [Step[], string[]] = [[], [...plan.collisions]];
  const [conflicts, foreign, created] = [new Set<string>(), new Set<string>(), new Set<string>()];
  await inTurns(pending, (planned) => {
    const { path } = planned;
    // A node that was created without its data.
    const step: Step = planned.op === 'create' && ledger.held.has(path) ? { ...planned, op: 'setData' } : planned;
    const [now, target] = [live.get(path), goal.targets.get(path)!];
    if (foreign.has(parentPath(path))) return void foreign.add(path);
    if (step.op === 'create' && now !== undefined) {
      ledger.adopt(path, now);
      if (target.expected === null) conflicts.add(`${path} has been created`);
      else if (isSequential(goal, path)) {
        collisions.push(path);
        foreign.add(path);
      } else if (opsFor(target, now).length > 0) conflicts.add(`${path} has been created`);
      else if (now === unreadable && plan.counters.has(path)) conflicts.add(unreadableCounterText(path, goal));
      return;
    }
    if (now === undefined && step.op === 'setAcl') return;
    if (now === undefined && step.op === 'delete' && goal.mode !== 'move') return ledger.adopt(path, undefined);
    const conflict = ledger.conflict(step, live.get(subjectOf(step)));
    if (conflict !== undefined) conflicts.add(`${subjectOf(step)} ${conflict}`);
    if (step.op === 'create') created.add(path);
    steps.push(step);
  });
  if (conflicts.size > 0)
    throw new HistoryError(
      'conflict',
      withAdvice(`nodes have changed since the plan: ${listText([...conflicts])}`, goal),
    );
  const counters = [...plan.counters].filter(([path, { next }]) => {
    const now = live.get(path);
    return now === undefined ? created.has(path) : now !== unreadable && !foreign.has(path) && now.sequence < next;
  });
  // The plan has promised these counters.
  const required = new Map(counters.map(([path, { next }]) => [path, { next, isOptional: false }]));
  return { ...plan, live, steps, collisions, counters: required };
}
