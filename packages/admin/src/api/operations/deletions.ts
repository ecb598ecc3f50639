// The pages of `GET /history/deleted`. A request searches backward until its deadline, and pages through that range.

import type { RouteOutput, RouteRequest } from '@corral/api';
import { DeleteLog, deletionsIn, gapJson, pauseMs, startsBackward, unlessLate, zxidAt } from '@corral/history';
import type { Archive, Gap } from '@corral/history';
import { formatZxid } from '@corral/protocol';
import { cursorOf, partsOfCursor } from '../common/values.ts';
import type { TreeCall } from '../context/call.ts';
import { momentIn } from './replays.ts';
import { authorJson, searchMs, sinceIn } from './revisions.ts';

interface Searched {
  readonly after: number | undefined;
  readonly log: DeleteLog;
  readonly gaps: readonly Gap[];
}

/** True if a recursive delete may have begun before the searched range, so that its `previous` would be too late. */
function splitsDelete({ snapshots }: Archive, { after, log }: Searched): boolean {
  const startTime = snapshots.find(({ zxid }) => zxid === after)?.time ?? -Infinity;
  return log.missing.some(
    ({ run, hadChildren }) =>
      hadChildren && !run.seemsConsumed && run.deleter.runs[0].first.time <= startTime + pauseMs.entry,
  );
}

export async function deletionsPage(
  archive: Archive,
  { path, since, until, cursor, limit, ...filter }: RouteRequest<'GET /history/deleted'>['query'],
  call: TreeCall,
): Promise<RouteOutput<'GET /history/deleted'>> {
  // A cursor with an offset stays in its range, whose start is 0 if the search has reached the oldest zxid.
  const [end, start, offset] = cursor === undefined ? [archive.lastZxid, 0, 0] : partsOfCursor(cursor, [0, 0, 0]);
  const upTo = await zxidAt(
    archive,
    cursor === undefined && until !== undefined ? momentIn(archive, until) : { zxid: end },
  );
  const oldest = await sinceIn(archive, since);
  const search = async (source: Archive, after: number | undefined): Promise<Searched> => {
    const log = new DeleteLog(path, (await call.past.policy(path, after)).seesName);
    return { after, log, gaps: await log.read(source, after, upTo) };
  };
  const [nearest, ...earlier] = offset > 0 ? [start || oldest] : startsBackward(archive, { after: oldest, upTo });
  const deadline = performance.now() + searchMs;
  let searched = await search(archive, nearest);
  for (const after of earlier) {
    const mayStop = !splitsDelete(archive, searched);
    const isLate = (): boolean => mayStop && performance.now() > deadline;
    const wider = await unlessLate(archive, isLate, (source) => search(source, after));
    if (wider === undefined) break;
    searched = wider;
  }
  const { found, unattributed } = await deletionsIn(searched.log, filter, call.past.labels(), call.past.exists);
  const listed = found.slice(offset, offset + limit).map(async (deletion) => ({
    ...(await authorJson(deletion.txn, call)),
    previous: formatZxid(deletion.previous),
    path: deletion.path,
    nodes: deletion.nodes,
    kind: deletion.kind,
    sessions: deletion.deleters.length,
  }));
  const reached = searched.after === oldest ? 0 : searched.after!;
  const older = reached === 0 ? null : cursorOf([reached, 0, 0]);
  const next = found.length > offset + limit ? cursorOf([upTo, reached, offset + limit]) : older;
  const truncated = next !== null || searched.log.hasDropped;
  return { deletions: await Promise.all(listed), next, truncated, unattributed, gaps: searched.gaps.map(gapJson) };
}
