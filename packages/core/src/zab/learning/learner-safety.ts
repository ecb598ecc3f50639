// Rules a learner keeps whatever its leader says: what is decided is not given up, no promise uses the epochs up, the epoch
// comes after its history, and a transaction that cannot be read, or is out of sequence, is neither logged nor skipped.

import { EnsembleConfigError, ProtocolError, epochOf, formatZxid } from '@corral/protocol';
import type { Epoch, Zxid } from '@corral/protocol';
import { isEpochStart } from '../history.ts';
import type { Known } from '../member-state.ts';
import type { RoleParts } from '../role-parts.ts';
import type { Term } from '../zab.ts';

/** A discovery takes an epoch so far beyond what was promised at most, if voters claim to have promised more. */
const epochStepMax = 2048;
/** A server that was away for so many epochs has still a way back. */
const epochsMissedMax = 65_536;

/**
 * A promise cannot be taken back, and a leader begins beyond all that were made: a single announcement of the last epoch would
 * leave none for ever. So a promise goes no further than leaders do. A server without history has promised nothing to anybody.
 *
 * @throws ProtocolError
 */
export function checkAnnounced({ epochs: { accepted, current } }: Known, epoch: Epoch): void {
  if (epoch < accepted) throw new ProtocolError(`it leads epoch ${epoch}, epoch ${accepted} is promised already`);
  const isNear = epoch <= Math.max(accepted + epochStepMax, current + epochsMissedMax);
  if (isNear || (current === 0 && accepted === 0)) return;
  throw new ProtocolError(
    `it announces epoch ${epoch}, and this server is at epoch ${current}: if that is true, move the directory version-2 away`,
  );
}

/**
 * Decided transactions are never given up: a leader that asks for that has lost them, or is no member at all. This server keeps what
 * it has and looks for another leader. It knows what is decided until it is restarted: that is how an operator tells it to
 * give in.
 *
 * @throws ProtocolError
 */
export function keepDecided({ known, app }: Pick<RoleParts, 'known' | 'app'>, leader: number, end: Zxid): void {
  const { committed, committedTxn } = known.history;
  if (end >= committed) return;
  // A snapshot that is named after an epoch does not tell its last transaction, but its nodes tell their last changes.
  if (end >= committedTxn && !app.hasChangesBetween(end, committed)) return;
  const facts = { leader, end: formatZxid(end), decided: formatZxid(committed) };
  const what = 'THE LEADER HAS LOST WHAT WAS DECIDED, as far as this server knows, which keeps it and does not follow';
  known.repeated.tell(
    known.now,
    what,
    'error',
    `${what}. If the data of the others is wanted, restart this server`,
    facts,
  );
  throw new ProtocolError('its history ends before what is known to be decided');
}

/** History first, then the epoch: the other way round, a crash between them makes a server that looks newer than it is. */
export function enterEpoch({ disk, identity }: RoleParts, epoch: Epoch, historyId: number, then: () => void): void {
  disk.whenLogged(() => identity.accept(historyId, () => disk.enterEpoch(epoch, then)));
}

/** A transaction is of no known kind, or out of sequence. The message says which one it is. */
export class UnreadableTxn extends Error {
  override readonly name = 'UnreadableTxn';
}

/**
 * Ends the role of a learner whose leader has sent something wrong; what is no such error is thrown again.
 *
 * A log with an unreadable transaction could not be read either, and the trees would differ from then on if it were left
 * out. Apache's leaders also leave out zxids or use them twice after requests that they cannot decode. So this server leaves,
 * waits, and asks for the whole state, which names nodes instead of what was done to them.
 */
export function leaveAfter(error: unknown, known: Known, term: Term, leader: number): void {
  if (error instanceof UnreadableTxn) {
    const restMs = known.replacement.ask(known.now);
    const what = `the leader (server ${leader}) sent what this server cannot take: ${error.message}`;
    known.note('error', what, { waitMs: restMs });
    return term.leaveFor(restMs, 'it cannot follow this history');
  }
  if (!(error instanceof ProtocolError) && !(error instanceof EnsembleConfigError)) throw error;
  term.leave(`the leader (server ${leader}) sent something wrong: ${error.message}`);
}

/** A leader does not say why it refuses a server: an operator gets what the leader was told. */
export function whyClosed({ epochs, quorums, history }: Known, leader: number, phase: string): string {
  const what = `the leader (server ${leader}) closed the connection (${phase})`;
  if (phase !== 'discovery' && phase !== 'synchronisation') return what;
  return (
    `${what}; its log has the reason. This server has promised epoch ${epochs.accepted}, its history ends at ` +
    `${formatZxid(history.last)} in epoch ${epochs.current}, its configuration is ${formatZxid(quorums.committed.version)}`
  );
}

/**
 * Whether the configuration in the NEWLEADER of `epoch` is undecided. An Apache leader sends the last one that it has
 * proposed, and a learner that brought it into force would tell others that the old voters no longer count.
 */
export function isOnlyProposed(version: Zxid, epoch: Epoch, decided: Zxid): boolean {
  return version > decided && epochOf(version) === epoch && !isEpochStart(version);
}
