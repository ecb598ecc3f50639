// Read operations, served directly from the tree. The path is looked up from the request's bytes, so an ordinary read
// allocates no string and no object.

import { asksForDetails, decodeText, errorCodes, perms, records, writeDetails } from '@corral/protocol';
import type { JuteReader } from '@corral/protocol';
import { watchKinds } from '../../watches/watch-table.ts';
import type { Identity } from '../../acl/schemes.ts';
import type { Connection } from '../connection/connection.ts';
import { descendants } from '../../tree/read-view.ts';
import type { Context } from '../context/context.ts';
import { beginReply, endReply, replyHeader } from '../context/reply.ts';
import { costs } from '../connection/work-budget.ts';
import { hasOutgrown } from './queued-reads.ts';
import { addedBytesOf, reachedWatchLimit, watchUsage } from './watch-limits.ts';

/** The read that is being served. */
export interface Request {
  readonly ctx: Context;
  connection: Connection;
  xid: number;
  opcode: number;
  /** The request's bytes, with the reader positioned after the request header. */
  readonly body: JuteReader;
  identities: readonly Identity[];
  /** Time spent in the queue, in ms. */
  latency: number;
  /** Error code of the reply. */
  code: number;
  /** Above 0 if the read was queued on the premise that its reply is no longer (queued-reads.ts). */
  reservedBytes: number;
}

export type ReadHandler = (request: Request) => void;

/** Creates the request object that all reads reuse. Its other fields are set before each use. */
export function blankRequest(ctx: Context, body: JuteReader): Request {
  const unset = undefined as unknown as Connection;
  return {
    ctx,
    body,
    connection: unset,
    xid: 0,
    opcode: 0,
    identities: [],
    latency: 0,
    code: 0,
    reservedBytes: 0,
  };
}

/** Runs a read that was queued for `waited` ms, and reports it to the probe. */
export function answer(request: Request, run: ReadHandler, waited: number): void {
  const { host, work } = request.ctx;
  const { at } = request.body;
  const { spent } = work;
  request.latency = Math.round(waited);
  request.code = 0;
  host.probe?.reading?.(request.xid);
  run(request);
  host.probe?.read?.(request, waited, at, work.spent - spent);
}

/** Skips a path field and returns its byte range. */
export function pathField(body: JuteReader): { start: number; end: number; isNull: boolean } {
  const length = body.skipField();
  return { start: body.at - Math.max(0, length), end: body.at, isNull: length < 0 };
}

export function fail(request: Request, code: number): void {
  const { ctx, connection } = request;
  request.code = code;
  endReply(ctx, connection, beginReply(connection, request.xid, ctx.tree.lastZxid, code), request.latency);
}

export function begin(request: Request): number {
  return beginReply(request.connection, request.xid, request.ctx.tree.lastZxid, 0);
}

export function done(request: Request, frame: number): void {
  endReply(request.ctx, request.connection, frame, request.latency);
}

export function mayRead(request: Request, node: number, mask: number): boolean {
  const { ctx } = request;
  if (ctx.tree.isOpen(node)) return true;
  const acl = ctx.tree.acl(node);
  ctx.work.spend(Math.min(acl.length, request.identities.length) * costs.identity);
  return ctx.permissions.allows(acl, mask, request.identities);
}

export function isForbidden({ ctx, body, identities }: Request, start: number, end: number, mask: number): boolean {
  return ctx.access.guardsReads && !ctx.access.mayRead(identities, decodeText(body.bytes, start, end), mask);
}

/** Looks up the requested node. If it is missing or forbidden, replies with the error and returns -1. */
export function readable(request: Request, start: number, end: number, isNull: boolean, mask: number): number {
  if (isNull) return (fail(request, errorCodes.MarshallingError), -1);
  if (isForbidden(request, start, end, mask)) return (fail(request, errorCodes.NoAuth), -1);
  const node = request.ctx.tree.findBytes(request.body.bytes, start, end);
  if (node < 0) return (fail(request, errorCodes.NoNode), -1);
  if (!mayRead(request, node, mask)) return (fail(request, errorCodes.NoAuth), -1);
  return node;
}

/** Reads the watch flag behind a path field. Returns that path if the flag is set. */
export function watchedPath(body: JuteReader, start: number, end: number): string | undefined {
  return body.bool() ? decodeText(body.bytes, start, end) : undefined;
}

export function watch(request: Request, path: string, kind: number): void {
  request.ctx.work.spend(costs.watch);
  request.ctx.watches.add(path, request.connection.id, kind);
}

/** Replies with an error and returns false if there is no room for new watches that take `bytes`. */
export function mayWatch(request: Request, bytes: number): boolean {
  const { ctx, connection } = request;
  const setting = reachedWatchLimit(ctx, connection, bytes, 'new');
  if (setting === undefined) return true;
  ctx.host.note({ kind: 'watchRefused', address: connection.address, ...watchUsage(ctx, connection, setting) });
  // Many clients hang or crash on a code that they do not know, such as ThrottledOp.
  fail(request, errorCodes.BadArguments);
  return false;
}

export function mayWatchPath(request: Request, path: string): boolean {
  return mayWatch(request, addedBytesOf(request.ctx, request.connection, path));
}

export function exists(request: Request): void {
  const { body, ctx } = request;
  const { start, end, isNull } = pathField(body);
  const watched = watchedPath(body, start, end);
  if (watched !== undefined && !mayWatchPath(request, watched)) return;
  if (!isNull && body.bytes.subarray(start, end).includes(0)) return fail(request, errorCodes.BadArguments);
  if (
    watched !== undefined &&
    !isNull &&
    ctx.tree.findBytes(body.bytes, start, end) < 0 &&
    !isForbidden(request, start, end, perms.read)
  )
    watch(request, watched, watchKinds.data);
  const node = readable(request, start, end, isNull, perms.read);
  if (node < 0) return;
  if (watched !== undefined) watch(request, watched, watchKinds.data);
  const frame = begin(request);
  ctx.tree.writeStat(node, request.connection.link.out);
  done(request, frame);
}

export function getData(request: Request): void {
  const { body, ctx } = request;
  const { start, end, isNull } = pathField(body);
  const watched = watchedPath(body, start, end);
  if (watched !== undefined && !mayWatchPath(request, watched)) return;
  const node = readable(request, start, end, isNull, perms.read);
  if (node < 0) return;
  if (watched !== undefined) watch(request, watched, watchKinds.data);
  if (request.reservedBytes > 0 && hasOutgrown(request, request.body.end - start, node))
    return shareData(request, node);
  const frame = begin(request);
  ctx.tree.writeData(node, request.connection.link.out);
  ctx.tree.writeStat(node, request.connection.link.out);
  done(request, frame);
}

/** Answers a getData without a copy of its own, if another reply that waits to be sent has the same value. */
function shareData(request: Request, node: number): void {
  const { ctx, connection } = request;
  const { out } = connection.link;
  const frame = begin(request);
  const length = ctx.tree.dataLength(node);
  out.int(length);
  endReply(ctx, connection, frame, request.latency, length + records.statBytes);
  ctx.longReplies.sendValue(connection, node);
  ctx.tree.writeStat(node, out);
}

export function getAcl(request: Request): void {
  const { body, ctx } = request;
  const { start, end, isNull } = pathField(body);
  const mask = perms.read | perms.admin;
  const detailed = !isNull && asksForDetails(body) ? decodeText(body.bytes, start, end) : undefined;
  if (
    detailed !== undefined &&
    ctx.tree.findBytes(body.bytes, start, end) < 0 &&
    !isForbidden(request, start, end, mask)
  )
    return describeMissing(request, detailed);
  const node = readable(request, start, end, isNull, mask);
  if (node < 0) return;
  const frame = begin(request);
  const out = request.connection.link.out;
  const list = ctx.tree.acl(node);
  ctx.work.spend(list.length * costs.aclEntry);
  out.vector(ctx.permissions.redact(list, request.identities), (w, acl) => {
    w.int(acl.perms);
    w.text(acl.id.scheme);
    w.text(acl.id.id);
  });
  ctx.tree.writeStat(node, out);
  if (detailed !== undefined) {
    const kind = ctx.tree.kind(node);
    const ttlMs = kind === 'ttl' ? ctx.tree.ttlMs(node) : 0;
    writeDetails(out, { kind, ttlMs, audience: ctx.access.audienceOf(detailed) });
  }
  done(request, frame);
}

/** The details follow an empty ACL and a Stat of zeros. */
function describeMissing(request: Request, path: string): void {
  const frame = begin(request);
  const { out } = request.connection.link;
  out.int(0);
  out.raw(new Uint8Array(records.statBytes));
  writeDetails(out, { kind: 'missing', ttlMs: 0, audience: request.ctx.access.audienceOf(path) });
  done(request, frame);
}

export function getAllChildrenNumber(request: Request): void {
  const { body, ctx } = request;
  const { start, end, isNull } = pathField(body);
  const node = readable(request, start, end, isNull, perms.read);
  if (node < 0) return;
  const frame = begin(request);
  const count = descendants(ctx.tree, node);
  if (node !== 0) ctx.work.spend(count * costs.descendant);
  // The root counts itself when it is named by the empty string, as in ZooKeeper.
  request.connection.link.out.int(count + (start === end ? 1 : 0));
  done(request, frame);
}

/** Writes the reply to a completed sync. The path is echoed without validation. */
export function sync(request: Request): void {
  const path = request.body.text();
  const frame = begin(request);
  request.connection.link.out.text(path);
  done(request, frame);
}

export function ping(request: Request): void {
  replyHeader(request.ctx, request.connection, -2, request.ctx.tree.lastZxid, 0);
}

export function whoAmI(request: Request): void {
  const { ctx, connection, identities } = request;
  const frame = begin(request);
  ctx.work.spend(identities.length * costs.aclEntry);
  connection.link.out.vector(identities, (w, { scheme, id }) => {
    w.text(scheme);
    w.text(ctx.schemes.get(scheme)?.userName(id) ?? id);
  });
  done(request, frame);
}
