// A session of the client protocol on behalf of HTTP callers with the same identities. It connects when it is needed,
// takes its session up again after a change of leader, and ends when nobody has used it for a while.

import { setTimeout as sleep } from 'node:timers/promises';
import { ProblemError } from '@corral/api';
import type { ClientOrigin } from '@corral/core';
import { errorName, limits, opcodes, ops, records, writeExpectedCzxid, xids } from '@corral/protocol';
import type { JuteReader, JuteWriter, OpName, OpRequest, OpResponse, OpRow } from '@corral/protocol';
import type { ServerFacts } from '../../../status/server-status.ts';
import { pauseIfLarge } from '../common/large-buffers.ts';
import { ChangeLog } from './change-log.ts';
import { LocalConnection } from './local-connection.ts';
import type { ConnectionParts } from './local-connection.ts';

export const sessionLimits = {
  timeoutMs: 30_000,
  /** Without a request, the session is closed after so long. */
  idleMs: 30_000,
  /** A request waits so long for a leader. */
  leaderWaitMs: 3000,
  /** A request waits so long for its reply. */
  replyWaitMs: 30_000,
  inFlightMax: 256,
} as const;

const retryMs = 50;
const tendMs = 5000;
/** Enough for the fields of a usual request besides its path and data. */
const otherFieldsBytes = 200;
const noSession = { sessionId: 0n, passwd: new Uint8Array(limits.passwordBytes) as Uint8Array | null };

export interface SessionParts extends ConnectionParts {
  readonly facts: Pick<ServerFacts, 'serving'>;
}

interface About {
  /** For the problem. */
  readonly path?: string | undefined;
  /** The work for its parts, in bytes that would take as long. */
  readonly weight?: number;
}

export interface Reply<T> {
  readonly response: T;
  readonly zxid: number;
}

/** The problem for an error code of the client protocol. */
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
  /** The latest one; while `#connecting` is set, its handshake is not over. */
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
    this.#timer = this.#tendEvery(tendMs);
  }

  /** Stands for the open connection, with which watches come and go; undefined when there is none. */
  get connection(): object | undefined {
    return this.#connecting === undefined && this.#connection?.isOpen === true ? this.#connection : undefined;
  }

  /** Whether nothing would notice if it were closed. */
  get isIdle(): boolean {
    return this.#connecting === undefined && (this.#connection?.inFlight ?? 0) === 0 && !this.changes.isHeld;
  }

  /** One operation. Rejects with a ProblemError, which has the code of the reply if there was one. `czxid`: that which the node must have. */
  async call<N extends OpName>(name: N, request: OpRequest<N>, czxid?: number): Promise<Reply<OpResponse<N>>> {
    const row = ops[name] as OpRow<unknown, OpResponse<N>>;
    const { path, data } = request as { path?: string; data?: Uint8Array | null };
    const write = (to: JuteWriter): void => {
      // Otherwise the field behind the data would double the buffer, and copy it.
      to.reserve((data?.length ?? 0) + (path?.length ?? 0) + otherFieldsBytes);
      row.request.write(to, request);
      if (czxid !== undefined) writeExpectedCzxid(to, czxid);
    };
    await pauseIfLarge(data?.length ?? 0);
    const send = (): Promise<Reply<JuteReader>> => this.send(row.code, write, { path });
    const { response, zxid } = await send().catch((error: unknown) => {
      // Only a write must not be repeated.
      if (row.access === 'write' || (error as ProblemError).problem?.code !== 'ConnectionLoss') throw error;
      return send();
    });
    return { response: row.response.read(response), zxid };
  }

  /** The same for an operation whose records the caller writes and reads, sent once. */
  async send(
    opcode: number,
    write: (to: JuteWriter) => void,
    { path, weight = 0 }: About = {},
  ): Promise<Reply<JuteReader>> {
    this.#usedAt = performance.now();
    if (this.#isClosed) throw new ProblemError('Unavailable', 'the session was closed; try again');
    if (this.connection === undefined)
      this.#connecting ??= this.#connect().finally(() => (this.#connecting = undefined));
    const connection = (await this.#connecting) ?? this.#connection!;
    if (connection.inFlight >= sessionLimits.inFlightMax)
      throw new ProblemError('TooManyRequests', `${sessionLimits.inFlightMax} requests of this caller are in flight`);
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
    const xid = type === opcodes.ping ? xids.ping : (this.#xid = (this.#xid % 0x7fffffff) + 1);
    return connection.exchange((to) => {
      records.requestHeader.write(to, { xid, type });
      write?.(to);
    }, weight);
  }

  async #connect(): Promise<LocalConnection> {
    const deadline = performance.now() + sessionLimits.leaderWaitMs;
    for (;;) {
      const { serving, reason } = this.#parts.facts.serving();
      // The old session may have expired, and a server without a leader cannot tell. It owns nothing, so a new one will do.
      const earlier = serving && this.#known !== noSession ? await this.#greet(this.#known) : undefined;
      const connection = earlier ?? (serving ? await this.#greet(noSession) : undefined);
      if (connection !== undefined) return connection;
      if (this.#isClosed || performance.now() > deadline)
        throw new ProblemError('Unavailable', reason || 'the server takes no new session now; try again');
      await sleep(retryMs);
    }
  }

  /** Undefined when the server refuses. */
  async #greet(session: typeof noSession): Promise<LocalConnection | undefined> {
    if (this.#isClosed) return undefined;
    const connection = new LocalConnection(this.#parts, this.#origin, this.changes.record);
    this.#connection = connection;
    const request = { protocolVersion: 0, lastZxidSeen: 0n, timeOut: sessionLimits.timeoutMs, ...session };
    const greeting = connection.exchange((to) => {
      records.connectRequest.write(to, request);
      to.bool(true); // a server in read-only mode will do
    });
    const frame = await greeting.catch(() => undefined);
    if (frame === undefined || !connection.isOpen) return void connection.cut();
    const { timeOut, sessionId, passwd } = records.connectResponse.read(frame);
    this.#known = { sessionId, passwd };
    clearInterval(this.#timer);
    this.#timer = this.#tendEvery(Math.min(tendMs, timeOut / 3));
    return connection;
  }

  #tendEvery(ms: number): NodeJS.Timeout {
    return setInterval(() => this.#tend(), ms).unref();
  }

  #tend(): void {
    const connection = this.#connection;
    if (this.isIdle && performance.now() - this.#usedAt > sessionLimits.idleMs) this.close();
    else if (connection !== undefined && connection.waitedMs > sessionLimits.replyWaitMs) connection.cut();
    else if (this.connection !== undefined) this.#request(connection!, opcodes.ping).catch(() => undefined);
  }

  /** Requests in flight are still answered. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    clearInterval(this.#timer);
    this.#ended();
    if (this.connection === undefined) this.#connection?.cut();
    else this.#request(this.#connection!, opcodes.closeSession).catch(() => undefined);
  }
}
