// The pages of `GET /history`.

import type { PastValue, RouteOutput, RouteRequest } from '@corral/api';
import {
  changesScope,
  gapJson,
  joinGaps,
  replay,
  startsBackward,
  unlessLate,
  zxidAt,
  zxidSince,
} from '@corral/history';
import type { Archive, Gap, NodeState, PastTree, Revision, TxnInfo } from '@corral/history';
import { epochOf, formatSessionId, formatZxid } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';
import { aclEntryJson, contentJson, cursorOf, partsOfCursor } from '../common/values.ts';
import type { TreeCall } from '../context/call.ts';
import type { PastPolicy } from '../context/tree-access.ts';
import { momentIn } from './replays.ts';

const aclEntriesMax = 100;
const dataBytesMax = 64 << 10;
/** A page ends once its paths, values and ACLs take this many bytes. */
const pageBytes = 2 << 20;
/** After this time, a search returns what it has found, and a cursor. */
export const searchMs = 2000;
const wholeTxn = Number.MAX_SAFE_INTEGER;

/** `index` is the position among the visible revisions of the transaction. */
type Numbered = Revision & { readonly index: number; readonly bytes: number };

const bytesOf = (node: NodeState | undefined): number =>
  node?.acl.reduce((sum, { id }) => sum + 32 + (id.id?.length ?? 0), node.data?.length ?? 0) ?? 0;

/** Keeps the newest revisions that fit on a page. */
class Page {
  readonly #limit: number;
  #bytes = 0;
  /** The node changes on this page, oldest first. */
  readonly revisions: Numbered[] = [];
  hasOverflowed = false;

  constructor(limit: number) {
    this.#limit = limit;
  }

  add(revision: Numbered): void {
    const { revisions } = this;
    revisions.push(revision);
    this.#bytes += revision.bytes;
    while (revisions.length > (this.#bytes > pageBytes ? 1 : this.#limit)) {
      this.#bytes -= revisions.shift()!.bytes;
      this.hasOverflowed = true;
    }
  }
}

/** A page probably spans about as many zxids as the one before. A replay is much faster before its range than in it. */
function likelyStart(upTo: number, span: number, earliest: number): number[] {
  const start = upTo - Math.ceil(1.5 * span);
  return span > 0 && start > earliest && epochOf(start as Zxid) === epochOf(upTo as Zxid) ? [start] : [];
}

export async function revisionsPage(
  archive: Archive,
  { path, recursive, since, until, cursor, limit }: RouteRequest<'GET /history'>['query'],
  call: TreeCall,
): Promise<RouteOutput<'GET /history'>> {
  const scope = changesScope(path, recursive ? Infinity : 0);
  let access: PastPolicy;
  const end = until === undefined ? archive.lastZxid : await zxidAt(archive, momentIn(archive, until));
  const [newest, indexEnd, span] = cursor === undefined ? [end, wholeTxn, 0] : partsOfCursor(cursor, [0, 0, 0]);
  const oldest = await sinceIn(archive, since);
  const deadline = performance.now() + searchMs;
  let gaps: Gap[] = [];
  let [page, upTo] = [new Page(limit), await zxidAt(archive, { zxid: newest })];
  let [zxid, index] = [0, 0];
  const changed = (revision: Revision, past: PastTree): void => {
    [zxid, index] = [revision.txn.zxid, revision.txn.zxid === zxid ? index + 1 : 0];
    if (zxid === newest && index >= indexEnd) return;
    const [before, after] = [revision.before, revision.after].map((node) =>
      node && access.mayRead(revision.path, past, node) ? node : undefined,
    );
    page.add({ ...revision, before, after, index, bytes: revision.path.length + bytesOf(before) + bytesOf(after) });
  };
  let next: string | null = null;
  const starts = [...startsBackward(archive, { after: oldest, upTo })];
  const likely = likelyStart(upTo, span, starts[0] ?? archive.snapshots[0].zxid);
  for (const after of [...likely, ...starts]) {
    const [newer, range] = [page, { after, upTo }];
    [page, zxid] = [new Page(limit), 0];
    access = await call.past.policy(path, after, scope);
    // The first range always completes, so that every request makes progress.
    const isLate = (): boolean => range.upTo < newest && performance.now() > deadline;
    const found = await unlessLate(archive, isLate, (timed) =>
      replay(timed, scope, range, { shows: access.seesName, changed }),
    );
    if (found === undefined) {
      [page, next] = [newer, cursorOf([upTo, wholeTxn, 0])];
      break;
    }
    // The gap may only be the fuzzy part of the oldest snapshot, which a replay from that snapshot does not report.
    if (found.length > 0 && after === likely.at(0) && after !== undefined) {
      page = newer;
      continue;
    }
    gaps = joinGaps([...found, ...gaps]);
    for (const revision of newer.revisions) page.add(revision);
    upTo = after ?? 0;
    if (!page.hasOverflowed) continue;
    const [{ txn, index: first }] = page.revisions;
    next = cursorOf([txn.zxid, first, newest - txn.zxid]);
    break;
  }
  const revisions = page.revisions.reverse().map((revision) => revisionJson(revision, call));
  return { revisions: await Promise.all(revisions), next, gaps: gaps.map(gapJson) };
}

async function revisionJson({ txn, op, path, before, after }: Revision, call: TreeCall) {
  return {
    ...(await authorJson(txn, call)),
    previous: formatZxid(txn.previous),
    cause: txn.cause,
    op,
    path,
    before: valueJson(before, call.isMasked(path), dataBytesMax),
    after: valueJson(after, call.isMasked(path), dataBytesMax),
  };
}

export function valueJson(node: NodeState | undefined, isMasked: boolean, bytesMax: number): PastValue | null {
  if (node === undefined) return null;
  const { data, version, kind } = node;
  const bytes = data?.length ?? 0;
  let end = bytesMax;
  // Cut at a UTF-8 character boundary.
  while (end > bytesMax - 3 && ((data?.at(end) ?? 0) & 0xc0) === 0x80) end--;
  const acl = node.acl.slice(0, aclEntriesMax).map(aclEntryJson);
  for (const entry of acl) if (entry.scheme === 'digest') entry.id = entry.id.replace(/:.*/s, ':x');
  const content = contentJson(data?.subarray(0, end) ?? null, isMasked);
  return { ...content, bytes, truncated: bytes > end, version, kind, acl };
}

export const sinceIn = (archive: Archive, since: string | undefined): Promise<number | undefined> =>
  zxidSince(archive, since === undefined ? undefined : momentIn(archive, since));

export async function authorJson({ zxid, time, session }: TxnInfo, { past }: TreeCall) {
  const client = (await past.labels().labelAt(session, zxid)) ?? null;
  return { zxid: formatZxid(zxid), time, session: formatSessionId(session), client };
}
