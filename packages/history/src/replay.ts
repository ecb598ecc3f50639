// Answers questions about the past: the zxid of a time, the tree at a zxid, and the changes between two zxids.

import { formatZxid } from '@corral/protocol';
import { recordsOf, selectedIn } from '@corral/storage';
import type { Span } from '@corral/storage';
import { GapError, HistoryError } from './archive.ts';
import type { Archive } from './archive.ts';
import type { Gap } from './continuity.ts';
import { isGap, readForward } from './cursor.ts';
import { LogWalk } from './log-walk.ts';
import type { Moment } from './moment.ts';
import { PastTree, needsData } from './past-tree.ts';
import type { Listener } from './past-tree.ts';
import { selectionOf } from './scope.ts';
import type { Scope } from './scope.ts';

export type { Gap };

interface Range {
  /** The range starts after this zxid; undefined to start at the oldest retained state. */
  readonly after: number | undefined;
  readonly upTo: number;
  /** The tree at `after`, if an earlier replay of the same scope has ended there. This replay changes it. */
  readonly from?: PastTree | undefined;
}

const unusable = 'is damaged, has been purged, or lacks a part of its log';
const iso = (time: number): string => new Date(time).toISOString();

class BeforeHistory extends HistoryError {
  constructor(asked: string, beginning: string) {
    super('notFound', `${asked} is before the retained history, which begins at ${beginning}`);
  }
}

/** The zxid of the state at a given time or zxid. Throws HistoryError if snapshots and logs do not cover it. */
export async function zxidAt(archive: Archive, moment: Moment): Promise<number> {
  const { snapshots, lastZxid, lastTime } = archive;
  if (snapshots.length === 0) throw new HistoryError('notFound', 'there is no snapshot to replay the log on');
  if ('time' in moment) {
    if (moment.time <= lastTime) return zxidAtTime(archive, moment.time);
    throw new HistoryError('notFound', `${iso(moment.time)} is after the end of the history, ${iso(lastTime)}`);
  }
  const { zxid } = moment;
  if (zxid < snapshots[0].zxid) throw new BeforeHistory(formatZxid(zxid), formatZxid(snapshots[0].zxid));
  if (zxid <= lastZxid) return zxid;
  throw new HistoryError(
    'notFound',
    `${formatZxid(zxid)} is after the last transaction, ${formatZxid(lastZxid)}: it is in the future, or from another ensemble`,
  );
}

/** The zxid after which a list of changes begins. A history that starts with the empty tree covers all earlier times. */
export async function zxidSince(archive: Archive, moment: Moment | undefined): Promise<number | undefined> {
  try {
    return moment && (await zxidAt(archive, moment));
  } catch (error) {
    if (error instanceof BeforeHistory && archive.snapshots[0].zxid === 0) return undefined;
    throw error;
  }
}

/** The zxid before the first transaction that is later than `time`. */
async function zxidAtTime(archive: Archive, time: number): Promise<number> {
  const { snapshots, lastZxid } = archive;
  let gap: GapError | undefined;
  // Start one snapshot early: a snapshot has the time of its server, but a transaction that of the leader.
  for (const snapshot of snapshots.slice(Math.max(0, snapshots.findLastIndex((one) => one.time <= time) - 1))) {
    if (gap !== undefined && snapshot.zxid <= gap.after) continue;
    const walk = new LogWalk(archive, snapshot.zxid, lastZxid, { keys: [], laterThan: time });
    let later = Infinity;
    try {
      await walk.run((record) => {
        if (record.time > time) later = record.time;
        return later === Infinity;
      });
    } catch (error) {
      if (!(error instanceof GapError)) throw error;
      gap = error;
      continue;
    }
    const [found, beginning] = [later === Infinity ? walk.zxid : walk.previous, Math.min(snapshot.time, later)];
    if (found > snapshot.zxid || beginning <= time) return found;
    throw gap ?? new BeforeHistory(iso(time), `${iso(beginning)} (${formatZxid(snapshot.zxid)})`);
  }
  throw gap!;
}

/** Rebuilds the nodes selected by `scope` as they were right after the transaction `zxid`. Throws HistoryError. */
export async function treeAt(archive: Archive, scope: Scope, zxid: number): Promise<PastTree> {
  let reason = 'there is no earlier snapshot';
  for (const snapshot of archive.snapshots.filter((one) => one.zxid <= zxid).reverse()) {
    const past = await PastTree.load(archive, scope, snapshot);
    if (past !== undefined && past.exactFrom <= zxid) {
      await past.advance(zxid);
      return past;
    }
    const fault = past ? `already has changes up to ${formatZxid(past.exactFrom)}` : unusable;
    reason = `the oldest snapshot, ${formatZxid(snapshot.zxid)}, ${fault}`;
  }
  throw new GapError(zxid, reason);
}

/** Reports the changes in a range, oldest first. After a gap it continues at the next snapshot. Returns the gaps. */
export async function replay(archive: Archive, scope: Scope, range: Range, listener: Listener): Promise<Gap[]> {
  const { after, upTo, from } = range;
  const gaps: Gap[] = [];
  if (after !== undefined && (await isQuiet(archive, scope, { after, upTo }, listener))) return gaps;
  let open: Omit<Gap, 'upTo'> | undefined;
  const reachesEnd = async (start: Promise<PastTree> | PastTree, from: number): Promise<boolean> => {
    try {
      await (await start).advance(upTo, listener);
      return true;
    } catch (error) {
      if (!(error instanceof GapError)) throw error;
      open = { after: Math.max(from, error.after), reason: error.reason };
      return false;
    }
  };
  if (after !== undefined && (await reachesEnd(from?.continuedIn(archive) ?? treeAt(archive, scope, after), after)))
    return gaps;
  for (const snapshot of archive.snapshots) {
    if (snapshot.zxid <= (open?.after ?? -1) || snapshot.zxid > upTo) continue;
    const past = await PastTree.load(archive, scope, snapshot);
    if (past === undefined) {
      open ??= { after: snapshot.zxid, reason: `the snapshot at that zxid ${unusable}` };
      continue;
    }
    if (open !== undefined) gaps.push({ ...open, upTo: Math.min(upTo, past.exactFrom) });
    else listener.beginsAfter?.(past.exactFrom);
    if (await reachesEnd(past, past.exactFrom)) return joinGaps(gaps);
  }
  return open === undefined ? gaps : joinGaps([...gaps, { ...open, upTo }]);
}

/** Joins sorted gaps that touch, as when a snapshot lies inside one. */
export function joinGaps(gaps: readonly Gap[]): Gap[] {
  const joined: Gap[] = [];
  for (const gap of gaps) joined.push(joined.at(-1)?.upTo === gap.after ? { ...joined.pop()!, upTo: gap.upTo } : gap);
  return joined;
}

/** True if the index shows that a range has no gap and no change in `scope`, which saves loading a snapshot. */
async function isQuiet(archive: Archive, scope: Scope, span: Span, listener: Listener): Promise<boolean> {
  const selection = selectionOf(scope, { data: needsData(scope, listener), failures: false });
  if (archive.isIndexed !== true || selection === undefined) return false;
  let last = span.after;
  for await (const item of readForward(archive, span, selection)) {
    if (isGap(item) || recordsOf({ ...item, bytes: selectedIn(item.bytes, selection) }).length > 0) return false;
    ({ last } = item);
  }
  return last === span.upTo;
}

/**
 * Starting points for a search from newest to oldest: snapshots at doubling distances, then the start of the range.
 * Recent changes are found quickly, and a full search loads few snapshots.
 */
export function* startsBackward({ snapshots }: Archive, { after, upTo }: Range): Generator<number | undefined> {
  const inside = snapshots.filter(({ zxid }) => zxid > (after ?? snapshots[0].zxid) && zxid < upTo);
  for (let back = 1; back <= inside.length; back = 2 * back + 1) yield inside.at(-back)!.zxid;
  yield after;
}
