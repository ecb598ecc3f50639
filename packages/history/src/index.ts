// The past of a tree, read from logs and snapshots, and the writer that brings a subtree back.

export { ArchiveAccess } from './archive-access.ts';
export { HistoryError, observed, readSnapshot, replayState, unlessLate } from './archive.ts';
export type { Archive, Room, StoredSnapshot } from './archive.ts';
export { missingText, recordAt } from './continuity.ts';
export type { Gap } from './continuity.ts';
export { counterDoubt } from './counters.ts';
export type { CounterSearch } from './counters.ts';
export { beginningOf, describeGap, gapJson, gapsOf, isGap, positionAt, readBackward, readForward } from './cursor.ts';
export type { LocalArchive } from './cursor.ts';
export { directoryArchive, localArchive, storedSnapshots, undatedSnapshots } from './directory.ts';
export { restoreGoal, undoGoal } from './goals.ts';
export { LastAcls } from './last-acls.ts';
export { LogWalk } from './log-walk.ts';
export { findLostEphemerals } from './lost-ephemerals.ts';
export type { LostEphemerals } from './lost-ephemerals.ts';
export { durationMs, readMoment, readTime, readZxid } from './moment.ts';
export type { Moment } from './moment.ts';
export { NodeAccess } from './node-access.ts';
export type { Verdict } from './node-access.ts';
export { nodeAt, pathsFrom, writesOf } from './nodes.ts';
export type { NodeState, NodeTxn, Revision, Tree, TxnInfo } from './nodes.ts';
export { PastTree } from './past-tree.ts';
export { dataOfNextId, listsIds, marksOf, nextIdIn } from './recipe-nodes.ts';
export { DeleteLog } from './recovery/delete-log.ts';
export { deletionsIn } from './recovery/deletions.ts';
export type { Deletion, DeletionFilter } from './recovery/deletions.ts';
export { rangeText } from './recovery/ranges.ts';
export { recoveryOf } from './recovery/recovery.ts';
export type { Recovery } from './recovery/recovery.ts';
export { pauseMs } from './recovery/runs.ts';
export { nodesIn, roomMin } from './recovery/timeline.ts';
export type { LeftOut } from './recovery/timeline.ts';
export { joinGaps, replay, startsBackward, treeAt, zxidAt, zxidSince } from './replay.ts';
export {
  ancestorsOf,
  changesScope,
  commonAncestor,
  isWithin,
  leadsToRules,
  matches,
  selectionOf,
  subtreeScope,
} from './scope.ts';
export type { Scope } from './scope.ts';
export { NoRoomNow, SharedMemory, sharedMemory } from './shared-memory.ts';
export type { Usage } from './shared-memory.ts';
export { failsTrial } from './trial-replay.ts';
export { isMasked } from './writer/acls.ts';
export type { CounterOptions } from './writer/advances.ts';
export { Interrupted, applyPlan, collisionText } from './writer/apply.ts';
export type { Outcome } from './writer/apply.ts';
export { checkDeletes, checkDryRun, checkPlan, previewPlan } from './writer/check.ts';
export type { Checked } from './writer/check.ts';
export { goalOfCopy, overwrites, planOfMove, sparingRoot } from './writer/copy.ts';
export type { CopyOptions, SourceNode } from './writer/copy.ts';
export { inTurns, isRestore, listText } from './writer/goal.ts';
export type { Goal, Target } from './writer/goal.ts';
export { readLive, readVisible, unreadable } from './writer/live-tree.ts';
export type { ErrorCode, Key, KeyedSession, LiveNodes, LiveTree } from './writer/live-tree.ts';
export { checkMoveSize } from './writer/move-size.ts';
export { outlineOf } from './writer/outline.ts';
export type { Branch } from './writer/outline.ts';
export { planOf, totalsOf } from './writer/plan.ts';
export type { Plan, Skipped, Step } from './writer/plan.ts';
export { OtherReadersError, hasProtectedValue } from './writer/readers.ts';
export { conflictCodes } from './writer/requests.ts';
export { unfinishedGoal } from './writer/unfinished.ts';
export { warningText } from './writer/warnings.ts';
