// The admit stage splits received bytes into frames and dispatches each request by opcode. Reads are answered at once,
// unless an earlier write of the connection is in flight. Writes are prepared at once and answered when applied.
// Replies keep the request order.

import {
  JuteReader,
  JuteWriter,
  ProtocolError,
  clientName,
  errorCodes,
  keeper,
  records,
  traceContext,
} from '@corral/protocol';
import { invariant } from '../../base/invariant.ts';
import { isAdmitted } from './auth.ts';
import { closesTooEarly, mustStall, stallForTurn } from './back-pressure.ts';
import type { Load } from './back-pressure.ts';
import { receiveName } from './client-name.ts';
import { blocks } from '../connection/connection.ts';
import type { Connection, DeferredFrame, Waiting, WaitingSync } from '../connection/connection.ts';
import type { Context } from '../context/context.ts';
import { refusesFrame, refusesRequest, refusesSize, reportLimit } from './limits.ts';
import * as reads from './reads.ts';
import type { Request } from './reads.ts';
import { refuseClient, replyHeader } from '../context/reply.ts';
import { BufferPool } from '../connection/buffer-pool.ts';
import { bytesShift, costs } from '../connection/work-budget.ts';
import type { ClientRefusal } from '../../contract/probe.ts';
import type { WideXids } from '../keeper-format/wide-xids.ts';
import { handlerByCode } from './handlers.ts';
import type { Handler } from './handlers.ts';

/** The interface of the later pipeline stages. */
export interface Next extends Load {
  handshake(connection: Connection, body: JuteReader): void;
  /** Proposes or forwards a write, and takes care of its reply. */
  write(connection: Connection, xid: number, opcode: number, body: JuteReader): void;
  /** Starts a sync; false on a standalone server, which answers it like a read. `frame` copies the request. */
  sync(connection: Connection, xid: number, body: JuteReader, frame: () => DeferredFrame): boolean;
  /** Removes a local session once the reply to its closeSession is written. */
  localClosed(connection: Connection): void;
  readonly bytesInFlight: number;
}

export class Admission {
  readonly #ctx: Context;
  readonly #next: Next;
  readonly #body: JuteReader;
  readonly #request: Request;
  readonly #bufferPool = new BufferPool();
  readonly #handlers: ReadonlyMap<number, Handler>;
  /** The current request of a connection with 64-bit xids, in the ordinary format. */
  readonly #narrowed = new JuteWriter(16);

  constructor(ctx: Context, next: Next, handlers = handlerByCode) {
    this.#handlers = handlers;
    this.#ctx = ctx;
    this.#next = next;
    this.#body = new JuteReader(new Uint8Array(0), 0, 0, ctx.options.fieldBytesMax);
    this.#request = reads.blankRequest(ctx, this.#body);
  }

  /** Handles the complete frames in bytes[start, end) and keeps the rest. */
  receive(connection: Connection, bytes: Uint8Array, start: number, end: number): void {
    if (!connection.isOpen) return;
    if (connection.stashLength > 0) {
      connection.keep(bytes, start, end, this.#bufferPool);
      this.resume(connection);
    } else {
      const consumed = this.#frames(connection, bytes, start, end);
      if (consumed === end || !connection.isOpen) return;
      connection.keep(bytes, consumed, end, this.#bufferPool);
    }
    if (connection.isOpen) this.#ctx.memory.kept(connection);
  }

  /** Resumes a connection: runs its queued requests, then those still in its input buffer. */
  resume(connection: Connection): void {
    const [head] = connection.waiting;
    if (head !== undefined && !blocks(head)) this.release(connection);
    const { stash, stashLength } = connection;
    if (stash === undefined || connection.stalled === 'turn') return;
    connection.consume(this.#frames(connection, stash, 0, stashLength), this.#bufferPool);
    if (connection.isOpen) this.#ctx.memory.kept(connection);
  }

  /** Handles the complete frames in the range, and returns the offset of the first unhandled byte. */
  #frames(connection: Connection, bytes: Uint8Array, start: number, end: number): number {
    const { work } = this.#ctx;
    let at = start;
    while (end - at >= 4 && connection.isOpen) {
      let length = (bytes[at] << 24) | (bytes[at + 1] << 16) | (bytes[at + 2] << 8) | bytes[at + 3];
      if (connection.state === 'greeting') length += keeper.uncountedBytes(bytes, at, end);
      if (refusesFrame(this.#ctx, connection, length, this.#next)) this.#ctx.disconnect(connection);
      if (!connection.isOpen || end - at - 4 < length) break;
      const mustFollow = closesTooEarly(connection, bytes, at + 4, at + 4 + length);
      if (mustStall(this.#ctx, this.#next, connection, length, mustFollow)) break;
      at += 4 + length;
      const before = work.spent;
      this.#frame(connection, bytes, at - length, at);
      work.spend(costs.request + (length >> bytesShift));
      work.charge(connection, before);
    }
    if (connection.stalled === 'no') connection.stalledAt = undefined;
    return connection.isOpen ? at : end;
  }

  #frame(connection: Connection, bytes: Uint8Array, start: number, end: number): void {
    const ctx = this.#ctx;
    connection.packetsReceived++;
    ctx.stats.packetsReceived++;
    try {
      if (connection.state === 'greeting') this.#next.handshake(connection, this.#body.reset(bytes, start, end));
      else if (end - start < records.requestHeaderBytes) refuseClient(ctx, connection, 'malformed');
      else if (connection.wideXids === undefined) this.#dispatch(connection, bytes, start, end);
      else this.#dispatchWide(connection, connection.wideXids, this.#body.reset(bytes, start, end));
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      refuseClient(ctx, connection, 'malformed'); // a bad handshake or auth packet; others get an error reply
    }
  }

  #dispatchWide(connection: Connection, xids: WideXids, request: JuteReader): void {
    const narrowed = this.#narrowed;
    narrowed.clear();
    xids.narrow(request, narrowed);
    this.#dispatch(connection, narrowed.bytes, 0, narrowed.length);
  }

  #dispatch(connection: Connection, bytes: Uint8Array, start: number, end: number): void {
    const ctx = this.#ctx;
    const body = this.#body.reset(bytes, start, end);
    const xid = body.int();
    const opcode = body.int();
    if (refusesSize(ctx, connection, opcode, end - start))
      return connection.isOpen ? this.#fail(connection, xid, errorCodes.BadArguments) : undefined;
    const handler = this.#handlers.get(opcode);
    connection.lastOpcode = opcode;
    ctx.stats.operation(opcode);
    if (handler?.kind === 'immediate') return handler.run(ctx, connection, xid, body);
    if (connection.session !== undefined) ctx.touchSession(connection.session);
    ctx.host.probe?.sessions?.received(connection.id, opcode, ctx);
    if (xid > 0) connection.lastXid = xid;
    if (!isAdmitted(ctx, connection)) {
      ctx.audit?.record(connection, 'auth', errorCodes.SessionClosedRequireAuth);
      replyHeader(ctx, connection, xid, 0, errorCodes.SessionClosedRequireAuth);
      return refuseClient(ctx, connection, 'authRequired', { schemes: ctx.options.requiredSchemes.join() });
    }
    if (connection.sendsContext && opcode === traceContext.opcode)
      return receiveTraceContext(ctx, connection, xid, body);
    if (xid === clientName.xid && receiveName(ctx, connection, opcode, body))
      return this.#fail(connection, xid, errorCodes.NoNode);
    if (refusesRequest(ctx, connection, opcode)) return this.#fail(connection, xid, errorCodes.ThrottledOp);
    ctx.host.probe?.admitted?.(connection.session?.id, xid, opcode);
    if (handler?.kind === 'write') return this.#write(connection, xid, opcode);
    if (handler?.kind === 'sync') {
      const at = body.at;
      const frame = (): DeferredFrame => this.#deferred(connection, bytes, start, end);
      if (this.#next.sync(connection, xid, body, frame)) return;
      body.at = at;
    }
    if (connection.waiting.length > 0) this.#defer(connection, bytes, start, end);
    else this.#run(connection, handler, xid, opcode, connection.identities, 0);
  }

  #defer(connection: Connection, bytes: Uint8Array, start: number, end: number): void {
    connection.deferred++;
    connection.waiting.push(this.#deferred(connection, bytes, start, end));
  }

  #deferred({ identities }: Connection, bytes: Uint8Array, start: number, end: number): DeferredFrame {
    const { arena, now } = this.#ctx;
    const at = arena.keep(bytes, start, end);
    return { kind: 'frame', bytes: arena.latest, start: at, end: at + end - start, identities, receivedAt: now };
  }

  #write(connection: Connection, xid: number, opcode: number): void {
    this.#ctx.audit?.asked(connection, opcode, this.#body);
    try {
      this.#next.write(connection, xid, opcode, this.#body);
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      this.refuse(connection, xid, errorCodes.MarshallingError);
    }
  }

  /** Ends the request that was just admitted with an error. */
  refuse(connection: Connection, xid: number, code: number, refusal?: ClientRefusal): void {
    this.#ctx.audit?.refused(connection, code);
    this.#fail(connection, xid, code, refusal);
  }

  /** Replies with an error, after the replies to earlier requests. */
  #fail(connection: Connection, xid: number, code: number, refusal: ClientRefusal = 'unimplemented'): void {
    if (connection.waiting.length > 0) connection.waiting.push({ kind: 'error', xid, code, refusal });
    else this.#answerError(connection, xid, code, refusal);
  }

  #answerError(connection: Connection, xid: number, code: number, refusal: ClientRefusal): void {
    const isFatal = code === errorCodes.Unimplemented;
    replyHeader(this.#ctx, connection, xid, isFatal ? -1 : this.#ctx.tree.lastZxid, code);
    if (isFatal) refuseClient(this.#ctx, connection, refusal);
  }

  #run(
    connection: Connection,
    handler: Handler | undefined,
    xid: number,
    opcode: number,
    identities: Request['identities'],
    waited: number,
  ): void {
    if (handler?.kind !== 'read' && handler?.kind !== 'sync') {
      const refusal = handler?.kind === 'keeper' ? 'keeperOperation' : 'unimplemented';
      return this.#answerError(connection, xid, errorCodes.Unimplemented, refusal);
    }
    const request = this.#request;
    request.connection = connection;
    request.xid = xid;
    request.opcode = opcode;
    request.identities = identities;
    const out = connection.link.out;
    const before = out.length;
    try {
      reads.answer(request, handler.run, waited);
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      this.#ctx.work.spend((out.length - before) >> bytesShift);
      out.length = before;
      if (error instanceof reads.ReplyTooLong) reportLimit(this.#ctx, 'reply', connection, error.message);
      reads.fail(request, errorCodes.MarshallingError);
    }
  }

  enqueueSync(connection: Connection, frame: DeferredFrame): WaitingSync {
    const sync: WaitingSync = { kind: 'sync', frame, isDone: false };
    connection.deferred++;
    connection.waiting.push(sync);
    return sync;
  }

  /** Marks a sync as confirmed by the leader, and answers it if it heads the queue. */
  arrived(connection: Connection, sync: WaitingSync): void {
    sync.isDone = true;
    if (connection.waiting[0] === sync) this.release(connection);
  }

  /**
   * Completes the syncs queued before a committed write. The write was proposed after them, so a quorum has confirmed
   * the leader since, and all earlier transactions are applied here.
   */
  completeSyncsBefore(connection: Connection, until: Waiting): void {
    for (
      let head = connection.waiting[0];
      head !== until && connection.state !== 'gone';
      head = connection.waiting[0]
    ) {
      const isPassable = head !== undefined && (head.kind === 'sync' || !blocks(head));
      invariant(isPassable, 'the writes of a session are applied in the order in which it sent them');
      if (head.kind === 'sync') head.isDone = true;
      this.release(connection, 'all');
    }
  }

  /** Closes a local session after its requests in flight. */
  endSession(connection: Connection, xid: number): void {
    if (connection.waiting.length > 0) connection.waiting.push({ kind: 'localClose', xid });
    else this.#closeLocal(connection, xid);
  }

  #closeLocal(connection: Connection, xid: number): void {
    replyHeader(this.#ctx, connection, xid, this.#ctx.tree.lastZxid, 0);
    this.#next.localClosed(connection);
  }

  /**
   * Runs queued requests up to the next blocking one. With `withinBudget`, it also stops when the connection has used its
   * work budget for this turn, except in a handover, which would close a connection that has requests left.
   */
  release(connection: Connection, how: 'withinBudget' | 'all' = 'withinBudget'): void {
    const { waiting, deferred } = connection;
    const { work } = this.#ctx;
    for (let next: Waiting | undefined = waiting[0]; next !== undefined && !blocks(next); next = waiting[0]) {
      if (how === 'withinBudget' && !this.#next.isHeld && work.mustWait(connection)) {
        stallForTurn(this.#ctx, connection);
        break;
      }
      waiting.shift();
      if (connection.state === 'gone') continue;
      if (next.kind === 'error') this.#answerError(connection, next.xid, next.code, next.refusal);
      else if (next.kind === 'localClose') this.#closeLocal(connection, next.xid);
      else if (next.kind === 'sync' || next.kind === 'frame') {
        connection.deferred--;
        invariant(connection.deferred >= 0, 'a deferred request runs once');
        const before = work.spent;
        work.spend(costs.request);
        this.#runDeferred(connection, next.kind === 'sync' ? next.frame : next);
        work.charge(connection, before);
      }
    }
    const answered = deferred - connection.deferred;
    if (answered > 0) this.#ctx.host.probe?.released?.(answered);
  }

  #runDeferred(connection: Connection, { bytes, start, end, identities, receivedAt }: DeferredFrame): void {
    const body = this.#body.reset(bytes, start, end);
    const xid = body.int();
    const opcode = body.int();
    this.#run(connection, this.#handlers.get(opcode), xid, opcode, identities, Math.max(0, this.#ctx.now - receivedAt));
  }
}

/** A trace context frame is not a request: it gets no reply and is not queued. */
function receiveTraceContext(ctx: Context, connection: Connection, xid: number, body: JuteReader): void {
  ctx.host.probe?.traceContext?.(connection, xid, body.text() ?? '');
}
