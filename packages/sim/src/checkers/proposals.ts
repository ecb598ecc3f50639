// Invariants 1, 2, 8, 9, 11 and 17: what leaders propose and decide, and what acknowledgements rest on.

import { readTxnPayload } from '@corral/core';
import type { Txn } from '@corral/core';
import { decodeText, errorCodes, opcodes, parseEnsembleConfig, systemPaths } from '@corral/protocol';
import type { EnsembleConfig } from '@corral/protocol';
import { counterOfZxid, epochOfZxid, hex, isQuorumOf, votersIn } from '../ghost/ghost.ts';
import type { Attempt, Ghost, ServerView } from '../ghost/ghost.ts';
import type { LoggedTxn } from '../ghost/durable-history.ts';
import { beginsAlone, establish } from './epochs.ts';

/** A leader proposes, on the wire or to its own log; or a learner logs what it was sent. */
export function proposed(ghost: Ghost, sid: number, txn: LoggedTxn, payload: Uint8Array, how: 'sent' | 'logged'): void {
  const known = ghost.proposals.get(txn.zxid);
  if (known !== undefined) {
    if (known.hash === txn.hash) return;
    ghost.fail(1, 'unique proposal', `${hex(txn.zxid)} is ${how} by ${sid} with other content than by ${known.leader}`);
    return;
  }
  const epoch = epochOfZxid(txn.zxid);
  const attempt = ghost.attempt(epoch, sid) ?? beginsAlone(ghost, sid, epoch);
  if (attempt === undefined) {
    ghost.fail(11, 'integrity', `${sid} has ${how} ${hex(txn.zxid)}, which no leader has proposed`);
    return;
  }
  const counter = counterOfZxid(txn.zxid);
  if (counter > ghost.counterMax + ghost.counterSlack)
    ghost.fail(2, 'primary counter', `${sid} proposes ${hex(txn.zxid)} instead of making room for an epoch`);
  const before = counter === 1 ? attempt.initialLast : txn.zxid - 1;
  const isNext = counter === 1 || ghost.proposals.get(before)?.leader === sid;
  if (!isNext) ghost.fail(2, 'primary counter', `${sid} proposes ${hex(txn.zxid)} without ${hex(before)}`);
  if (!attempt.isEstablished) establish(ghost, attempt);
  const { zxid, hash } = txn;
  const { txn: content } = readTxnPayload(payload, 0, payload.length);
  const config = configIn(content);
  const configVersion = config?.version ?? ghost.proposals.get(before)?.configVersion ?? 0;
  ghost.proposals.set(zxid, { zxid, hash, previous: before, configVersion, leader: sid, payload: payload.slice() });
  ghost.newestProposal = Math.max(ghost.newestProposal, zxid);
  markTxn(ghost, content);
  // A leader that does not know yet that it is deposed proposes in vain.
  const isDeposed = [...ghost.established.keys()].some((later) => later > epoch);
  markProposal(ghost, zxid, isDeposed);
  if (config === undefined || isDeposed) return;
  for (const at of ghost.pendingConfigs.keys()) if (epochOfZxid(at) === epoch) checkOneConfig(ghost, sid, at, zxid);
  ghost.pendingConfigs.set(zxid, config);
}

function markTxn(ghost: Ghost, txn: Txn): void {
  ghost.markIfKnown(`txn ${txn.kind}`);
  ghost.mark('a session ends with ephemerals', txn.kind === 'closeSession' && (txn.paths?.length ?? 0) > 0);
  ghost.mark('a container is reaped', txn.kind === 'delete' && txn.code === opcodes.deleteContainer);
  ghost.mark(
    'a request through a server that its session has left is refused',
    txn.kind === 'error' && txn.code === errorCodes.SessionMoved,
  );
  if (txn.kind !== 'multi') return;
  const failed = txn.parts.findIndex(
    (part) => part.kind === 'error' && part.code !== 0 && part.code !== errorCodes.RuntimeInconsistency,
  );
  if (failed >= 0) ghost.mark(failed === 0 ? 'a multi fails at its first part' : 'a multi fails at a later part');
}

function markProposal(ghost: Ghost, zxid: number, isDeposed: boolean): void {
  ghost.mark('a leader proposes when another epoch has begun', isDeposed);
  ghost.mark('the numbers of an epoch are used up', counterOfZxid(zxid) >= ghost.counterMax);
  if (isDeposed || epochOfZxid(ghost.lastDecided) !== epochOfZxid(zxid)) return;
  ghost.mark('three proposals on their way', zxid - ghost.lastDecided >= 3);
  ghost.mark('ten proposals on their way', zxid - ghost.lastDecided >= 10);
}

/** The leader decides one configuration before it proposes the next; nobody may have heard of the decision (23). */
function checkOneConfig(ghost: Ghost, leader: number, before: number, next: number): void {
  const proposal = ghost.proposals.get(before)!;
  if (!ghost.hasQuorum((view) => ghost.has(view, before, proposal.hash))) {
    const facts = `${leader} proposes the configuration of ${hex(next)} while that of ${hex(before)} is on its way`;
    return ghost.fail(23, 'configuration', facts);
  }
  for (const each of ghost.undecidedTo(before)) decide(ghost, each.zxid, leader);
}

/** The configuration that a transaction brings. */
function configIn(txn: Txn): EnsembleConfig | undefined {
  if (txn.kind !== 'setData' || txn.path !== systemPaths.config || txn.data === null) return undefined;
  return parseEnsembleConfig(decodeText(txn.data, 0, txn.data.length));
}

/** A transaction became durable somewhere: it must be a proposal, behind the one that comes before it. */
export function becameDurable(ghost: Ghost, view: ServerView, txn: LoggedTxn, previous: LoggedTxn | undefined): void {
  const proposal = ghost.proposals.get(txn.zxid);
  if (proposal?.hash !== txn.hash) {
    ghost.fail(11, 'integrity', `the log of ${view.sid} has ${hex(txn.zxid)}, which was not proposed like this`);
    return;
  }
  const before = previous === undefined || previous.zxid < view.history.base ? undefined : previous.zxid;
  if (before === undefined || before === proposal.previous || view.history.base >= proposal.previous) return;
  ghost.fail(
    17,
    'no hole',
    `the log of ${view.sid} has ${hex(txn.zxid)} right behind ${hex(before)}, not behind ${hex(proposal.previous)}`,
  );
}

/** A learner acknowledges a proposal. */
export function acknowledged(ghost: Ghost, view: ServerView, zxid: number): void {
  const proposal = ghost.proposals.get(zxid);
  if (proposal === undefined) {
    ghost.fail(8, 'ack means durable', `${view.sid} acknowledges ${hex(zxid)}, which was never proposed`);
    return;
  }
  for (let z = proposal; ;) {
    if (!ghost.has(view, z.zxid, z.hash)) {
      ghost.fail(
        8,
        'ack means durable',
        `${view.sid} acknowledges ${hex(zxid)}, but ${hex(z.zxid)} is not on its disk`,
      );
      return;
    }
    if (z.previous <= ghost.lastDecided || z.previous <= view.history.base) return;
    const previous = ghost.proposals.get(z.previous);
    if (previous === undefined) return;
    z = previous;
  }
}

/** A leader says that a transaction is decided. */
export function committed(ghost: Ghost, attempt: Attempt, zxid: number): void {
  if (epochOfZxid(zxid) === attempt.epoch) {
    if (!attempt.isEstablished) establish(ghost, attempt);
    decide(ghost, zxid, attempt.leader);
    return;
  }
  const leader = ghost.server(attempt.leader);
  const proposal = ghost.proposals.get(zxid);
  if (proposal === undefined || !ghost.has(leader, zxid, proposal.hash)) {
    ghost.fail(9, 'commit rule', `${attempt.leader} commits ${hex(zxid)}, which is not in its history`);
  }
}

/** The next transaction is decided, if a quorum has it on disk. */
export function decide(ghost: Ghost, zxid: number, by: number): void {
  if (ghost.decidedHash.has(zxid)) return;
  const proposal = ghost.proposals.get(zxid);
  if (proposal === undefined) {
    ghost.fail(9, 'commit rule', `${by} commits ${hex(zxid)}, which was never proposed`);
    return;
  }
  if (proposal.previous !== ghost.lastDecided) {
    const last = hex(ghost.lastDecided);
    ghost.fail(
      9,
      'commit rule',
      `${by} commits ${hex(zxid)} behind ${last}; before it comes ${hex(proposal.previous)}`,
    );
    return;
  }
  const holders = ghost.holders(zxid, proposal.hash);
  if (!ghost.isOnQuorum(zxid, proposal.hash)) {
    ghost.fail(9, 'commit rule', `${by} commits ${hex(zxid)}, which is on ${holders} disks: no quorum`);
    return;
  }
  for (const next of ghost.configsToCome(zxid)) checkNewQuorum(ghost, proposal, next, by);
  ghost.mark(
    'decided by a minority with enough weight',
    ghost.hierarchy.groups !== undefined && holders < ghost.majority,
  );
  if (ghost.servers.size > 2) {
    ghost.mark(holders <= ghost.majority ? 'decided by a bare majority' : 'decided by more than a majority');
    ghost.mark(
      'decided without the disk of its leader',
      !ghost.has(ghost.server(proposal.leader), zxid, proposal.hash),
    );
  }
  ghost.decide(zxid, proposal.hash);
}

/** From a proposed configuration on, a majority of its voters is needed as well (23). */
function checkNewQuorum(ghost: Ghost, { zxid, hash }: LoggedTxn, next: EnsembleConfig, by: number): void {
  const views = [...ghost.servers.values()];
  const holders = views.filter((view) => view.isAmnesic || view.isDamaged || ghost.has(view, zxid, hash));
  const sids = new Set(holders.map(({ sid }) => sid));
  if (isQuorumOf(next, sids)) return;
  const facts = `${by} commits ${hex(zxid)}, which is on the disks of ${[...sids].join(', ')}; voters to come are ${[...votersIn(next)].join(', ')}`;
  ghost.fail(23, 'configuration', facts);
}
