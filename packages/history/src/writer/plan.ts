// Plans the steps from the live tree to a goal. `planOf` runs four passes, which are numbered below. It writes
// nothing: schedule.ts turns the steps into requests, and decides their final order.
//
// A goal has a *target* for each of its paths: the wanted node, or none if the node is to be deleted. A target may
// cover only a part of the node, such as its data or its existence (the `wants…` functions of goal.ts). A parent's
// *counter* numbers its sequential children. It rises with each create of a child, or by an *advance*.
//
// For example, the queue /q was deleted with its items 0 and 7, when its counter was 8. Its application has since
// created it again, and three children. A restore of /q, with pruning of what does not belong there, finds:
//
//   path             target      live node               pass  result
//   /q/n-0000000000  data "a"    data "x", a new item    1     a collision: it is reported, and the new item stays
//   /q/lock          -           ephemeral               2     skipped, because it belongs to a session
//   /q/tmp           -           persistent              2     delete
//   /q               data "old"  data "new"              3     setData
//   /q/n-0000000007  data "b"    -                       3     create
//   /q               counter 8   counter 3               4     advanceSequence, or number 7 would be given out again
//
// A *conflict* is a step that would overwrite a change that the user has not seen. A single one fails the whole plan.
//
// A node that already matches its target needs no step, so planning again resumes an interrupted write. For that, the
// writer marks what it has not finished with a *hold*: a temporary ACL, which also records the node's own (acls.ts). A
// node is *unfilled* if its hold says that its data did not fit into the create. A hold can also keep other clients
// from creating children until the node's counter is right: above, one could take the number 7 before the writer.

import { createHash } from 'node:crypto';
import { parentPath } from '@corral/protocol';
import { HistoryError } from '../archive.ts';
import type { Revision } from '../nodes.ts';
import { holdOf, isMasked } from './acls.ts';
import { expectsNode, isSameData, isUnfilled, laterChange, opsFor } from './compare.ts';
import { countChild, countersOf, isSequential, numberOf, unreadableCounterText } from './counters.ts';
import type { Counter } from './counters.ts';
import {
  inTurns,
  isRestore,
  listText,
  wantsNoChange,
  wantsOnlyData,
  wantsOnlyExistence,
  wantsWholeNode,
  withAdvice,
} from './goal.ts';
import type { Goal, Target } from './goal.ts';
import { unreadable } from './live-tree.ts';
import type { LiveNodes } from './live-tree.ts';
import { refuseOtherReaders } from './readers.ts';
import { sparingRecipes } from './recipes.ts';
import { withoutHolds } from './unfinished.ts';

export { isUnfilled, opsFor };

export interface Step extends Pick<Revision, 'path' | 'before' | 'after'> {
  readonly op: Revision['op'] | 'advanceSequence';
}

export interface Skipped {
  readonly path: string;
  readonly reason: 'ephemeral' | 'inUse';
}

export interface Plan {
  /** A hash of the steps and of the versions that they replace. */
  readonly id: string;
  readonly goal: Goal;
  readonly live: LiveNodes;
  readonly steps: readonly Step[];
  readonly skipped: readonly Skipped[];
  /** Sequential nodes whose number a client has reused. They and their descendants are not written. */
  readonly collisions: readonly string[];
  /**
   * The sequence counters to raise. Each has a step, unless its node is unreadable, or is new and gets enough children
   * from this plan to reach the number.
   */
  readonly counters: ReadonlyMap<string, Counter>;
}

/** What every pass reads. */
interface Inputs {
  readonly goal: Goal;
  readonly live: LiveNodes;
  /** Data written after this zxid must not be overwritten. */
  readonly unchangedSince: number;
}

/**
 * Throws HistoryError if a step would overwrite an unexpected state or data written after `unchangedSince`, or would show
 * a protected value to other clients.
 */
export async function planOf(wanted: Goal, live: LiveNodes, unchangedSince = Infinity): Promise<Plan> {
  // The source of the goal may have holds too. They are not copied.
  const goal = await sparingRecipes(await withoutHolds(wanted), live);
  const inputs: Inputs = { goal, live, unchangedSince };

  // Sorted paths have parents first, and the items of a queue in their order.
  const livePaths = [...live.keys()].sort();
  const targetPaths = [...goal.targets.keys()].sort();

  const { collisions, foreignNodes, foreignTargets } = await findCollisions(inputs, livePaths, targetPaths);
  const deletes = await planDeletes(inputs, livePaths.toReversed(), foreignNodes);
  const writes = await planWrites(inputs, targetPaths, foreignTargets);
  const advances = await planAdvances(inputs, writes, foreignTargets);

  const conflicts = deletes.conflicts.concat(writes.conflicts);
  if (conflicts.length > 0) {
    const problem = `later changes are in the way: ${listText(conflicts)}; nothing was changed`;
    throw new HistoryError('conflict', withAdvice(problem, goal));
  }

  await refuseOtherReaders(goal, writes.steps);

  // A restore deletes first, to make room under a quota. A copy deletes last, so that a failure loses nothing.
  const steps = isRestore(goal)
    ? deletes.steps.concat(writes.steps, advances.steps, writes.aclSteps)
    : writes.steps.concat(advances.steps, deletes.steps, writes.aclSteps);
  const skipped = deletes.skipped.concat(writes.skipped);
  return { id: await idOf(goal, steps), goal, live, steps, skipped, collisions, counters: advances.counters };
}

// 1. Collisions. A parent that is created again counts from 0, so another client's sequential node may have got the name
//    of a target. That node and all below it are *foreign*, and no later pass touches them.

interface Collisions {
  readonly collisions: readonly string[];
  /** The foreign paths of the live tree. */
  readonly foreignNodes: ReadonlySet<string>;
  /** Those, and the paths of the targets below them. */
  readonly foreignTargets: ReadonlySet<string>;
}

async function findCollisions(inputs: Inputs, livePaths: string[], targetPaths: string[]): Promise<Collisions> {
  const collisions: string[] = [];
  const foreignNodes = new Set<string>();
  await inTurns(livePaths, (path) => {
    if (foreignNodes.has(parentPath(path))) {
      foreignNodes.add(path);
    } else if (isCollision(inputs, path)) {
      collisions.push(path);
      foreignNodes.add(path);
    }
  });

  const foreignTargets = new Set(foreignNodes);
  await inTurns(targetPaths, (path) => {
    if (foreignTargets.has(parentPath(path))) foreignTargets.add(path);
  });
  return { collisions, foreignNodes, foreignTargets };
}

function isCollision({ goal, live }: Inputs, path: string): boolean {
  const target = goal.targets.get(path);
  const liveNode = live.get(path)!;
  if (target?.node === undefined || target.node.kind === 'ephemeral') return false;
  if (!wantsWholeNode(target) && !wantsOnlyExistence(target)) return false;
  if (isUnfilled(liveNode)) return false; // an interrupted write has created it, and still owes its data

  // The history may have settled the question.
  if (target.collides !== undefined) return target.collides;

  // Otherwise, a collision needs three things. The target is a sequential node that a restore brings back.
  const wantedParent = goal.targets.get(parentPath(path))?.node;
  if (!isRestore(goal) || wantedParent === undefined) return false;
  const isNumberedByParent = numberOf(path) < wantedParent.sequence; // false for a name without a number
  if (!isNumberedByParent) return false;

  // Its parent was created again, because the same parent never gives out a number twice.
  if (live.get(parentPath(path))?.czxid === wantedParent.czxid) return false;

  // And the live node is another one: ephemeral, or with other data. An equal one may come from an interrupted restore.
  if (liveNode.kind === 'ephemeral') return true;
  return liveNode !== unreadable && !isSameData(target.node.data, liveNode.data);
}

// 2. Deletes, children first: the live nodes that the goal does not want.

interface Deletes {
  readonly steps: Step[];
  readonly skipped: Skipped[];
  readonly conflicts: string[];
}

async function planDeletes(inputs: Inputs, livePaths: string[], foreign: ReadonlySet<string>): Promise<Deletes> {
  const { goal, live, unchangedSince } = inputs;
  const deletes: Deletes = { steps: [], skipped: [], conflicts: [] };
  const deletedChildren = new Map<string, number>();

  await inTurns(livePaths, (path) => {
    const liveNode = live.get(path)!;
    const target = goal.targets.get(path);
    const isWanted = target !== undefined && (target.node !== undefined || wantsNoChange(target));
    if (isWanted || foreign.has(path)) return;

    // A session's node stays, unless the whole goal is a delete. A node with a child that stays cannot be deleted
    // either. It is skipped if it is merely pruned, and is a conflict if a target expressly deletes it.
    const isOfSession = liveNode.kind === 'ephemeral' && goal.mode !== 'delete';
    const keepsChildren = liveNode.children > (deletedChildren.get(path) ?? 0);
    if (isOfSession || (keepsChildren && target === undefined)) {
      deletes.skipped.push({ path, reason: 'inUse' });
      return;
    }

    const change = laterChange(target, liveNode, unchangedSince);
    if (change !== undefined) deletes.conflicts.push(`${path} ${change}`);
    else if (keepsChildren) deletes.conflicts.push(`${path} has new children`);
    deletes.steps.push({ op: 'delete', path, before: liveNode, after: undefined });
    countChild(deletedChildren, path);
  });
  return deletes;
}

// 3. Writes, parents first: the wanted nodes that are missing or differ.

interface Writes {
  /** Creates, and changes of data. */
  readonly steps: Step[];
  /** Changes of ACLs. They come last in a plan, because they may lock the writer out. */
  readonly aclSteps: Step[];
  readonly skipped: Skipped[];
  readonly conflicts: string[];
  /** The number of planned creates, by parent. Every node to create has an entry too. */
  readonly createdChildren: Map<string, number>;
  /** The parents of the sequential nodes to create. */
  readonly sequentialParents: Set<string>;
}

async function planWrites(inputs: Inputs, targetPaths: string[], foreign: ReadonlySet<string>): Promise<Writes> {
  const writes: Writes = {
    steps: [],
    aclSteps: [],
    skipped: [],
    conflicts: [],
    createdChildren: new Map(),
    sequentialParents: new Set(),
  };

  await inTurns(targetPaths, (path) => {
    const liveNode = inputs.live.get(path);
    const target = inputs.goal.targets.get(path)!;
    if (target.node === undefined || wantsNoChange(target) || foreign.has(path)) return;

    if (target.node.kind === 'ephemeral') {
      // Only its session can write it.
      if (opsFor(target, liveNode).length > 0) writes.skipped.push({ path, reason: 'ephemeral' });
    } else if (liveNode === undefined) {
      planCreate(inputs, path, target, writes);
    } else if (liveNode.kind === 'ephemeral' && !wantsOnlyExistence(target)) {
      writes.conflicts.push(`${path} is now an ephemeral node`);
    } else {
      planUpdate(inputs, path, target, writes);
    }
  });
  return writes;
}

function planCreate({ goal, live }: Inputs, path: string, target: Target, writes: Writes): void {
  const { conflicts, createdChildren } = writes;
  if (expectsNode(target)) {
    conflicts.push(`${path} has been deleted`);
    return;
  }
  writes.steps.push({ op: 'create', path, before: undefined, after: target.node });
  createdChildren.set(path, 0);

  const parent = parentPath(path);
  if (!live.has(parent) && !createdChildren.has(parent)) conflicts.push(`${parent} has been deleted`);
  if (live.get(parent)?.kind === 'ephemeral') conflicts.push(`${parent} is now an ephemeral node`);

  // The next pass needs to know what the creates do to the parent's counter.
  if (path !== '/') countChild(createdChildren, path);
  if (isSequential(goal, path)) writes.sequentialParents.add(parent);
}

function planUpdate({ goal, live, unchangedSince }: Inputs, path: string, target: Target, writes: Writes): void {
  const liveNode = live.get(path)!;
  const ops = opsFor(target, liveNode);
  // A server may mask the password hashes in an ACL. Two ensembles can then differ unseen, so a copy always sets it.
  const isAclUnknown = !isRestore(goal) && wantsWholeNode(target) && isMasked(liveNode.acl);
  if (isAclUnknown && !ops.includes('setAcl')) ops.push('setAcl');

  const hold = holdOf(liveNode.acl);
  for (const op of ops) {
    // Replacing a hold, or writing the data that it still lacks, overwrites nothing of another client.
    const completesHold = hold !== undefined && (op === 'setAcl' || isUnfilled(liveNode));
    // `unchangedSince` is compared with the last change of the data. ACLs are set after the data, so in a resumed write
    // that change may be the writer's own, and must not keep it from setting the ACL.
    const since = op === 'setAcl' ? Infinity : unchangedSince;
    const change = completesHold ? undefined : laterChange(target, liveNode, since);
    if (change !== undefined) {
      writes.conflicts.push(`${path} ${change}`);
      return;
    }
    const step: Step = { op, path, before: liveNode, after: target.node };
    if (op === 'setAcl') writes.aclSteps.push(step);
    else writes.steps.push(step);
  }

  // If no step replaces the hold, the node gets back its own ACL.
  if (hold !== undefined && !wantsOnlyData(target) && !ops.includes('setAcl')) {
    writes.aclSteps.push({ op: 'setAcl', path, before: liveNode, after: { ...liveNode, acl: hold.acl } });
  }
}

// 4. Advances: the sequence counters that are below their target's, and would give out a number twice.

interface Advances {
  readonly steps: Step[];
  readonly counters: Map<string, Counter>;
}

async function planAdvances(inputs: Inputs, writes: Writes, foreign: ReadonlySet<string>): Promise<Advances> {
  const { goal, live } = inputs;
  const advances: Advances = { steps: [], counters: new Map() };

  await inTurns(await countersOf(goal), ([path, { next }]) => {
    const liveNode = live.get(path);
    if (foreign.has(path) || liveNode?.kind === 'ephemeral') return;

    // A copy can do without the counter of a node below which it creates no sequential node.
    const isOptional = goal.mode === 'copy' && !writes.sequentialParents.has(path);
    const counter: Counter = { next, isOptional };
    if (liveNode === unreadable) planUnknownCounter(goal, path, counter, advances);
    else planCounter(inputs, path, counter, writes.createdChildren.get(path) ?? 0, advances);
  });
  return advances;
}

function planCounter(
  { goal, live }: Inputs,
  path: string,
  counter: Counter,
  creates: number,
  advances: Advances,
): void {
  const liveNode = live.get(path);
  const current = liveNode?.sequence ?? 0;
  // Each create of a child raises the counter by one.
  const createsSuffice = current + creates >= counter.next;

  // An optional counter only has to be right in the end. A required one must also be right during the creates. If items
  // 0 to 7 are restored below a counter of 0, they raise it to 8. But halfway, a client would be given number 4.
  const isTooLow = counter.isOptional ? !createsSuffice : current < counter.next;
  if (!isTooLow) return;
  advances.counters.set(path, counter);

  // On a new node, the creates can take the place of a step. advances.ts keeps clients from its numbers meanwhile.
  const needsStep = liveNode !== undefined || !createsSuffice;
  if (needsStep) {
    const node = liveNode ?? goal.targets.get(path)!.node!;
    const before = { ...node, sequence: current };
    const after = { ...node, sequence: counter.next };
    advances.steps.push({ op: 'advanceSequence', path, before, after });
  }
}

/** The caller may not read the node, so nobody knows whether its counter is too low. */
function planUnknownCounter(goal: Goal, path: string, counter: Counter, advances: Advances): void {
  // In a restore, the counter cannot have fallen unless the history shows that it may have started again.
  if (isRestore(goal) && goal.targets.get(path)!.wasReset !== true) return;
  if (!counter.isOptional) {
    throw new HistoryError('conflict', `${unreadableCounterText(path, goal)}; nothing was changed`);
  }
  advances.counters.set(path, counter);
}

// Summaries of the steps.

async function idOf(goal: Goal, steps: readonly Step[]): Promise<string> {
  const hash = createHash('sha256').update(String(goal.at));
  await inTurns(steps, ({ op, path, before }) => {
    // Raising a counter overwrites nothing, so it does not depend on the node's state.
    if (op !== 'advanceSequence') hash.update(`\0${op} ${before?.czxid} ${before?.mzxid} ${before?.aversion} ${path}`);
  });
  return hash.digest('hex').slice(0, 32);
}

export function totalsOf({ steps }: Pick<Plan, 'steps'>): Record<Step['op'], number> {
  const totals = { create: 0, setData: 0, setAcl: 0, delete: 0, advanceSequence: 0 };
  for (const { op } of steps) totals[op]++;
  return totals;
}
