// With budget.mode=delay, a connection that owes to a budget waits. Its requests are not admitted yet, so they occupy
// nothing that other clients need. Its socket is still read (back-pressure.ts), so that its pings are answered at once.
//
// Only what arrives renews the session, not a waiting request that runs. But some live clients fall silent too: kazoo 2.8
// and node-zookeeper-client ping only while no replies arrive, and the C client only once it has all of them. The longer
// a delayed client is silent, the more the server does to make it speak; see `silence`.

import { intAt, traceContext, xids } from '@corral/protocol';
import { creditMsMax, paymentMs, tenantItself } from '../../limits/budget.ts';
import type { Exceeded } from '../../limits/tenant-budgets.ts';
import type { Connection } from '../connection/connection.ts';
import { HeldInput } from '../connection/held-input.ts';
import type { Context } from '../context/context.ts';
import { refuseClient, replyHeader } from '../context/reply.ts';
import { awaitsHandshake, stallForBudget } from './back-pressure.ts';
import type { Handler } from './handlers.ts';
import { isFree } from './limits.ts';

/** What happens after which share of the session timeout. Clients ping after a third of it. */
const silence = {
  /** Replies pause, for a little more than another third. */
  pause: 1 / 3,
  /** The backlog runs regardless of the budget. */
  release: 3 / 4,
  /** What is left of it is dropped with the connection, while a live client can still save its session. */
  disconnect: 7 / 8,
};

/**
 * One request passes after this share of the session timeout, even above the budget. A client that keeps sending does
 * not ping, and disconnects after two thirds without a reply. A shorter interval would spoil the pause.
 */
const answerShare = silence.release - silence.pause;

/** Each payment looks at all stalled connections. With thousands, frequent payments would take the others' CPU time. */
const looksPerMs = 20;

const reportMs = 5000;

/** Within `creditMsMax`, a connection loses nothing of its share by being woken late. */
const nextPaymentMs = ({ stalled }: Context): number =>
  Math.min(creditMsMax, Math.max(paymentMs, Math.floor(stalled.size / looksPerMs)));

const shareSince = ({ now }: Context, { session }: Connection, time: number): number =>
  (now - time) / session!.timeoutMs;

/** A new connection waits for the debts of closed ones, or a tenant could escape its budget by connecting again. */
const owed = ({ throttle, now }: Context, connection: Connection): Exceeded | undefined =>
  throttle.budgets.owed(connection, connection.chargedAt === undefined ? tenantItself : connection, now);

/** True if the next request must wait, while `heldBytes` of the connection's requests would be kept. */
function mustWait(ctx: Context, connection: Connection, heldBytes: number): boolean {
  const { held, chargedAt, openedAt } = connection;
  const silent = held === undefined ? 0 : shareSince(ctx, connection, held.heardAt);
  // Clients wait only a second or so for the end of their session. If they hang up first, their ephemeral nodes stay.
  if (held?.closesSession === true || silent >= silence.release) return false;
  if (shareSince(ctx, connection, chargedAt ?? openedAt) >= answerShare) return false;
  if (!ctx.memory.mayHold(connection, heldBytes)) return false;
  return silent > silence.pause || owed(ctx, connection) !== undefined;
}

/** Holds back bytes[start, end) if they begin with a request that must wait, and returns whether it has. */
export function delays(
  ctx: Context,
  handlers: ReadonlyMap<number, Handler>,
  connection: Connection,
  bytes: Uint8Array,
  start: number,
  end: number,
): boolean {
  const { session, held, xidBytes } = connection;
  const opcodeAt = start + 4 + xidBytes;
  if (session === undefined || connection.link.isNeverDelayed === true || opcodeAt + 4 > end) return false;
  const opcode = intAt(bytes, opcodeAt);
  if (isFree(connection, opcode) || handlers.get(opcode)?.kind === 'immediate') return false;
  if (connection.sendsContext && opcode === traceContext.opcode) return false;
  if (awaitsHandshake(connection) || !mustWait(ctx, connection, (held?.bytes ?? 0) + end - start)) return false;

  if (held === undefined) {
    connection.held = new HeldInput(bytes, start, end, xidBytes, ctx.now);
    ctx.touchSession(session);
  } else held.putBack(bytes, start, end);
  ctx.stats.budgetDelays++;
  keepWaiting(ctx, connection);
  return true;
}

/** True if the connection waits for its budget, and may go on now. */
export function delayEnds(ctx: Context, connection: Connection): boolean {
  if (connection.stalled !== 'budget' || !connection.isOpen) return false;
  const stays = ctx.throttle.budgets.delay && mustWait(ctx, connection, connection.held!.bytes);
  if (stays) keepWaiting(ctx, connection);
  return !stays;
}

/**
 * Answers the pings in the backlog; clients match those answers by their xid. The zxid is that of the last reply. The C
 * client restores its watches from any zxid that it sees, and a setWatches in the backlog may still owe it events.
 */
export function answerPings(ctx: Context, connection: Connection, held: HeldInput): void {
  for (let open = held.takeOpenPings(); open > 0; open--)
    replyHeader(ctx, connection, xids.ping, connection.lastZxid, 0);
}

/** Closes a connection whose session would expire before its backlog has run. */
export function dropIfSilent(ctx: Context, connection: Connection, { bytes, renewedAt }: HeldInput): void {
  if (bytes === 0 || shareSince(ctx, connection, renewedAt) < silence.disconnect) return;
  refuseClient(ctx, connection, 'silentBacklog', { bytes, timeoutMs: connection.session!.timeoutMs });
}

function keepWaiting(ctx: Context, connection: Connection): void {
  if (ctx.now >= connection.reportsDelayAt) report(ctx, connection);
  stallForBudget(ctx, connection);
  ctx.host.requestPayment?.(ctx.now + nextPaymentMs(ctx));
}

function report(ctx: Context, connection: Connection): void {
  const { address, identities, session } = connection;
  const exceeded = owed(ctx, connection);
  if (exceeded === undefined) return;
  connection.reportsDelayAt = ctx.now + reportMs;
  // The id of a digest identity ends in the hash of its password, which does not belong in a log.
  const identity = identities.find(({ scheme, id }) => `${scheme}:${id}` === exceeded.tenant);
  const user = identity && `${identity.scheme}:${ctx.schemes.get(identity.scheme)?.userName(identity.id) ?? ''}`;
  const limit = `budget.${exceeded.setting}=${exceeded.perSecond}`;
  ctx.host.note({ kind: 'delayed', limit, tenant: user ?? address, address, session: session!.id });
}
