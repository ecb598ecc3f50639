// Compares the goal of an undo or restore with the live tree. A node that already matches needs no step, so planning
// again resumes an interrupted restore.

import { createHash } from 'node:crypto';
import { setImmediate } from 'node:timers/promises';
import { formatZxid, parentPath } from '@corral/protocol';
import type { Acl } from '@corral/protocol';
import { HistoryError } from './archive.ts';
import { isSystemPath, nodesPerTurn } from './goals.ts';
import type { Goal, Target } from './goals.ts';
import type { NodeState, Revision } from './nodes.ts';

export interface Step extends Pick<Revision, 'path' | 'before' | 'after'> {
  readonly op: Revision['op'] | 'advanceSequence';
}

export interface Skipped {
  readonly path: string;
  readonly reason: 'ephemeral' | 'inUse' | 'sequence';
}

export interface Plan {
  /** A hash of the steps and of the versions that they replace. */
  readonly id: string;
  readonly steps: readonly Step[];
  readonly skipped: readonly Skipped[];
}

/** The live nodes by path, parents first: the targets that exist, and all nodes below `Goal.prunes`. */
export type LiveNodes = ReadonlyMap<string, NodeState>;

/** Most steps by which a restore advances a sequence counter, as each takes a create. A larger gap is only reported. */
const advanceMax = 100_000;
const conflictsShown = 10;

const isSameData = (a: Uint8Array | null, b: Uint8Array | null): boolean =>
  a === null || b === null ? a === b : Buffer.compare(a, b) === 0;

/** A client without the admin permission sees a digest id as `user:x`. */
const isSameEntry = ({ perms, id }: Acl, live: Acl): boolean =>
  perms === live.perms &&
  id.scheme === live.id.scheme &&
  (id.id === live.id.id || (id.scheme === 'digest' && id.id?.replace(/:.*/s, ':x') === live.id.id));

const isSameAcl = (past: readonly Acl[], live: readonly Acl[]): boolean =>
  past.length === live.length && past.every((entry, at) => isSameEntry(entry, live[at]));

function opsFor({ node, only }: Target, live: NodeState | undefined): Step['op'][] {
  if (only === 'nothing') return [];
  if (live === undefined) return node === undefined ? [] : ['create'];
  if (node === undefined) return ['delete'];
  const ops: Step['op'][] = [];
  if ((only ?? 'data') === 'data' && !isSameData(node.data, live.data)) ops.push('setData');
  if ((only ?? 'acl') === 'acl' && !isSameAcl(node.acl, live.acl)) ops.push('setAcl');
  return ops;
}

/** Describes the later change that restoring this node would overwrite. */
function laterChange({ expected, only }: Target, live: NodeState | undefined, since: number): string | undefined {
  if (live === undefined) return expected ? 'has been deleted' : undefined;
  const changed = `was changed by ${formatZxid(live.mzxid)}`;
  if (expected === undefined) return live.mzxid > since ? changed : undefined;
  if (live.czxid !== expected?.czxid) return `was created again by ${formatZxid(live.czxid)}`;
  if (only !== 'data' && live.aversion !== expected.aversion) return 'has a newer ACL';
  if (only === 'acl') return undefined;
  if (live.mzxid !== expected.mzxid) return changed;
  return live.mtime === expected.mtime ? undefined : 'has another timestamp, so the history is from another ensemble';
}

class Planner {
  readonly steps: Step[] = [];
  readonly aclSteps: Step[] = [];
  readonly skipped: Skipped[] = [];
  readonly conflicts: string[] = [];
  /** For each parent, the lowest sequence counter that is above the numbers of its restored children. */
  readonly sequences = new Map<string, number>();
  readonly #goal: Goal;
  readonly #live: LiveNodes;
  readonly #since: number;
  /** The number of planned creates and deletes, by parent. */
  readonly #created = new Map<string, number>();
  readonly #deleted = new Map<string, number>();

  constructor(goal: Goal, live: LiveNodes, since: number) {
    this.#goal = goal;
    this.#live = live;
    this.#since = since;
  }

  /** Deletes a live node if the restored state lacks it. Call it for children before their parents. */
  remove(path: string): void {
    const [live, target] = [this.#live.get(path)!, this.#goal.targets.get(path)];
    if (target?.node !== undefined || target?.only === 'nothing' || isSystemPath(path)) return;
    const keepsChildren = live.children > (this.#deleted.get(path) ?? 0);
    if (live.kind === 'ephemeral' || (keepsChildren && target === undefined))
      return void this.skipped.push({ path, reason: 'inUse' });
    const change = laterChange(target ?? { node: undefined }, live, this.#since);
    if (change !== undefined || keepsChildren) this.conflicts.push(`${path} ${change ?? 'has new children'}`);
    this.steps.push({ op: 'delete', path, before: live, after: undefined });
    countChild(this.#deleted, path);
  }

  /** Creates or updates a node. Call it for parents before their children. */
  restore(path: string, target: Target): void {
    const [live, { node }] = [this.#live.get(path), target];
    if (node === undefined || target.only === 'nothing') return;
    const ops = opsFor(target, live);
    if (node.kind === 'ephemeral') {
      if (ops.length > 0) this.skipped.push({ path, reason: 'ephemeral' });
      return;
    }
    if (live?.kind === 'ephemeral') return void this.conflicts.push(`${path} is now an ephemeral node`);
    this.#noteSequence(path);
    for (const op of ops) {
      // A restore sets ACLs last, so when it resumes, the node's mzxid may be from its own write.
      const change = laterChange(target, live, op === 'setAcl' ? Infinity : this.#since);
      if (change !== undefined) return void this.conflicts.push(`${path} ${change}`);
      (op === 'setAcl' ? this.aclSteps : this.steps).push({ op, path, before: live, after: node });
    }
    if (live !== undefined) return;
    const parent = parentPath(path);
    if (!this.#live.has(parent) && !this.#created.has(parent)) this.conflicts.push(`${parent} has been deleted`);
    countChild(this.#created.set(path, 0), path);
  }

  /** A recreated parent counts from 0, so its next sequential children would collide with the restored ones. */
  advance(path: string, needed: number): void {
    const sequence = (this.#live.get(path)?.sequence ?? 0) + (this.#created.get(path) ?? 0);
    const node = this.#live.get(path) ?? this.#goal.targets.get(path)!.node!;
    const [before, after] = [sequence, needed].map((value) => ({ ...node, sequence: value }));
    if (needed - sequence > advanceMax) this.skipped.push({ path, reason: 'sequence' });
    else if (needed > sequence) this.steps.push({ op: 'advanceSequence', path, before, after });
  }

  #noteSequence(path: string): void {
    if (!/\d{10}$/.test(path)) return;
    const [parent, next] = [parentPath(path), Number(path.slice(-10)) + 1];
    // Ignore a name suffix above the parent's past sequence counter: a client chose it, not the server.
    if (next <= (this.#goal.targets.get(parent)?.node?.sequence ?? 0))
      this.sequences.set(parent, Math.max(next, this.sequences.get(parent) ?? 0));
  }
}

function countChild(counts: Map<string, number>, child: string): void {
  counts.set(parentPath(child), (counts.get(parentPath(child)) ?? 0) + 1);
}

/** Runs `work` for each item, and lets a server's event loop run in between. */
export async function inTurns<T>(items: Iterable<T>, work: (item: T) => void): Promise<void> {
  let count = 0;
  for (const item of items) {
    work(item);
    if (++count % nodesPerTurn === 0) await setImmediate();
  }
}

/** Throws HistoryError if a step would overwrite an unexpected state, or data written after `unchangedSince`. */
export async function planOf(goal: Goal, live: LiveNodes, unchangedSince = Infinity): Promise<Plan> {
  const planner = new Planner(goal, live, unchangedSince);
  // Deletes come first, to make room under a quota. ACLs come last, because they may forbid the other steps.
  await inTurns([...live.keys()].reverse(), (path) => planner.remove(path));
  await inTurns(goal.targets, ([path, target]) => planner.restore(path, target));
  await inTurns(planner.sequences, ([path, needed]) => planner.advance(path, needed));
  const { conflicts, skipped } = planner;
  if (conflicts.length > 0) {
    const more = conflicts.length > conflictsShown ? `, and ${conflicts.length - conflictsShown} more` : '';
    const listed = conflicts.slice(0, conflictsShown).join(', ');
    throw new HistoryError('conflict', `later changes are in the way: ${listed}${more}; nothing was changed`);
  }
  const steps = planner.steps.concat(planner.aclSteps);
  const hash = createHash('sha256').update(String(goal.at));
  await inTurns(steps, ({ op, path, before }) => {
    hash.update(`\0${op} ${before?.czxid} ${before?.mzxid} ${before?.aversion} ${path}`);
  });
  return { id: hash.digest('hex').slice(0, 32), steps, skipped };
}

export function totalsOf({ steps }: Plan): Record<Step['op'], number> {
  const totals = { create: 0, setData: 0, setAcl: 0, delete: 0, advanceSequence: 0 };
  for (const { op } of steps) totals[op]++;
  return totals;
}
