// Reads that return a list of children or ephemerals. Nothing limits their number, so a long list is sent in slices.

import { ProtocolError, encodeText, intAt, opcodes, perms, records } from '@corral/protocol';
import type { JuteWriter } from '@corral/protocol';
import { watchKinds } from '../../watches/watch-table.ts';
import type { DeferredFrame } from '../connection/connection.ts';
import { ChildCursor, EphemeralCursor } from '../connection/list-cursors.ts';
import type { ListCursor } from '../connection/list-cursors.ts';
import { costs } from '../connection/work-budget.ts';
import type { Context } from '../context/context.ts';
import { encodedBytesMax, endReply } from '../context/reply.ts';
import { begin, done, mayWatchPath, pathField, readable, watch, watchedPath } from './reads.ts';
import type { Request } from './reads.ts';

/** Replies that are written at once may fill a buffer up to here. More would exceed the limit on unread replies. */
const bufferedBytesMax = 48 << 20;

/** A read whose reply exceeds a limit. */
export class ReplyTooLong extends ProtocolError {}

/** Reserves `bytes` plus a Stat at once, because growing the buffer stepwise would cost more than the writing. */
export function makeRoom(out: JuteWriter, bytes: number): void {
  const total = out.length + bytes;
  if (total > bufferedBytesMax)
    throw new ReplyTooLong(
      `the replies to its client would take ${total} bytes, and the limit is ${bufferedBytesMax}; ` +
        'a list has no such limit if it is requested alone, and without a filter, Stats or data',
    );
  out.reserve(bytes + records.statBytes);
}

/** A connection whose closeSession is in flight ends before the next slice. */
function needsSlices({ ctx, connection }: Request, bytes: number): boolean {
  const isLong = bytes > ctx.thresholds.listAtOnceBytesMax || connection.link.out.length + bytes > bufferedBytesMax;
  return isLong && connection.state !== 'ending';
}

/** Replies with a list of `bytes`. The caller must then write `tailBytes` more. */
function replyInSlices(request: Request, cursor: ListCursor, bytes: number, tailBytes = 0): void {
  const { ctx, connection } = request;
  endReply(ctx, connection, begin(request), request.latency, bytes + tailBytes);
  ctx.longReplies.sendList(connection, cursor, bytes);
}

const exceedsFrame = (subject: string, bytes: number, remedy: string): ReplyTooLong =>
  new ReplyTooLong(`${subject} take ${bytes} bytes, and a reply can have ${encodedBytesMax}; ${remedy}`);

/** Also serves getChildren2, and Keeper's filteredList without a filter, whose replies end with a Stat. */
export function getChildren(request: Request): void {
  const { body, ctx } = request;
  const { tree } = ctx;
  const { start, end, isNull } = pathField(body);
  const watched = watchedPath(body, start, end);
  if (watched !== undefined && !mayWatchPath(request, watched)) return;
  const node = readable(request, start, end, isNull, perms.read);
  if (node < 0) return;
  const bytes = tree.childrenBytes(node);
  if (bytes > encodedBytesMax)
    throw exceedsFrame(`the children of ${tree.path(node)}`, bytes, 'GET /api/v1/tree lists them in pages');
  if (watched !== undefined) watch(request, watched, watchKinds.child);
  const { out } = request.connection.link;
  const hasStat = request.opcode !== opcodes.getChildren;
  if (needsSlices(request, bytes)) {
    replyInSlices(request, new ChildCursor(tree, node), bytes, hasStat ? records.statBytes : 0);
    if (hasStat) tree.writeStat(node, out);
    return;
  }
  const frame = begin(request);
  makeRoom(out, bytes);
  ctx.work.spend(tree.childCount(node) * costs.child);
  tree.writeChildren(node, out);
  if (hasStat) tree.writeStat(node, out);
  done(request, frame);
}

/** As in ZooKeeper, a prefix matches every path if Java's `trim` leaves nothing or just `/`. */
function isEveryPath(prefix: string): boolean {
  let slashes = 0;
  for (let i = 0; i < prefix.length; i++) {
    const unit = prefix.charCodeAt(i);
    if (unit > 0x20 && (unit !== 0x2f || ++slashes > 1)) return false;
  }
  return true;
}

export function getEphemerals(request: Request): void {
  const { body, ctx, connection } = request;
  const prefix = body.text() ?? '';
  const wanted = encodeText(isEveryPath(prefix) ? '' : prefix);
  const { tree } = ctx;
  const session = connection.session?.id ?? 0n;
  const nodes = [...tree.ephemeralsOf(session)];
  ctx.work.spend(nodes.length * costs.path);
  const found = nodes.filter((node) => tree.pathStartsWith(node, wanted));
  const bytes = found.reduce((sum, node) => sum + 4 + tree.pathLength(node), 4);
  if (bytes > encodedBytesMax) throw exceedsFrame("the session's ephemerals", bytes, 'ask for a longer prefix');
  if (needsSlices(request, bytes)) return replyInSlices(request, new EphemeralCursor(session, found), bytes);
  const frame = begin(request);
  const { out } = connection.link;
  makeRoom(out, bytes);
  out.int(found.length);
  for (const node of found) tree.writePath(node, out);
  done(request, frame);
}

const childLists: ReadonlySet<number> = new Set([opcodes.getChildren, opcodes.getChildren2, opcodes.filteredList]);

/** True if a queued read may get a long reply. A list that becomes long only later is written at once. */
export function mayBeLong({ tree, thresholds }: Context, { bytes, start, end }: DeferredFrame): boolean {
  const opcode = intAt(bytes, start + 4);
  if (!childLists.has(opcode)) return opcode === opcodes.multiRead || opcode === opcodes.getEphemerals;
  const pathStart = start + records.requestHeaderBytes + 4;
  const pathEnd = pathStart + intAt(bytes, pathStart - 4);
  const node = pathStart <= pathEnd && pathEnd <= end ? tree.findBytes(bytes, pathStart, pathEnd) : -1;
  return node >= 0 && tree.childrenBytes(node) > thresholds.listAtOnceBytesMax;
}
