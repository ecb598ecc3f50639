// The limits that a request has to pass before it is admitted. Each function counts and reports its refusals.

import { opcodes } from '@corral/protocol';
import type { SessionId } from '@corral/protocol';
import type { SizeLimit } from '../../contract/effects.ts';
import type { Connection } from '../connection/connection.ts';
import type { Context } from '../context/context.ts';
import { costs } from '../connection/work-budget.ts';
import { multiReadBytesMax } from '../keeper-format/sizes.ts';

/** A client is expected to authenticate and restore its watches within this many packets of connecting. */
const openingPackets = 2000;

const restoresWatches = (opcode: number): boolean => opcode === opcodes.setWatches || opcode === opcodes.setWatches2;

/** Requests that a client needs to keep or end its session. They cost nothing, and are neither delayed nor refused. */
export const isFree = ({ packetsReceived }: Connection, opcode: number): boolean =>
  opcode === opcodes.ping ||
  opcode === opcodes.closeSession ||
  (restoresWatches(opcode) && packetsReceived <= openingPackets);

const mayBeKeeperRead = ({ options }: Context, { expectsKeeper }: Connection, length: number): boolean =>
  expectsKeeper === true && length <= multiReadBytesMax(options);

export function reportLimit(ctx: Context, limit: SizeLimit, { address, session }: Connection, excess: string): void {
  ctx.host.note({ kind: 'tooLarge', limit, session: session!.id, address, excess });
}

/** Counts and reports a write whose transaction is too long. Its client may be on another server. */
export function reportLongTxn(ctx: Context, session: SessionId, state: string): void {
  const excess = `${state}, and jute.maxbuffer with jute.maxbuffer.extrasize allows ${ctx.options.fieldBytesMax} bytes`;
  ctx.stats.txnsTooLong++;
  ctx.host.note({ kind: 'tooLarge', limit: 'transaction', session, excess });
}

/** Checks the announced length of a frame, before its body has arrived. */
export function refusesFrame(
  ctx: Context,
  connection: Connection,
  length: number,
  inFlight: { readonly bytes: number },
): boolean {
  const { frameBytesMax, largeRequests: large } = ctx.options;
  if (length <= 0 || (length > frameBytesMax && !mayBeKeeperRead(ctx, connection, length))) {
    ctx.stats.tooLarge++;
    ctx.host.probe?.tooLong?.(connection.address, length);
    return true;
  }
  if (large === undefined || length <= large.thresholdBytes || inFlight.bytes + length <= large.bytesMax) return false;
  ctx.throttled(connection, 'largeRequests');
  return true;
}

/** Only Keeper's multiRead may exceed jute.maxbuffer. A client that has read the larger limit stays connected. */
export function refusesSize(ctx: Context, connection: Connection, opcode: number, length: number): boolean {
  if (length <= ctx.options.frameBytesMax || opcode === opcodes.multiRead) return false;
  ctx.stats.tooLarge++;
  ctx.host.probe?.tooLong?.(connection.address, length, connection.knowsKeeperLimit);
  if (!connection.knowsKeeperLimit) ctx.disconnect(connection);
  return true;
}

/** Throttles a request that has waited too long, or whose client has exceeded a budget. Any other is charged for. */
export function refusesRequest(ctx: Context, connection: Connection, opcode: number, length: number): boolean {
  const { now } = ctx;
  const { budgets } = ctx.throttle;
  const { stalledAt, identities } = connection;
  const { waitMaxMs = 0 } = ctx.options;
  const isLate = waitMaxMs > 0 && stalledAt !== undefined && now - stalledAt > waitMaxMs;
  if ((!isLate && !budgets.areSet) || isFree(connection, opcode)) return false;
  ctx.work.spend(identities.length * costs.aclEntry);
  // No client repeats a refused setWatches, so its watches would stay silent. A late one is paid for with debt.
  if (!restoresWatches(opcode) && (isLate || isOverBudget(ctx, connection))) {
    ctx.throttled(connection, isLate ? 'wait' : 'budget');
    return true;
  }
  budgets.charge(connection, 1, length, now);
  connection.chargedAt = now;
  return false;
}

/** In the delaying mode, a request that gets here has had its wait (delays.ts), unless its link cannot wait. */
function isOverBudget({ throttle: { budgets }, now }: Context, connection: Connection): boolean {
  if (!budgets.delay) return !budgets.haveRoom(connection, now);
  return connection.link.isNeverDelayed === true && budgets.owed(connection, connection, now) !== undefined;
}
