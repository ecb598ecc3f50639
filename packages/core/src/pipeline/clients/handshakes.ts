// The first frame of a connection, which opens a session or resumes one. It is checked here, and answered here for a
// local session. A global one is the business of the role.

import { formatZxid, keeper, traceContext } from '@corral/protocol';
import type { JuteReader, SessionId } from '@corral/protocol';
import type { Limit } from '../../contract/effects.ts';
import { newSessionId } from '../../sessions/session-id.ts';
import type { Connection } from '../connection/connection.ts';
import type { Context } from '../context/context.ts';
import { replyToHandshake, refuseClient, refuseSession } from '../context/reply.ts';
import { readConnectRequest } from '../keeper-format/handshake.ts';
import { WideXids } from '../keeper-format/wide-xids.ts';
import type { PipelineRole } from '../roles/role.ts';
import type { Sessions } from '../sessions/sessions.ts';

/**
 * A client is refused if it has seen a later zxid than this server. The start of a known epoch (counter 0) is not
 * later: Apache reports it to clients until the first commit of that epoch.
 */
const isAhead = ({ tree, epoch }: Context, seen: bigint): boolean =>
  seen > BigInt(tree.lastZxid) && !(BigInt.asUintN(32, seen) === 0n && seen >> 32n <= epoch);

export class Handshakes {
  readonly #ctx: Context;
  readonly #sessions: Sessions;

  constructor(ctx: Context, sessions: Sessions) {
    this.#ctx = ctx;
    this.#sessions = sessions;
  }

  /** Handles a ConnectRequest, the first frame of a connection. Throws ProtocolError when it cannot be decoded. */
  receive(role: PipelineRole, connection: Connection, body: JuteReader): void {
    const ctx = this.#ctx;
    const request = readConnectRequest(body, ctx.options.keeperExtensions === true);
    if (typeof request === 'string') return this.#refuseVariant(connection, request);
    if (request.protocolVersion === keeper.xid64Version) connection.wideXids = new WideXids();
    connection.knowsReadOnly = body.remaining > 0;
    const mayBeReadOnly = connection.knowsReadOnly && body.bool();
    connection.sendsContext =
      ctx.host.probe?.traceContext !== undefined && body.remaining >= 4 && body.int() === traceContext.mark;
    connection.state = 'open';
    ctx.stats.connectionRequests++;
    if (ctx.isReadOnly && !mayBeReadOnly) return refuseClient(ctx, connection, 'readOnly');
    // A client must never read older state than it has seen. It will retry on a server that is up to date.
    if (isAhead(ctx, request.lastZxidSeen)) return this.#refuseAhead(connection, request.lastZxidSeen);
    const scope = ctx.options.localSessionsEnabled === true ? 'local' : 'global';
    if (!ctx.throttle.admitsHandshake(request.sessionId === 0n ? scope : 'renewal', ctx.now))
      return this.#throttle(connection, 'handshakes');
    const { minSessionTimeoutMs, maxSessionTimeoutMs } = ctx.options;
    const timeoutMs = Math.min(Math.max(request.timeOut, minSessionTimeoutMs), maxSessionTimeoutMs);
    if (request.sessionId === 0n) this.#open(role, connection, timeoutMs);
    else this.#resume(role, connection, request.sessionId as SessionId, request.passwd, timeoutMs);
  }

  /** Refuses an unsupported ClickHouse handshake: replies with protocol version 0, which ClickHouse reports. */
  #refuseVariant(connection: Connection, setting: string): void {
    this.#ctx.host.probe?.refused?.(connection.address, 'keeperHandshake', { setting });
    replyToHandshake(this.#ctx, connection, false);
  }

  #refuseAhead(connection: Connection, seen: bigint): void {
    const facts = { clientZxid: `0x${seen.toString(16)}`, serverZxid: formatZxid(this.#ctx.tree.lastZxid) };
    refuseClient(this.#ctx, connection, 'laterZxid', facts);
  }

  /** Closes the connection without a reply, so that the client keeps its session and retries. */
  #throttle(connection: Connection, limit: Limit): void {
    this.#ctx.throttled(connection, limit);
    this.#ctx.disconnect(connection);
  }

  #open(role: PipelineRole, connection: Connection, timeoutMs: number): void {
    const ctx = this.#ctx;
    if (!role.opensSessions) return refuseClient(ctx, connection, 'behind');
    const id = newSessionId(ctx);
    if (!ctx.isReadOnly && ctx.options.localSessionsEnabled !== true) return role.open(connection, id, timeoutMs);
    this.#sessions.openLocal(connection, id, timeoutMs);
    replyToHandshake(ctx, connection, true);
  }

  #resume(
    role: PipelineRole,
    connection: Connection,
    id: SessionId,
    password: Uint8Array | null,
    timeoutMs: number,
  ): void {
    const ctx = this.#ctx;
    ctx.stats.revalidations++;
    const local = ctx.locals.get(id);
    // Only a leader can validate a global session.
    if (ctx.isReadOnly && local === undefined) return refuseClient(ctx, connection, 'readOnlySession');
    if (!ctx.throttle.admitsAttempt('session', connection.address, ctx.now))
      return this.#throttle(connection, 'failures');
    // Check the password before touching the session's connection, or any client could disconnect the owner.
    const isOwner = password !== null && ctx.passwords.opens(id, password);
    ctx.audit?.resuming(connection, id, isOwner);
    if (!isOwner) {
      ctx.throttle.attemptFailed('session', connection.address, ctx.now);
      return refuseSession(ctx, connection, 'sessionPassword', id);
    }
    ctx.host.probe?.sessions?.resuming(id, ctx.now);
    if (local === undefined) return role.resume(connection, id, timeoutMs);
    this.#sessions.takeOver(connection, local);
    this.#sessions.renew(local, timeoutMs);
    connection.barrier = 'needed';
    replyToHandshake(ctx, connection, true);
  }
}
