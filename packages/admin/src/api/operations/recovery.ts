// A restore without `at`, limited to what the caller may read.

import { ProblemError } from '@corral/api';
import type { RestorePlan, RouteRequest } from '@corral/api';
import { listText, rangeText, recoveryOf, roomMin } from '@corral/history';
import type { Archive, LeftOut, Recovery } from '@corral/history';
import { formatZxid } from '@corral/protocol';
import type { TreeCall } from '../context/call.ts';
import { pageOf } from './plans.ts';
import { authorJson, sinceIn } from './revisions.ts';

const [listedMax, pathsMax] = [50, 10];

export async function recoveryFor(
  archive: Archive,
  query: RouteRequest<'GET /history/restore'>['query'],
  call: TreeCall,
): Promise<Recovery> {
  const { path, deletion, overwrite, prefer, noDefault } = query;
  if (!query.recursive) throw new ProblemError('BadRequest', '`recursive=false` needs `at`');
  const access = await call.past.policy(path);
  const recovery = await recoveryOf(archive, {
    path,
    overwrite,
    prefer,
    noDefault,
    deletion: deletion === undefined ? undefined : Number(deletion),
    since: await sinceIn(archive, query.since),
    include: query.include?.split(','),
    exclude: query.exclude?.split(','),
    seesName: access.seesName,
    mayRead: (one, past) => access.seesName(one, past) && access.mayRead(one, past),
  });
  // The name of the unreadable node may be hidden too.
  if (!recovery.isReadable)
    throw new ProblemError('NoAuth', `this caller may not read all deleted nodes at and below ${path}`, { path });
  const gap = query.allowGaps === true ? undefined : recovery.gaps.at(0);
  if (gap !== undefined)
    throw new ProblemError(
      'Conflict',
      `the gap after ${formatZxid(gap.after)} may hide deletes at or below ${path}; allowGaps restores what is known`,
    );
  if (recovery.deleters.length > 0 || noDefault === true) return recovery;
  if (!recovery.needsChoice)
    throw new ProblemError('NotFound', `the retained history has no delete of ${path}, nor a recursive one below it`);
  const likeliest = recovery.leftOut.toSorted((a, b) => a.rank - b.rank);
  const why = recovery.unclear === undefined ? '' : `: ${recovery.unclear}`;
  throw new ProblemError(
    'Conflict',
    `it is unclear which delete at or below ${path} to revert${why}; name it with \`deletion\`, or set \`noDefault\` and \`include\` one of ${listText(likeliest.map(rangeText))}`,
  );
}

export function refuseDoubts({ leftOut, doubles }: Recovery, prefer: string | undefined): void {
  const undecided = leftOut.filter(({ doubt }) => doubt !== undefined).map(rangeText);
  if (undecided.length > 0)
    throw new ProblemError(
      'Conflict',
      `other deletes may belong to this one, so nothing was restored; \`include\` or \`exclude\` ${listText(undecided)}`,
    );
  if (doubles.length > 0 && prefer === undefined)
    throw new ProblemError(
      'Conflict',
      `these paths were deleted twice, so nothing was restored: ${listText(doubles)}; set \`prefer\``,
    );
}

export async function recoveryJson(
  { deleters, leftOut, missing, consumed, kept, doubles }: Recovery,
  call: TreeCall,
  offset: number | undefined,
): Promise<NonNullable<RestorePlan['recovery']>> {
  const described = async (one: Recovery['deleters'][number]) => ({
    ...(await authorJson(one.last, call)),
    range: rangeText(one),
    nodes: one.nodes,
    tops: one.tops.slice(0, pathsMax),
  });
  const reverted = pageOf(deleters, offset).map(described);
  const isNeeded = ({ doubt, rank }: LeftOut): boolean => doubt !== undefined || rank < roomMin;
  const byNeed = leftOut.toSorted((a, b) => Number(isNeeded(b)) - Number(isNeeded(a)) || a.rank - b.rank);
  const listed = byNeed.slice(0, listedMax).sort((a, b) => b.last.zxid - a.last.zxid);
  const others = listed.map(async (entry) => {
    const { reason, doubt, seemsConsumed, merged, onward, whole, rank } = entry;
    const paths = entry.paths.slice(0, pathsMax);
    return { ...(await described(entry)), reason, doubt, seemsConsumed, merged, onward, whole, rank, paths };
  });
  return {
    deleters: await Promise.all(reverted),
    deletersTotal: deleters.length,
    leftOut: await Promise.all(others),
    leftOutTotal: missing,
    consumedTotal: consumed,
    kept: pageOf(kept, offset),
    keptTotal: kept.length,
    doubles: pageOf(doubles, offset),
    doublesTotal: doubles.length,
  };
}
