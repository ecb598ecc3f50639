// Invariants 3 to 7, 13 to 15, 18 and 24: what is promised in an election and when a leader may begin.

import type { Attempt, Ghost, ServerView } from '../ghost/ghost.ts';
import { counterOfZxid, epochOfZxid, hex, isQuorumOf } from '../ghost/ghost.ts';
import { checkLearnerKey } from './session-key.ts';

/** A leader announces an epoch. */
export function announced(ghost: Ghost, view: ServerView, epoch: number): void {
  if (view.history.acceptedEpoch < epoch) {
    ghost.fail(4, 'epoch promise', `${view.sid} announces epoch ${epoch}, with ${view.history.acceptedEpoch} on disk`);
  }
  let attempts = ghost.attempts.get(epoch);
  if (attempts === undefined) ghost.attempts.set(epoch, (attempts = new Map<number, Attempt>()));
  if (attempts.has(view.sid)) return;
  ghost.mark('two servers try to lead the same epoch', attempts.size > 0);
  const { sid } = view;
  const initialLast = ghost.lastTxnAt(view.history.last);
  const self = [sid];
  attempts.set(sid, {
    epoch,
    leader: sid,
    initialLast,
    initialEpoch: view.history.currentEpoch,
    ahead: new Set(),
    isBeginning: false,
    promises: new Set(self),
    followers: new Set(self),
    config: undefined,
    isEstablished: false,
    decidedThen: ghost.isQuorum(new Set(self)) ? ghost.lastDecided : undefined,
    decidedBefore: undefined,
    key: undefined,
  });
}

/** A server that is a majority by itself tells nobody that it leads: its first proposal does. */
export function beginsAlone(ghost: Ghost, sid: number, epoch: number): Attempt | undefined {
  const view = ghost.server(sid);
  if (!ghost.hasQuorum((each) => each === view)) return undefined;
  // With weights, such a server may also have followed another one in this epoch.
  if ((ghost.promisedTo.get(epoch) ?? sid) !== sid) return undefined;
  announced(ghost, view, epoch);
  return ghost.attempt(epoch, sid);
}

/** A leader serves clients. One that needs no follower may answer reads before any packet or record shows that. */
export function serves(ghost: Ghost, sid: number, epoch: number): void {
  const attempt = beginsAlone(ghost, sid, epoch);
  if (attempt?.isEstablished === false) establish(ghost, attempt);
}

/** A learner introduces itself with the highest epoch it has promised. */
export function introduced(ghost: Ghost, view: ServerView, accepted: number): void {
  if (view.history.acceptedEpoch < accepted) {
    ghost.fail(4, 'epoch promise', `${view.sid} claims epoch ${accepted}, with ${view.history.acceptedEpoch} on disk`);
  }
}

/** A learner promises an epoch; `current` is undefined when it had promised it before and does not count. */
export function promised(
  ghost: Ghost,
  view: ServerView,
  leader: number,
  epoch: number,
  current: number | undefined,
  last: number,
): void {
  const { sid, history } = view;
  if (history.acceptedEpoch < epoch) {
    ghost.fail(4, 'epoch promise', `${sid} promises epoch ${epoch}, with ${history.acceptedEpoch} on disk`);
  }
  checkClaim(ghost, view, 'ACKEPOCH', last);
  ghost.mark('a follower has promised this epoch before', current === undefined);
  ghost.mark('a follower without a history promises an epoch', last < 0);
  // A promise between two histories is refused.
  if (current === undefined || view.isForeign === true || ghost.server(leader).isForeign === true) return;
  // Without its disk a server may promise again what it promised before: the promise says -1 and counts for nothing.
  if (epoch <= view.promised && view.isVoter && !(view.isAmnesic && last < 0)) {
    ghost.fail(4, 'epoch promise', `${sid} promises epoch ${epoch} again: it has promised ${view.promised}`);
  }
  view.promised = Math.max(view.promised, epoch);
  if (current !== history.currentEpoch) {
    ghost.fail(5, 'epoch files', `${sid} says its epoch is ${current}, with ${history.currentEpoch} on disk`);
  }
  const attempt = ghost.attempt(epoch, leader);
  if (attempt === undefined || last < 0) return;
  ghost.mark('a promise comes when the leader has begun', attempt.isEstablished);
  if (isAhead(history.currentEpoch, ghost.lastTxnAt(history.last), attempt)) attempt.ahead.add(sid);
  attempt.promises.add(sid);
  if (!ghost.isQuorum(attempt.promises)) return;
  const before = ghost.promisedTo.get(epoch);
  if (before !== undefined && before !== leader) {
    ghost.fail(3, 'one leader per epoch', `epoch ${epoch} is promised to ${leader} and to ${before} by majorities`);
  }
  ghost.promisedTo.set(epoch, leader);
}

/** Whether a server has a longer history than the leader that it finds: it knows a later epoch, or more of the same. */
function isAhead(currentEpoch: number, last: number, { initialEpoch, initialLast }: Attempt): boolean {
  return currentEpoch > initialEpoch || (currentEpoch === initialEpoch && last > initialLast);
}

/** A leader gives its history to others: there is a quorum in which nobody has a longer one (14). */
export function isToBegin(ghost: Ghost, attempt: Attempt): void {
  const { leader, epoch, ahead, promises } = attempt;
  if (attempt.isBeginning) return;
  attempt.isBeginning = true;
  ghost.mark('a follower that was elected against has a longer history', ahead.size > 0);
  // The voters that are needed may change meanwhile.
  if (ghost.config !== undefined || ghost.pendingConfigs.size > 0) return;
  const loyal = [...promises].filter((sid) => !ahead.has(sid));
  if (ghost.isQuorum(new Set(loyal))) return;
  const facts = `${leader} begins epoch ${epoch} with a quorum only if ${[...ahead].join(', ')} counts, whose history is longer`;
  ghost.fail(14, 'leader completeness', facts);
}

/** A server's claim about the end of its history agrees with its disk. */
export function checkClaim(ghost: Ghost, view: ServerView, where: string, claimed: number): void {
  const { last, currentEpoch } = view.history;
  // The claim may leave in the same event in which the epoch became durable, before the auditor has looked at the disk.
  if (view.isAmnesic) currentEpochChanged(ghost, view, currentEpoch);
  if (view.isAmnesic) {
    if (claimed > 0 || (claimed === 0 && view.hasForgotten))
      ghost.fail(24, 'amnesia', `${view.sid} has lost its disk and claims ${hex(claimed)} in ${where}`);
    return;
  }
  if (claimed === last || claimed < 0) return;
  // The mark at the beginning of an epoch is not a transaction.
  if (counterOfZxid(claimed) === 0 && epochOfZxid(claimed) <= view.history.currentEpoch && claimed > last) return;
  ghost.fail(
    18,
    'memory is disk at the vote',
    `${view.sid} claims ${hex(claimed)} in ${where}, its disk ends at ${hex(last)}`,
  );
}

/** A server votes for itself. */
export function voted(ghost: Ghost, view: ServerView, round: number, zxid: number, peerEpoch: number): void {
  const isStale = round <= view.round;
  ghost.mark('a server votes in its fifth round', round >= 5);
  view.round = Math.max(view.round, round);
  if (view.isAmnesic && zxid >= 0) return checkClaim(ghost, view, 'a vote', zxid);
  if (isStale && zxid <= view.history.last) return;
  checkClaim(ghost, view, 'a vote', zxid);
  if (zxid >= 0 && peerEpoch > view.history.currentEpoch) {
    ghost.fail(
      18,
      'memory is disk at the vote',
      `${view.sid} votes with epoch ${peerEpoch}, its disk has ${view.history.currentEpoch}`,
    );
  }
}

/** A learner says that it has the whole history of a new leader. */
export function hasHistory(ghost: Ghost, view: ServerView, leader: number, epoch: number): void {
  const attempt = ghost.attempt(epoch, leader);
  if (attempt === undefined) return;
  const { history, sid } = view;
  if (view.isVoter && history.currentEpoch < epoch) {
    ghost.fail(7, 'NEWLEADER ack', `${sid} accepts epoch ${epoch}, with ${history.currentEpoch} on disk`);
  }
  if (view.isVoter && (history.last < attempt.initialLast || !ghost.hasHistory(view, attempt.initialLast))) {
    ghost.fail(
      7,
      'NEWLEADER ack',
      `${sid} ends at ${hex(history.last)}, the history of ${leader} at ${hex(attempt.initialLast)}`,
    );
  }
  if (view.isForeign === true)
    ghost.fail(51, 'one history', `${sid} has the data of another ensemble, and follows ${leader}`);
  checkLearnerKey(ghost, view, attempt);
  view.isAmnesic = false;
  view.decidedAtCut = undefined;
  view.isDamaged = false;
  ghost.mark('a follower has the history of a leader that has begun', attempt.isEstablished);
  attempt.followers.add(sid);
  if (ghost.isQuorum(attempt.followers)) attempt.decidedThen ??= ghost.lastDecided;
}

/** A leader begins: a quorum has its history, which holds everything that was ever decided. */
export function establish(ghost: Ghost, attempt: Attempt): void {
  const { epoch, leader, initialLast } = attempt;
  attempt.isEstablished = true;
  attempt.decidedBefore = ghost.lastDecided;
  const view = ghost.server(leader);
  markBeginning(ghost, attempt);
  checkQuorums(ghost, attempt);
  const before = ghost.established.get(epoch);
  if (before !== undefined && before !== leader) {
    ghost.fail(3, 'one leader per epoch', `epoch ${epoch} is led by ${leader} and by ${before}`);
  }
  checkOrder(ghost, attempt);
  ghost.established.set(epoch, leader);
  view.leads = epoch;
  if (view.history.currentEpoch < epoch) {
    ghost.fail(7, 'NEWLEADER ack', `${leader} leads epoch ${epoch}, with ${view.history.currentEpoch} on its own disk`);
  }
  // It may learn late that a quorum has had its history; by then the others may have gone on without it.
  const needed = attempt.decidedThen ?? ghost.lastDecided;
  if (needed > initialLast || !ghost.hasHistory(view, needed)) {
    ghost.fail(
      15,
      'leader completeness',
      `${leader} leads epoch ${epoch} from ${hex(initialLast)}, decided was ${hex(needed)}`,
    );
  }
  // With the leader all of its history is decided. It may have it as a snapshot, without the transactions one by one.
  for (const { zxid, hash } of ghost.undecidedTo(initialLast)) ghost.decide(zxid, hash);
  if (ghost.isNewer(attempt.config)) ghost.configure(attempt.config);
}

/** The epoch that began last before this one. */
function epochBefore({ established }: Ghost, epoch: number): number {
  let before = 0;
  for (const each of established.keys()) if (each < epoch && each > before) before = each;
  return before;
}

/** Proposals that a leader with a quorum did not have are given up: they must not be decided under a later one (13). */
function checkOrder(ghost: Ghost, { epoch, leader, initialLast }: Attempt): void {
  const before = epochBefore(ghost, epoch);
  const settled = ghost.attempt(before, ghost.established.get(before) ?? 0);
  if (settled === undefined) return;
  const back = ghost
    .undecidedTo(initialLast)
    .find(({ zxid }) => zxid > settled.initialLast && epochOfZxid(zxid) < before);
  if (back === undefined) return;
  const facts = `${leader} leads epoch ${epoch} with ${hex(back.zxid)}, which was not there when epoch ${before} began`;
  ghost.fail(13, 'global primary order', facts);
}

function markBeginning(ghost: Ghost, { epoch, leader, initialLast, followers }: Attempt): void {
  const before = epochBefore(ghost, epoch);
  const voters = [...ghost.servers.values()].filter(({ isVoter }) => isVoter).length;
  const following = [...followers].filter((sid) => ghost.servers.get(sid)?.isVoter).length;
  ghost.mark('an epoch is promised and never led', epoch - before > 1);
  if (before > 0)
    ghost.mark(
      ghost.established.get(before) === leader
        ? 'the same server leads the next epoch'
        : 'another server leads the next epoch',
    );
  if (voters > 2)
    ghost.mark(following === voters ? 'a leader begins with every voter' : 'a leader begins with a bare majority');
  ghost.mark('a leader begins with several groups', (ghost.hierarchy.groups?.size ?? 0) > 1);
  ghost.mark(
    'a voter of weight 0 follows',
    [...followers].some((sid) => ghost.hierarchy.weights?.get(sid) === 0),
  );
  ghost.mark('a leader begins with no history at all', initialLast === 0);
  ghost.mark('a leader begins with transactions that nobody had decided', ghost.undecidedTo(initialLast).length > 0);
  ghost.mark(
    'a leader begins behind an epoch without transactions',
    before > 0 && epochOfZxid(ghost.newestProposal) < before,
  );
  ghost.mark('a leader begins and transactions of others are given up', ghost.newestProposal > initialLast);
  const configs = [...ghost.pendingConfigs.keys()];
  ghost.mark(
    'a configuration is given up with its leader',
    configs.some((zxid) => zxid > initialLast),
  );
  ghost.mark(
    'a configuration is decided by a later leader',
    configs.some((zxid) => zxid <= initialLast),
  );
}

/** Majorities of the voters there are, and of those of every configuration that comes with this leader (23). */
function checkQuorums(ghost: Ghost, { epoch, leader, initialLast, followers, decidedThen, config }: Attempt): void {
  // It may learn late that it has a quorum: by then others may vote.
  if (decidedThen === undefined) {
    ghost.fail(3, 'one leader per epoch', `${leader} leads epoch ${epoch} with ${followers.size} servers`);
  }
  // Earlier proposals that this leader does not have will never be decided.
  for (const at of [...ghost.pendingConfigs.keys()]) {
    if (at > initialLast && epochOfZxid(at) < epoch) ghost.pendingConfigs.delete(at);
  }
  const toCome = ghost.configsToCome(initialLast);
  if (ghost.isNewer(config)) toCome.push(config);
  for (const next of toCome) {
    if (isQuorumOf(next, followers)) continue;
    ghost.fail(23, 'configuration', `${leader} leads epoch ${epoch} without a majority of the voters to come`);
  }
}

/** Whether the epoch files fit each other and the history. */
export function checkEpochFiles(ghost: Ghost, view: ServerView): void {
  const { acceptedEpoch, currentEpoch, last } = view.history;
  const needed = Math.max(currentEpoch, epochOfZxid(last));
  if (acceptedEpoch >= needed || view.isAmnesic || view.isDamaged) return;
  const facts = `${view.sid}: accepted ${acceptedEpoch}, current ${currentEpoch}, history to ${hex(last)}`;
  ghost.fail(5, 'epoch files', facts);
}

/** Epoch files never go back. */
export function checkMonotone(
  ghost: Ghost,
  { sid, history, isDamaged, isAmnesic }: ServerView,
  before: { readonly accepted: number; readonly current: number },
): void {
  if (isDamaged || isAmnesic) return;
  if (history.acceptedEpoch >= before.accepted && history.currentEpoch >= before.current) return;
  const was = `accepted ${before.accepted}, current ${before.current}`;
  ghost.fail(5, 'epoch files', `${sid} had ${was}; now ${history.acceptedEpoch} and ${history.currentEpoch}`);
}

/** When the epoch changes on disk, the history that goes with it is there. */
export function currentEpochChanged(ghost: Ghost, view: ServerView, epoch: number): void {
  // The epochs on the disk of another ensemble are not those of this one.
  if (view.isDamaged && !view.isAmnesic) return;
  // A leader that is a quorum by itself has needed no promise.
  const leader = ghost.promisedTo.get(epoch) ?? ghost.established.get(epoch);
  if (leader === undefined || leader === view.sid) return;
  const attempt = ghost.attempt(epoch, leader);
  if (attempt === undefined) return;
  if (ghost.hasHistory(view, attempt.initialLast)) {
    // A majority without this server has promised the epoch, so this history has all that the lost one was needed for.
    view.isAmnesic = false;
    return;
  }
  if (view.isVoter)
    ghost.fail(6, 'history before epoch', `${view.sid} has epoch ${epoch} on disk without ${hex(attempt.initialLast)}`);
}
