// Auth and SASL packets. They are handled on arrival and bypass the request queue.

import { errorCodes, limits, records } from '@corral/protocol';
import type { DeferredSaslStep, JuteReader, SaslAcceptor } from '@corral/protocol';
import { superIdentity } from '../../acl/schemes.ts';
import type { Identity } from '../../acl/schemes.ts';
import type { Connection } from '../connection/connection.ts';
import type { Context } from '../context/context.ts';
import { beginReply, endReply, refuseClient, replyHeader } from '../context/reply.ts';
import { costs } from '../connection/work-budget.ts';

/**
 * Adds the identities that a credential proves. An invalid credential gets AuthFailed and closes the connection. Throws
 * ProtocolError for a malformed packet.
 */
export function authenticate(ctx: Context, connection: Connection, xid: number, body: JuteReader): void {
  const { scheme, auth } = records.authPacket.read(body);
  const rules = scheme === null ? undefined : ctx.schemes.get(scheme);
  const proven = rules?.authenticate(auth, connection);
  const { proven: known } = connection;
  ctx.work.spend(costs.credential);
  const added = proven?.filter((identity) => !known.has(keyOf(identity)));
  if (added === undefined || !isWithinLimits(connection, added)) {
    ctx.stats.authFailures++;
    // Log the identity limit once per connection, so that retries cannot flood the log.
    if (added === undefined || connection.identitiesRefused++ === 0) {
      // Never log an unknown scheme: if the client swapped the arguments, it is the credential.
      const shown = rules === undefined ? 'unknown' : scheme!;
      const reason = added && identityExcess(connection, added);
      ctx.host.note({ kind: 'authFailed', scheme: shown, address: connection.address, ...(reason && { reason }) });
      ctx.audit?.record(connection, 'auth', errorCodes.AuthFailed);
    }
    replyHeader(ctx, connection, xid, 0, errorCodes.AuthFailed);
    // At the identity limit, the connection stays open with the identities that it has.
    return added === undefined ? ctx.disconnect(connection) : undefined;
  }
  addIdentities(ctx, connection, added);
  replyHeader(ctx, connection, xid, 0, 0);
}

function addIdentities(ctx: Context, connection: Connection, added: readonly Identity[]): void {
  if (added.length === 0) return;
  for (const identity of added) connection.proven.add(keyOf(identity));
  connection.identityBytes += bytesOf(added);
  connection.identities = [...connection.identities, ...added];
  ctx.audit?.record(connection, 'auth', 0, { identities: added });
}

const keyOf = ({ scheme, id }: Identity): string => `${scheme}:${id}`;
const bytesOf = (identities: readonly Identity[]): number =>
  identities.reduce((sum, { scheme, id }) => sum + scheme.length + 3 * id.length, 0);

/** Identities are bounded because every forwarded request carries them, and must fit the leader's packet limit. */
const isWithinLimits = ({ identities, identityBytes }: Connection, added: readonly Identity[]): boolean =>
  identities.length + added.length <= limits.identitiesMax && identityBytes + bytesOf(added) <= limits.identityBytesMax;

const identityExcess = ({ identities, identityBytes }: Connection, added: readonly Identity[]): string =>
  `the connection would have ${identities.length + added.length} identities of ${identityBytes + bytesOf(added)} bytes, ` +
  `and the limits are ${limits.identitiesMax} and ${limits.identityBytesMax}`;

/** One step of the connection's only SASL exchange. Throws ProtocolError for an undecodable packet. */
export function saslStep(ctx: Context, connection: Connection, xid: number, body: JuteReader): void {
  const { token } = records.saslToken.read(body);
  const { sasl } = ctx.options;
  if (token === null) return refuseClient(ctx, connection, 'malformed');
  // A null token tells the client to continue without SASL.
  if (sasl?.accept === undefined) return replyToken(ctx, connection, xid, 0, null);
  if (!ctx.throttle.admitsAttempt('sasl', connection.address, ctx.now)) {
    ctx.throttled(connection, 'failures');
    return ctx.disconnect(connection); // AuthFailed would be final; after a disconnect, a legitimate client retries
  }
  ctx.work.spend(costs.credential);
  const accept = (connection.sasl ??= sasl.accept());
  connection.isAuthenticating = accept.defer?.(token, { connection, xid }) === true;
  if (!connection.isAuthenticating) answerSasl(ctx, connection, xid, accept(token));
}

export function answerSasl(
  ctx: Context,
  connection: Connection,
  xid: number,
  step: ReturnType<SaslAcceptor> | DeferredSaslStep,
): void {
  if (step.kind === 'aborted') {
    ctx.host.note({ kind: 'authFailed', scheme: 'sasl', address: connection.address, reason: step.reason });
    return ctx.disconnect(connection);
  }
  if (!('token' in step)) return saslFailed(ctx, connection, xid, 'reason' in step ? step.reason : undefined);
  if (step.kind === 'proven') {
    const isSuper = ctx.options.sasl?.superUsers.includes(step.user) === true;
    const added = [{ scheme: 'sasl', id: step.user }, ...(isSuper ? [superIdentity] : [])];
    if (!isWithinLimits(connection, added)) return saslFailed(ctx, connection, xid, identityExcess(connection, added));
    addIdentities(ctx, connection, added);
  }
  replyToken(ctx, connection, xid, 0, step.token);
}

function saslFailed(ctx: Context, connection: Connection, xid: number, reason?: string): void {
  const { address } = connection;
  ctx.stats.authFailures++;
  ctx.throttle.attemptFailed('sasl', address, ctx.now);
  ctx.host.note({ kind: 'authFailed', scheme: 'sasl', address, reason });
  ctx.audit?.record(connection, 'auth', errorCodes.AuthFailed);
  const isRequired = ctx.options.requiredSchemes.includes('sasl');
  if (!isRequired && ctx.options.sasl?.allowsFailed === true) return replyToken(ctx, connection, xid, 0, null);
  replyToken(ctx, connection, xid, isRequired ? errorCodes.SessionClosedRequireAuth : errorCodes.AuthFailed, null);
  ctx.disconnect(connection);
}

function replyToken(ctx: Context, connection: Connection, xid: number, code: number, token: Uint8Array | null): void {
  const frame = beginReply(connection, xid, 0, code);
  connection.link.out.buffer(token);
  endReply(ctx, connection, frame, 0);
}

/** If authentication schemes are required, a connection needs an identity in one of them. */
export function isAdmitted(ctx: Context, connection: Connection): boolean {
  const { requiredSchemes } = ctx.options;
  return requiredSchemes.length === 0 || connection.identities.some(({ scheme }) => requiredSchemes.includes(scheme));
}
