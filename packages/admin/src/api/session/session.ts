// A ZooKeeper session shared by HTTP callers with the same identities. It connects lazily, resumes after a leader
// change, and closes when idle.
//
// As an ordinary client, the API needs no permissions, ordering or auditing of its own.

import { setTimeout as sleep } from 'node:timers/promises';
import { ProblemError } from '@corral/api';
import type { ClientOrigin } from '@corral/core';
import type { ServerStatus } from '@corral/member';
import { errorName, limits, opcodes, ops, records, traceContext, writeExpectedCzxid, xids } from '@corral/protocol';
import type { JuteReader, JuteWriter, OpName, OpRequest, OpResponse, OpRow } from '@corral/protocol';
import { pauseIfLarge } from '../common/large-buffers.ts';
import { ChangeLog } from './change-log.ts';
import { LocalConnection } from './local-connection.ts';
import type { ConnectionParts } from './local-connection.ts';

/** Xids start again at 1 before they reach those that ask for a trace. */
export const nextXid = (xid: number): number => (xid % (traceContext.firstXid - 1)) + 1;

export const sessionLimits = {
  timeoutMs: 30_000,
  idleMs: 30_000,
  leaderWaitMs: 3000,
  replyWaitMs: 30_000,
  inFlightMax: 256,
} as const;

const retryMs = 50;
const heartbeatMs = 5000;
/** Bytes allowed for a typical request's fields other than its path and data. */
const otherFieldsBytes = 200;
const noSession = { sessionId: 0n, passwd: new Uint8Array(limits.passwordBytes) as Uint8Array | null };

export interface SessionParts extends ConnectionParts {
  readonly facts: Pick<ServerStatus, 'serving'>;
}

interface SendOptions {
  /** The znode path to report if the request fails. */
  readonly path?: string | undefined;
  /** The request's processing cost beyond its length, expressed as a number of bytes of equal cost. */
  readonly weight?: number;
}

export interface Reply<T> {
  readonly response: T;
  readonly zxid: number;
}

/** Converts a ZooKeeper error code to an HTTP API error. */
export const problemOfCode = (code: number, path?: string, index?: number): ProblemError =>
  new ProblemError(errorName(code) ?? 'SystemError', undefined, {
    ...(path !== undefined && { path }),
    ...(index !== undefined && { index }),
  });

export class Session {
  /** The changes that the watches of this session have reported. */
  readonly changes = new ChangeLog();
  readonly #parts: SessionParts;
  readonly #origin: ClientOrigin;
  readonly #ended: () => void;
  #known = noSession;
  /** The latest connection. Its handshake is incomplete while `#connecting` is set. */
  #connection: LocalConnection | undefined;
  #connecting: Promise<LocalConnection> | undefined;
  #timer: NodeJS.Timeout;
  #xid = 0;
  #usedAt = performance.now();
  #isClosed = false;

  constructor(parts: SessionParts, origin: ClientOrigin, ended: () => void) {
    this.#parts = parts;
    this.#origin = origin;
    this.#ended = ended;
    this.#timer = this.#startHeartbeat(heartbeatMs);
  }

  /** An opaque object that identifies the open connection, and so its watches; undefined while disconnected. */
  get connection(): object | undefined {
    return this.#connecting === undefined && this.#connection?.isOpen === true ? this.#connection : undefined;
  }

  /** True if there is no request in flight and no event stream. */
  get isIdle(): boolean {
    return this.#connecting === undefined && (this.#connection?.inFlight ?? 0) === 0 && !this.changes.isHeld;
  }

  /** Sends one operation. `czxid` makes it conditional on the node's czxid. Rejects with ProblemError. */
  async call<N extends OpName>(name: N, request: OpRequest<N>, czxid?: number): Promise<Reply<OpResponse<N>>> {
    const row = ops[name] as OpRow<unknown, OpResponse<N>>;
    const { path, data } = request as { path?: string; data?: Uint8Array | null };
    const write = (to: JuteWriter): void => {
      // Reserve space for the whole request, or writing the field after the znode data would double and copy the
      // buffer.
      to.reserve((data?.length ?? 0) + (path?.length ?? 0) + otherFieldsBytes);
      row.request.write(to, request);
      if (czxid !== undefined) writeExpectedCzxid(to, czxid);
    };
    await pauseIfLarge(data?.length ?? 0);
    const send = (): Promise<Reply<JuteReader>> => this.send(row.code, write, { path });
    const { response, zxid } = await send().catch((error: unknown) => {
      // Retry only a read after ConnectionLoss: a write may already have been committed.
      if (row.access === 'write' || (error as ProblemError).problem?.code !== 'ConnectionLoss') throw error;
      return send();
    });
    return { response: row.response.read(response), zxid };
  }

  /** Like `call`, but the caller encodes and decodes the records, and there is no retry. */
  async send(
    opcode: number,
    write: (to: JuteWriter) => void,
    { path, weight = 0 }: SendOptions = {},
  ): Promise<Reply<JuteReader>> {
    this.#usedAt = performance.now();
    if (this.#isClosed) throw new ProblemError('Unavailable', 'the HTTP API session was closed; try again');
    if (this.connection === undefined)
      this.#connecting ??= this.#connect().finally(() => (this.#connecting = undefined));
    const connection = (await this.#connecting) ?? this.#connection!;
    if (connection.inFlight >= sessionLimits.inFlightMax)
      throw new ProblemError(
        'TooManyRequests',
        `${sessionLimits.inFlightMax} requests of this caller are in flight, which is the limit`,
      );
    const response = await this.#request(connection, opcode, write, weight);
    const { zxid, err } = records.replyHeader.read(response);
    if (err !== 0) throw problemOfCode(err, path);
    await pauseIfLarge(response.remaining + weight);
    return { response, zxid: Number(zxid) };
  }

  #request(
    connection: LocalConnection,
    type: number,
    write?: (to: JuteWriter) => void,
    weight = 0,
  ): Promise<JuteReader> {
    const xid = type === opcodes.ping ? xids.ping : (this.#xid = nextXid(this.#xid));
    return connection.exchange((to) => {
      records.requestHeader.write(to, { xid, type });
      write?.(to);
    }, weight);
  }

  async #connect(): Promise<LocalConnection> {
    const deadline = performance.now() + sessionLimits.leaderWaitMs;
    for (;;) {
      const { serving, reason } = this.#parts.facts.serving();
      // Resume the previous session, or else open a new one. Nothing is lost: API sessions own no ephemerals.
      const earlier = serving && this.#known !== noSession ? await this.#handshake(this.#known) : undefined;
      const connection = earlier ?? (serving ? await this.#handshake(noSession) : undefined);
      if (connection !== undefined) return connection;
      if (this.#isClosed || performance.now() > deadline)
        throw new ProblemError('Unavailable', reason || 'the server is not accepting new sessions; try again');
      await sleep(retryMs);
    }
  }

  /** Opens a connection that creates or resumes `session`. Undefined if the server refuses it. */
  async #handshake(session: typeof noSession): Promise<LocalConnection | undefined> {
    if (this.#isClosed) return undefined;
    const connection = new LocalConnection(this.#parts, this.#origin, this.changes.record);
    this.#connection = connection;
    const request = { protocolVersion: 0, lastZxidSeen: 0n, timeOut: sessionLimits.timeoutMs, ...session };
    const connecting = connection.exchange((to) => {
      records.connectRequest.write(to, request);
      to.bool(true); // readOnly: accept a server in read-only mode
    });
    const frame = await connecting.catch(() => undefined);
    if (frame === undefined || !connection.isOpen) return void connection.cut();
    const { timeOut, sessionId, passwd } = records.connectResponse.read(frame);
    this.#known = { sessionId, passwd };
    clearInterval(this.#timer);
    this.#timer = this.#startHeartbeat(Math.min(heartbeatMs, timeOut / 3));
    return connection;
  }

  #startHeartbeat(ms: number): NodeJS.Timeout {
    return setInterval(() => this.#heartbeat(), ms).unref();
  }

  #heartbeat(): void {
    const connection = this.#connection;
    if (this.isIdle && performance.now() - this.#usedAt > sessionLimits.idleMs) this.close();
    else if (connection !== undefined && connection.waitedMs > sessionLimits.replyWaitMs) connection.cut();
    else if (this.connection !== undefined) this.#request(connection!, opcodes.ping).catch(() => undefined);
  }

  /** Closes the session. Requests in flight are still answered. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    clearInterval(this.#timer);
    this.#ended();
    if (this.connection === undefined) this.#connection?.cut();
    else this.#request(this.#connection!, opcodes.closeSession).catch(() => undefined);
  }
}
