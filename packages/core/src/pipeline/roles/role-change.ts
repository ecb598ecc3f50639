// The requests in flight when a role ends (docs/internals/decisions/0008-connections-outlive-a-leader.md). They stay in the
// queues of their connections, and each gets its one true answer:
//
// 1. The role ends. A write that this server had proposed itself now waits like a forwarded one.
// 2. The server applies the next leader's history, which answers the writes that it contains.
// 3. That leader is established. If its epoch is a later one, the other writes can never commit, and are submitted again.
//
// A connection is closed wherever that cannot be proved. Its client then knows that the outcome is unknown.

import { opcodes } from '@corral/protocol';
import type { SessionId } from '@corral/protocol';
import type { Connection, Forwarded, Waiting, Write } from '../connection/connection.ts';
import type { Context } from '../context/context.ts';
import type { ForwardedWrites } from '../writes/forwarded.ts';
import { partOpcodesOf } from '../writes/kept-requests.ts';
import type { LastingParts, PipelineRole, ServingRole } from './role.ts';

/** What a new role knows about the time since the last one. */
export interface Continuity {
  /** False after a handover from or to an older release. */
  readonly areMovesLogged: boolean;
  readonly isLaterEpoch: boolean;
  /** For the successor in a handover: the server that owns each session. */
  readonly owners: ReadonlyMap<SessionId, number> | undefined;
}

/** The connections that have sent their handshake. */
const greeted = ({ connections }: Context): Connection[] =>
  [...connections.values()].filter(({ state }) => state === 'open' || state === 'ending');

const isWrite = (waiting: Waiting): waiting is Write | Forwarded =>
  waiting.kind === 'write' || waiting.kind === 'forwarded';

// Step 1: the role ends.

export function closeUnsettled({ ctx, sessions }: LastingParts, role: PipelineRole): void {
  for (const connection of greeted(ctx))
    if (!canAwaitLeader(connection) || role.isRevalidating(connection.session!.id))
      ctx.disconnect(connection, 'election');
  for (const { id, scope } of [...ctx.locals.values()]) if (scope === 'upgrading') sessions.endLocal(id, 'closed');
}

/** False during a handshake, and if transactions of the session's other connections could pass for its own. */
function canAwaitLeader({ session, isRevalidating, hasMoved, barrier, waiting }: Connection): boolean {
  if (session?.persisted !== true || session.scope === 'upgrading' || isRevalidating || hasMoved) return false;
  return barrier === 'none' || !waiting.some(isWrite);
}

// Step 2: the next leader's history answers writes.

export function expectAnswers(ctx: Context, forwarded: ForwardedWrites): void {
  for (const connection of greeted(ctx)) {
    connection.waiting = connection.waiting.map(asForwarded);
    for (const one of connection.waiting) if (one.kind === 'forwarded') forwarded.add(connection.session!.id, one);
  }
}

function asForwarded(waiting: Waiting): Waiting {
  if (waiting.kind !== 'write') return waiting;
  const { connection, xid, opcode, receivedAt, admittedAt, request, bytes } = waiting;
  // A write that has failed here has lost its parts, and may succeed under the next leader.
  const partOpcodes = request === undefined ? waiting.partOpcodes : partOpcodesOf(request);
  const asked = { connection: connection!, xid, opcode, partOpcodes, receivedAt, admittedAt, request, bytes };
  return { kind: 'forwarded', ...asked, isUpgrade: false, body: undefined };
}

// Step 3: the next leader is established.

export function closeUnrepeatable(ctx: Context, { areMovesLogged, isLaterEpoch }: Continuity): void {
  for (const connection of greeted(ctx)) {
    if (!canGoOn(connection, areMovesLogged && isLaterEpoch) || mayBeForsaken(connection, ctx.now))
      ctx.disconnect(connection, 'election');
    else if (!areMovesLogged) connection.barrier = 'needed'; // the session may have moved during the handover
  }
}

/** A reconfiguration is not repeated, because its author has judged it by the ensemble as it was. */
function canGoOn({ waiting }: Connection, isOldHistoryFinal: boolean): boolean {
  const mayRepeat = ({ request, opcode }: Write | Forwarded): boolean =>
    isOldHistoryFinal && request !== undefined && opcode !== opcodes.reconfig;
  return waiting.filter(isWrite).every(mayRepeat);
}

/** No move fences a local session. Its client may have left unnoticed, and seen elsewhere that its write is missing. */
function mayBeForsaken({ session, waiting, stashLength, lastReplyAt, openedAt }: Connection, now: number): boolean {
  if (session?.scope !== 'local' || waiting.length + stashLength === 0) return false;
  return now - Math.max(lastReplyAt, openedAt) >= (2 * session.timeoutMs) / 3;
}

/** Submits the unanswered writes and syncs again, each connection's in their order. Returns the number of writes. */
export function resubmit(ctx: Context, role: ServingRole): number {
  let writes = 0;
  for (const connection of greeted(ctx)) {
    const { waiting } = connection;
    // A leader queues its own kind of entry for each write.
    connection.waiting = [];
    for (const one of waiting) {
      if (one.kind === 'forwarded') {
        role.repeat(one);
        writes++;
      } else {
        connection.waiting.push(one);
        if (one.kind === 'sync' && !one.isDone) role.confirm(connection, one);
      }
    }
  }
  return writes;
}
