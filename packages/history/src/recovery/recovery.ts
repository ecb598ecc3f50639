// The goal of a restore without a moment: create what a delete removed and is still missing, as it was when deleted.

import { byteText, formatSessionId, formatZxid, parentPath } from '@corral/protocol';
import { HistoryError, chargeAcls } from '../archive.ts';
import type { Archive } from '../archive.ts';
import { raiseCounter, raiseCountersOf } from '../counters.ts';
import { isSystemPath, refuseSystemPath } from '../goals.ts';
import { EphemeralLog } from '../lost-ephemerals.ts';
import type { LostEphemerals } from '../lost-ephemerals.ts';
import { nodeAt } from '../nodes.ts';
import type { Revision, Tree } from '../nodes.ts';
import type { Listener, PastTree } from '../past-tree.ts';
import { replay } from '../replay.ts';
import type { Gap } from '../replay.ts';
import { ancestorsOf, isWithin, subtreeScope } from '../scope.ts';
import { inTurns, listText } from '../writer/goal.ts';
import type { Goal, Target } from '../writer/goal.ts';
import type { LiveNodes } from '../writer/live-tree.ts';
import { choose } from './choice.ts';
import type { Overrides } from './choice.ts';
import { DeleteLog } from './delete-log.ts';
import { gapAtStart, hidingGaps } from './gaps.ts';
import { LostNodes, isAlike } from './lost-nodes.ts';
import type { Deletes } from './ranges.ts';
import { isNumbered } from './runs.ts';
import type { Run } from './runs.ts';
import { isTrickle, nodesIn, timelineOf, topsOf } from './timeline.ts';
import type { LeftOut } from './timeline.ts';

export interface RecoveryRequest extends Overrides {
  readonly path: string;
  /** Also returns the nodes that clients have recreated to their old data and ACL. */
  readonly overwrite?: boolean | undefined;
  /** The state to which each of `doubles` returns. */
  readonly prefer?: 'older' | 'newer' | undefined;
  readonly seesName?: Listener['shows'];
  readonly mayRead?: Listener['shows'];
}

export interface Recovery extends Goal {
  readonly top: string;
  /** The `deletion` that names the same delete in a later request. */
  readonly deletion: number | undefined;
  /** The deletes that are reverted. If there are none, `leftOut` has the candidates. */
  readonly deleters: readonly (Deletes & { readonly nodes: number; readonly tops: readonly string[] })[];
  /** Why the rules took no delete. */
  readonly unclear: string | undefined;
  /** Without `deleters`: false if there seems to be nothing to restore but consumed nodes. */
  readonly needsChoice: boolean;
  /** True if the delete removed `top` itself, and so has ended. */
  readonly reachedTop: boolean;
  readonly leftOut: readonly LeftOut[];
  /** The number of nodes in `leftOut`. */
  readonly missing: number;
  /** How many of those the application seems to have consumed. */
  readonly consumed: number;
  /** Nodes that a client has recreated with other data or another ACL, and that stay so. */
  readonly kept: readonly string[];
  /** Paths that were deleted twice. Nothing may be written without `prefer`. */
  readonly doubles: readonly string[];
  /** The gaps that may hide a part of the delete. */
  readonly gaps: readonly Gap[];
  /** False if `mayRead` refused one of the nodes. */
  readonly isReadable: boolean;
  /** What `findLostEphemerals` would find after `at`, without another replay. Only if there are `deleters`. */
  readonly lostEphemerals: () => Promise<LostEphemerals>;
  /** The goal without the nodes that were consumed after the history was read. Throws HistoryError. */
  readonly against: (live: LiveNodes) => Goal;
  /** Takes the history after the write, and returns `kept` as it is then. Throws HistoryError if nodes are missing. */
  readonly verify: (archive: Archive) => Promise<readonly string[]>;
}

const overwriteAdvice =
  'to overwrite these nodes, stop the clients that write them and restore again; ' +
  'to leave all recreated nodes as they are, use --keep-recreated instead of --overwrite';

/** A worker goes on deleting, also the items that return. */
const isWork = (run: Run, main: Run | undefined): boolean =>
  run === main ? run.deleter.takesArrivals && isTrickle(run) : run.seemsConsumed;

export async function recoveryOf(archive: Archive, request: RecoveryRequest): Promise<Recovery> {
  const { path: top, since, seesName, deletion } = request;
  refuseSystemPath(top);
  const log = new DeleteLog(top, seesName, deletion);
  const gaps = await log.read(archive, since);
  const pathExists = log.tombstones.get(top)?.isMissing !== true;
  const choice = choose({ runs: log.runs, pathExists, now: Math.max(archive.lastTime, Date.now()) }, request);
  const runs = log.runs.filter((run) => choice.ranges.of(run).some(({ isReverted }) => isReverted));
  const start = runs.reduce((zxid, { first }) => Math.min(zxid, first.previous), archive.lastZxid);
  const nodes = new LostNodes(top, choice.ranges, request.prefer);
  const followed = runs.length === 0 ? undefined : await follow(archive, request, { after: start }, nodes);
  const { targets, existing, kept, isReadable } = await targetsOf(nodes, followed?.past?.tree, request);
  const returns = (path: string): boolean => targets.has(path);
  const deleters = [...nodes.deleters.values()].map((one) => ({
    ...one,
    tops: topsOf([...one.paths].filter(returns)),
  }));
  const leftOut = timelineOf(log, choice, returns);
  const first = deleters.at(0)?.first;
  const advice = request.overwrite === true ? overwriteAdvice : undefined;
  const goal = { at: first?.previous ?? start, top, targets, advice };
  const deletedAncestors = ancestorsOf(top).filter((path) => nodes.parents.has(path));
  await raiseCountersOf(archive, targets, goal.at, deletedAncestors);
  const reachedTop = nodes.lost.has(top);
  const deleting = new Set(
    runs.filter((run) => !reachedTop && !isWork(run, choice.main)).map(({ last }) => last.session),
  );
  return {
    ...goal,
    deletion: deletion ?? choice.main?.last.zxid,
    deleters,
    reachedTop,
    unclear: choice.rule?.asks,
    needsChoice: choice.withheld !== undefined || leftOut.some(({ reason }) => reason === 'separate'),
    leftOut,
    missing: nodesIn(leftOut),
    consumed: nodesIn(leftOut.filter(({ seemsConsumed }) => seemsConsumed)),
    kept,
    doubles: [...nodes.doubles],
    gaps: await hidingGaps(archive, top, [...(await gapAtStart(archive, log.beginsAfter, first)), ...gaps], first),
    isReadable,
    lostEphemerals: () => followed!.ephemerals.result(archive, goal.at, followed!.gaps),
    against: (live) => withoutConsumed(goal, existing, live, archive.lastZxid),
    async verify(newer) {
      if (newer.lastZxid <= archive.lastZxid) return kept;
      nodes.reissued.clear();
      // The plan has made room for these ACLs, and a refusal must not follow the write.
      const source = { ...newer, aclBytesMax: Infinity };
      const end = { after: archive.lastZxid, from: followed?.gaps.length === 0 ? followed.past : undefined };
      const now = await follow(source, request, end, nodes, (revision) => checkEnded(revision, deleting));
      checkNotTaken([...nodes.reissued].filter(returns));
      // A client may have recreated a node between the plan and the write.
      const { kept: differing } = await targetsOf(nodes, (now.past ?? followed?.past)?.tree, { path: top });
      const known = new Set(kept);
      return differing.filter(
        (path) => known.has(path) || (!existing.has(path) && nodes.lost.get(path)?.successor === 'client'),
      );
    },
  };
}

interface Followed {
  /** After the last change; undefined if there was none. */
  readonly past: PastTree | undefined;
  /** From the first chosen delete on. */
  readonly ephemerals: EphemeralLog;
  readonly gaps: readonly Gap[];
}

/** Replays the subtree with its data. A `check` must see every change. */
async function follow(
  archive: Archive,
  request: RecoveryRequest,
  start: { readonly after: number; readonly from?: PastTree | undefined },
  nodes: LostNodes,
  check?: (revision: Revision) => void,
): Promise<Followed> {
  const { path: top, mayRead } = request;
  const includes = (path: string): boolean => (isWithin(path, top) || isWithin(top, path)) && !isSystemPath(path);
  const [unreadable, ephemerals] = [new Set<string>(), new EphemeralLog()];
  let last: PastTree | undefined;
  const listener: Listener = {
    shows(path, past) {
      if (mayRead?.(path, past) === false) unreadable.add(path);
      ephemerals.noteOwner(path, past.tree);
      return true;
    },
    changed(revision, past) {
      last = past;
      check?.(revision);
      nodes.add(revision, !unreadable.delete(revision.path));
      if (nodes.deleters.size > 0 && isWithin(revision.path, top)) ephemerals.add(revision);
      else ephemerals.skip(revision.path);
      chargeAcls(archive, past.tree.acls.heapBytes + nodes.aclBytes);
      if (nodes.bytes > archive.memoryMax)
        throw new HistoryError('tooLarge', `the deleted nodes exceed ${byteText(archive.memoryMax)} of memory`);
    },
  };
  const gaps = await replay(
    archive,
    { ...subtreeScope(top, Infinity), includes },
    { ...start, upTo: archive.lastZxid },
    listener,
  );
  if (check !== undefined && gaps.length > 0)
    throw new HistoryError(
      'gap',
      `the restore cannot be checked: the history has a gap after ${formatZxid(start.after)}`,
    );
  return { past: last, ephemerals, gaps };
}

async function targetsOf(nodes: LostNodes, tree: Tree | undefined, { overwrite }: RecoveryRequest) {
  const [targets, existing, kept] = [new Map<string, Target>(), new Set<string>(), [] as string[]];
  let isReadable = nodes.areDoublesReadable;
  const add = (path: string): void => {
    if (targets.has(path)) return;
    const parent = parentPath(path);
    if (path !== '/') add(parent);
    const [lost, present] = [nodes.lost.get(path) ?? nodes.parents.get(path), nodeAt(tree!, path)];
    const node = lost?.node ?? present;
    if (node === undefined) throw new HistoryError('gap', `a gap in the history hides the delete of a parent node`);
    // An earlier restore may have brought back the other one of two values.
    const isRecreated =
      present !== undefined &&
      lost !== undefined &&
      (lost.successor === 'client' || (nodes.doubles.has(path) && present.version === 0));
    const isLasting = node.kind !== 'ephemeral' && present?.kind !== 'ephemeral';
    const collides =
      isRecreated &&
      lost.successor === 'client' &&
      node.kind !== 'ephemeral' &&
      isNumbered(path) &&
      nodeAt(tree!, parent)!.czxid >= lost.txn.zxid &&
      Number(path.slice(-10)) < targets.get(parent)!.node!.sequence >>> 0;
    const isReplaced = isRecreated && isLasting && !collides && overwrite === true;
    targets.set(path, {
      node,
      collides: present && collides,
      wasReset: lost !== undefined && lost.successor !== 'restore',
      ...(isReplaced ? { expected: present } : { only: 'existence' }),
    });
    raiseCounter(targets, path, nodes.counters.get(path) ?? 0);
    isReadable &&= lost?.isReadable ?? true;
    if (present !== undefined && !collides) existing.add(path);
    if (isRecreated && node.kind !== 'ephemeral' && !collides && !isReplaced && !isAlike(node, present))
      kept.push(path);
  };
  await inTurns(nodes.lost.keys(), add);
  return { targets, existing, kept, isReadable };
}

function withoutConsumed(goal: Goal & { top: string }, existing: Set<string>, live: LiveNodes, end: number): Goal {
  if (existing.has(goal.top) && (live.get(goal.top)?.czxid ?? Infinity) > end)
    throw new HistoryError(
      'conflict',
      `${goal.top} was deleted after ${formatZxid(end)}, where this history ends; try again, or use a newer history`,
    );
  if ([...existing].every((path) => live.has(path))) return goal;
  const targets = new Map(goal.targets);
  const parents = new Set<string>();
  // The targets have parents first.
  for (const path of [...targets.keys()].reverse()) {
    if (existing.has(path) && !live.has(path) && !parents.has(path)) targets.delete(path);
    else parents.add(parentPath(path));
  }
  return { ...goal, targets };
}

function checkNotTaken(taken: readonly string[]): void {
  if (taken.length === 0) return;
  throw new HistoryError(
    'conflict',
    `these deleted nodes did not come back, because another node has their name: ${listText(taken)}`,
  );
}

function checkEnded({ txn, op, before }: Revision, deleting: ReadonlySet<bigint>): void {
  if (op !== 'delete' || txn.cause !== 'request' || before!.kind === 'ephemeral' || !deleting.has(txn.session)) return;
  throw new HistoryError(
    'conflict',
    `session ${formatSessionId(txn.session)} went on deleting at ${formatZxid(txn.zxid)}; stop it and restore again`,
  );
}
