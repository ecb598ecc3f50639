// Safety rules that a learner enforces against any leader: committed transactions are never dropped, the epoch cannot
// jump far, currentEpoch is written after the history, and an unreadable or out-of-order transaction is neither logged
// nor skipped. Logging it would make the directory unreadable, and skipping it would let replicas diverge.

import { EnsembleConfigError, ProtocolError, epochOf, formatZxid } from '@corral/protocol';
import type { Epoch, Zxid } from '@corral/protocol';
import { isEpochStart } from '../history.ts';
import type { MemberState } from '../member-state.ts';
import type { RoleParts } from '../role-parts.ts';
import type { RoleOwner } from '../zab.ts';

/** Upper bound on how far one legitimate discovery raises the epoch. */
const epochStepMax = 2048;
/** Epochs that a server may miss and still rejoin. */
const epochsMissedMax = 65_536;

/**
 * Rejects a stale or implausibly high epoch. Accepting an epoch is irreversible and every later leader must exceed it,
 * so a single forged maximum would exhaust the epochs forever. A new server accepts any epoch.
 *
 * @throws ProtocolError
 */
export function checkAnnounced({ epochs: { accepted, current } }: MemberState, epoch: Epoch): void {
  if (epoch < accepted)
    throw new ProtocolError(`the leader's epoch ${epoch} is below this server's acceptedEpoch ${accepted}`);
  const isNear = epoch <= Math.max(accepted + epochStepMax, current + epochsMissedMax);
  if (isNear || (current === 0 && accepted === 0)) return;
  throw new ProtocolError(
    `the leader's epoch ${epoch} is too far above this server's currentEpoch ${current} (limit: ${epochsMissedMax} ahead). ` +
      'If that leader is legitimate, stop this server, move the directory version-2 away, and restart it empty',
  );
}

/**
 * Rejects a TRUNC or SNAP that would drop committed transactions: such a leader has lost data or is an impostor. The
 * commit point is only in memory, so an operator can override this by restarting the server.
 *
 * @throws ProtocolError
 */
export function checkKeepsCommitted({ local, app }: Pick<RoleParts, 'local' | 'app'>, leader: number, end: Zxid): void {
  const { committed, committedTxn } = local.history;
  if (end >= committed) return;
  // After loading a snapshot with zxid epoch:0, only the zxids of its nodes show this server's last transaction.
  if (end >= committedTxn && !app.hasChangesBetween(end, committed)) return;
  const fields = { leader, end: formatZxid(end), decided: formatZxid(committed) };
  const what = 'the leader lacks committed transactions: this server keeps them and does not follow';
  local.repeated.write(
    local.now,
    what,
    'error',
    `${what}. To discard them and follow that leader, restart this server`,
    fields,
  );
  throw new ProtocolError('TRUNC or SNAP would discard committed transactions');
}

/** Writes currentEpoch after the history is durable. In the reverse order, a crash could make a stale server win. */
export function enterEpoch({ disk, identity }: RoleParts, epoch: Epoch, historyId: number, then: () => void): void {
  disk.whenLogged(() => identity.accept(historyId, () => disk.enterEpoch(epoch, then)));
}

/** A transaction of an unknown type, or out of sequence. */
export class UnreadableTxn extends Error {
  override readonly name = 'UnreadableTxn';
}

/**
 * Ends the learner role after invalid input from the leader. Rethrows any other error.
 *
 * Logging an unreadable transaction would break recovery, and skipping it would make the trees diverge. Apache leaders
 * also skip or reuse zxids after requests that they cannot decode. So the learner disconnects, backs off, and requests
 * a snapshot.
 */
export function leaveAfter(error: unknown, local: MemberState, node: RoleOwner, leader: number): void {
  if (error instanceof UnreadableTxn) {
    const backoffMs = local.replacement.ask(local.now);
    const what = `the leader (server ${leader}) sent an unusable proposal: ${error.message}`;
    local.note('error', what, { waitMs: backoffMs });
    return node.leaveFor(backoffMs, `a snapshot is needed to skip an unusable proposal from leader ${leader}`);
  }
  if (!(error instanceof ProtocolError) && !(error instanceof EnsembleConfigError)) throw error;
  node.leave(`rejected the leader (server ${leader}): ${error.message}`);
}

/**
 * Builds the log message for a connection closed by the leader. The leader sends no reason, so the message lists the
 * local epochs, zxid and configuration that it may have rejected.
 */
export function whyClosed({ epochs, quorums, history }: MemberState, leader: number, phase: string): string {
  const what = `the leader (server ${leader}) closed the connection (${phase})`;
  if (phase !== 'discovery' && phase !== 'synchronisation') return what;
  return (
    `${what}; its log has the reason. This server has accepted epoch ${epochs.accepted}, its history ends at ` +
    `${formatZxid(history.last)} in epoch ${epochs.current}, its configuration is ${formatZxid(quorums.committed.version)}`
  );
}

/**
 * Detects an uncommitted configuration in NEWLEADER. An Apache leader sends the last one that it proposed, and a
 * learner that activated it would wrongly announce that the old voters no longer count.
 */
export function isOnlyProposed(version: Zxid, epoch: Epoch, committed: Zxid): boolean {
  return version > committed && epochOf(version) === epoch && !isEpochStart(version);
}

export function whyTimedOut({ options }: MemberState, leader: number, phase: string): string {
  const limit = phase === 'serving' ? `syncLimit, ${options.syncLimitMs} ms` : `initLimit, ${options.initLimitMs} ms`;
  return `the leader (server ${leader}) timed out in phase ${phase} (${limit})`;
}
