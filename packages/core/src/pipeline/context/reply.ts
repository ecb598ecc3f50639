// Writes reply frames, and updates the statistics for `cons` and the metrics.

import { formatSessionId, keeper, limits, records, syncConnected, traceContext, xids } from '@corral/protocol';
import type { SessionId, Zxid } from '@corral/protocol';
import type { ClientRefusal, ClientRefusalFacts } from '../../contract/probe.ts';
import type { Connection } from '../connection/connection.ts';
import type { Context } from './context.ts';
import { bytesShift } from '../connection/work-budget.ts';

/** The longest body of a reply. The length of a frame is a signed 32-bit number, which includes the reply header. */
export const encodedBytesMax = 2 ** 31 - 1024;

/** Begins a reply frame; write the body to `connection.link.out`, then call `endReply` with the result. */
export function beginReply(connection: Connection, xid: number, zxid: number, err: number): number {
  const out = connection.link.out;
  const frame = out.skip(4 + records.replyHeaderBytes);
  connection.lastZxid = zxid;
  out.setInt(frame + 4, xid);
  out.setLongNumber(frame + 8, zxid);
  out.setInt(frame + 16, err);
  return frame;
}

/**
 * Ends a reply frame. `latency` is in ms, and 0 for a request answered in the step that received it. `laterBytes` of the
 * body are still to come, from `LongReplies`.
 */
export function endReply(ctx: Context, connection: Connection, frame: number, latency: number, laterBytes = 0): void {
  const out = connection.link.out;
  connection.wideXids?.widen(out, frame);
  const length = out.length - frame - 4 + laterBytes;
  out.setInt(frame, length);
  ctx.markDirty(connection);
  connection.packetsSent++;
  connection.lastReplyAt = ctx.now;
  if (latency > 0) ctx.host.probe?.sessions?.answered(connection.id, latency);
  ctx.stats.packetsSent++;
  ctx.work.spend((out.length - frame) >> bytesShift);
  ctx.stats.replySize(length);
  // The header is free, so that pings and refusals cost nothing.
  const { budgets } = ctx.throttle;
  if (budgets.countBytes) budgets.charge(connection, 0, length - records.replyHeaderBytes, ctx.now);
}

/** A reply that is only a header. */
export function replyHeader(ctx: Context, connection: Connection, xid: number, zxid: number, err: number): void {
  endReply(ctx, connection, beginReply(connection, xid, zxid, err), 0);
}

export function sendEvent(ctx: Context, connection: Connection, type: number, path: string, zxid: Zxid): void {
  const out = connection.link.out;
  const frame = out.length;
  out.int(0);
  out.int(xids.watchEvent);
  out.longNumber(zxid);
  out.int(0);
  out.int(type);
  out.int(syncConnected);
  out.text(path);
  connection.wideXids?.widen(out, frame);
  out.endFrame(frame);
  ctx.markDirty(connection);
  connection.packetsSent++;
  ctx.stats.packetsSent++;
  ctx.stats.eventBytes += out.length - frame;
  ctx.host.probe?.notified?.(connection, path);
}

/** Writes the ConnectResponse. A rejection has session id 0, and closes the connection. */
export function replyToHandshake(ctx: Context, connection: Connection, accepted: boolean): void {
  const { session } = connection;
  const out = connection.link.out;
  const isValid = accepted && session !== undefined;
  ctx.audit?.handshakeDone(connection, isValid);
  const frame = out.beginFrame();
  out.int(connection.wideXids === undefined ? 0 : keeper.xid64Version);
  out.int(isValid ? session.timeoutMs : 0);
  out.long(isValid ? session.id : 0n);
  out.buffer(isValid ? ctx.passwords.of(session.id) : new Uint8Array(limits.passwordBytes));
  if (connection.knowsReadOnly) out.bool(ctx.isReadOnly);
  if (connection.sendsContext) out.int(traceContext.mark);
  out.endFrame(frame);
  ctx.markDirty(connection);
  if (isValid) ctx.host.probe?.sessions?.attached(connection.id, ctx.now);
  else ctx.disconnect(connection);
}

/** Answers a handshake with "session expired", and reports the real reason. */
export function refuseSession(ctx: Context, connection: Connection, reason: ClientRefusal, id: SessionId): void {
  ctx.host.probe?.refused?.(connection.address, reason, { session: formatSessionId(id) });
  replyToHandshake(ctx, connection, false);
}

/** Rejects a client: reports `reason`, and closes the connection after sending its buffered replies. */
export function refuseClient(
  ctx: Context,
  connection: Connection,
  reason: ClientRefusal,
  facts?: ClientRefusalFacts,
): void {
  if (connection.state !== 'gone') ctx.host.probe?.refused?.(connection.address, reason, facts);
  ctx.disconnect(connection);
}
