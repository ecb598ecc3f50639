// Decides which gaps of the history may hide a part of a delete.

import { opcodes } from '@corral/protocol';
import { GapError, HistoryError } from '../archive.ts';
import type { Archive } from '../archive.ts';
import { LogWalk } from '../log-walk.ts';
import { pathsFrom } from '../nodes.ts';
import type { TxnInfo } from '../nodes.ts';
import { treeAt } from '../replay.ts';
import type { Gap } from '../replay.ts';
import { ancestorsOf, subtreeScope } from '../scope.ts';
import { nearMs } from './doubts.ts';

/** A delete that is first seen this soon after the start of the history may have begun before it. */
const startMs = 60_000;

/** A delete sets the pzxid of the parent, so the snapshot after a gap can prove that the gap has none. */
async function mayHideDeletes(archive: Archive, top: string, gap: Gap, isEarlier: boolean): Promise<boolean> {
  try {
    const scope = { ...subtreeScope(top, Infinity), omitsData: true, omitsAcls: true };
    const { tree } = await treeAt(archive, scope, gap.upTo);
    if (tree.find(top) < 0) {
      const nearest = ancestorsOf(top).findLast((path) => tree.find(path) >= 0)!;
      return !isEarlier && tree.pzxid(tree.find(nearest)) > gap.after;
    }
    for (const path of pathsFrom(tree, top)) {
      const node = tree.find(path);
      // After the delete, a create matters too: it may be that of a restore.
      if (tree.pzxid(node) > gap.after && (!isEarlier || tree.cversion(node) !== tree.childCount(node))) return true;
    }
    return false;
  } catch (error) {
    if (error instanceof HistoryError) return true;
    throw error;
  }
}

/** The purged history up to `start` as a gap, if the session of `first` may have been deleting then. */
export async function gapAtStart(archive: Archive, start: number, first: TxnInfo | undefined): Promise<Gap[]> {
  if (start === 0 || first === undefined) return [];
  const isEarly = (time: number): boolean => time < first.time - startMs;
  let isInside = archive.snapshots.some(({ zxid, time }) => zxid === start && isEarly(time));
  try {
    await new LogWalk(archive, start, first.zxid).run(({ type, time, view, start: at }) => {
      isInside ||= isEarly(time) || (type === opcodes.createSession && view.getBigInt64(at) === first.session);
      return !isInside;
    });
  } catch (error) {
    if (!(error instanceof GapError)) throw error;
  }
  return isInside ? [] : [{ after: 0, upTo: start, reason: 'the retained history may begin within the delete' }];
}

/** The gaps that may hide another attempt of the delete that began with `first`, or a later change of its nodes. */
export async function hidingGaps(archive: Archive, top: string, gaps: readonly Gap[], first?: TxnInfo): Promise<Gap[]> {
  const hiding: Gap[] = [];
  for (const gap of gaps) {
    const isEarlier = first !== undefined && gap.upTo < first.zxid;
    const endTime = archive.snapshots.findLast(({ zxid }) => zxid <= gap.upTo)?.time ?? Infinity;
    if (isEarlier && endTime < first.time - nearMs) continue;
    if (await mayHideDeletes(archive, top, gap, isEarlier)) hiding.push(gap);
  }
  return hiding;
}
