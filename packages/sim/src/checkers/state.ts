// Invariants 10, 12, 13, 16, 19, 20 and 22: what servers apply, and that what is decided stays.

import type { Ghost, ServerView } from '../ghost/ghost.ts';
import { hex } from '../ghost/ghost.ts';
import type { SimFile } from '../disk/sim-file.ts';
import type { LoggedTxn } from '../ghost/durable-history.ts';
import { decide } from './proposals.ts';

/** A server's memory has come to another transaction. */
export function applied(ghost: Ghost, view: ServerView, zxid: number, digest: bigint): void {
  const before = view.applied;
  view.applied = zxid;
  const isServing = view.leads !== undefined || view.servesOn !== undefined;
  if (isServing && zxid < before) {
    ghost.fail(12, 'local primary order', `${view.sid} goes back from ${hex(before)} to ${hex(zxid)}`);
  }
  if (isServing && zxid > ghost.lastDecided && view.leads !== undefined) decideUpTo(ghost, view, zxid);
  if (isServing && zxid > ghost.lastDecided) {
    ghost.fail(10, 'prefix agreement', `${view.sid} has applied ${hex(zxid)}, decided is ${hex(ghost.lastDecided)}`);
  }
  // A history that is not this one concerns nobody as long as its server does not serve it.
  if (isServing || !view.isDamaged) checkDigest(ghost, view, zxid, digest);
}

/** A leader may apply before it tells anybody: then this is the moment of the decision. */
function decideUpTo(ghost: Ghost, view: ServerView, zxid: number): void {
  const chain: number[] = [];
  for (let at = zxid; at > ghost.lastDecided;) {
    chain.push(at);
    const proposal = ghost.proposals.get(at);
    if (proposal === undefined) break;
    at = proposal.previous;
  }
  for (const at of chain.reverse()) {
    if (ghost.violation === undefined) decide(ghost, at, view.sid);
  }
}

function checkDigest(ghost: Ghost, view: ServerView, zxid: number, digest: bigint): void {
  if (zxid % 4294967296 === 0) return;
  const known = ghost.digests.get(zxid);
  if (known === undefined) ghost.digests.set(zxid, { value: digest, sid: view.sid });
  else if (known.value !== digest) {
    const values = `${digest.toString(16)} on ${view.sid}, ${known.value.toString(16)} on ${known.sid}`;
    ghost.fail(22, 'digest equality', `at ${hex(zxid)}: ${values}`);
  }
}

/** Transactions are not certain to survive on a disk any more. */
export function removed(ghost: Ghost, view: ServerView, txns: readonly LoggedTxn[]): void {
  if (view.isDamaged || view.isAmnesic) return;
  // Wherever a cut stops, the rest is a beginning of the history. Old files go when a snapshot has all.
  const first = Math.min(...txns.map(({ zxid }) => zxid).filter((zxid) => zxid > view.history.base));
  const after = view.history.txns.find(({ zxid }) => zxid > first);
  if (after !== undefined) {
    ghost.fail(17, 'no hole', `${view.sid} has given up ${hex(first)} and still has ${hex(after.zxid)} on its disk`);
    return;
  }
  // The leader may decide with others what it has told this server to cut; then the cut takes nothing that counted.
  const decided = view.decidedAtCut ?? Infinity;
  for (const { zxid, hash } of txns) {
    if (zxid > decided || ghost.decidedHash.get(zxid) !== hash || ghost.has(view, zxid, hash)) continue;
    return lost(ghost, view, zxid);
  }
}

function isCutTooFar(view: ServerView): boolean {
  return !view.isDamaged && !view.isAmnesic && view.history.last < view.heldAtCut;
}

function lost(ghost: Ghost, view: ServerView, zxid: number): void {
  ghost.fail(19, 'TRUNC safety', `${view.sid} has lost ${hex(zxid)}, which was decided`);
}

/** Decided transactions are on the disks of a majority. Destroyed disks are forgiven. */
export function checkDurability(ghost: Ghost): void {
  const last = ghost.decided.at(-1);
  if (last === undefined) return;
  if (ghost.isOnQuorum(last.zxid, last.hash)) return;
  const count = ghost.holders(last.zxid, last.hash);
  ghost.fail(16, 'committed durability', `${hex(last.zxid)} is decided and on ${count} disks, which are no quorum`);
}

/** A snapshot became durable. */
export function snapshotTaken(ghost: Ghost, view: ServerView, zxid: number, digest: bigint | undefined): void {
  ghost.mark('a snapshot is taken', view.history.find(zxid) !== undefined);
  if (view.readOnlySnapshots.has(zxid) && !isSynchronised(ghost, view, zxid))
    return checkUncommitted(ghost, view, zxid);
  // A server that is a majority by itself tells nobody what it has decided. With weights, it may also be a follower.
  if (ghost.hasQuorum((each) => each === view) && !isSynchronised(ghost, view, zxid))
    for (const proposal of ghost.undecidedTo(zxid)) decide(ghost, proposal.zxid, view.sid);
  if (zxid % 4294967296 !== 0 && zxid > ghost.lastDecided && !isSynchronised(ghost, view, zxid)) {
    ghost.fail(
      20,
      'snapshot exactness',
      `${view.sid} has a snapshot at ${hex(zxid)}, decided is ${hex(ghost.lastDecided)}`,
    );
  }
  const known = ghost.digests.get(zxid);
  if (digest !== undefined && known !== undefined && known.value !== digest) {
    ghost.fail(
      20,
      'snapshot exactness',
      `the snapshot of ${view.sid} at ${hex(zxid)} has another digest than ${known.sid} had`,
    );
  }
}

/** A start may load an uncommitted snapshot only while the log still has its transactions. */
function checkUncommitted(ghost: Ghost, { sid, history, isDamaged }: ServerView, zxid: number): void {
  if (
    isDamaged ||
    zxid % 4294967296 === 0 ||
    ghost.decidedHash.has(zxid) ||
    history.base > zxid ||
    history.find(zxid) !== undefined
  )
    return;
  ghost.fail(
    19,
    'TRUNC safety',
    `${sid} has discarded ${hex(zxid)}, and its snapshot of that state appears afterwards`,
  );
}

/** A snapshot has its name for good, and its content is not there. */
export function unreadable(ghost: Ghost, view: ServerView, zxid: number, problem: string): void {
  if (view.isDamaged || view.isAmnesic) return;
  ghost.fail(21, 'a durable state', `the snapshot of ${view.sid} at ${hex(zxid)} cannot be read: ${problem}`);
}

/** The log continues without a gap after the latest snapshot, so the purged files were not needed. */
export function checkRestorable(ghost: Ghost, view: ServerView): void {
  const { base, txns } = view.history;
  if (view.isDamaged || view.isAmnesic) return;
  // Whether a cut or a replacement is complete or interrupted, it takes nothing that was decided.
  if (view.decidedAtCut !== undefined && isCutTooFar(view)) return lost(ghost, view, view.heldAtCut);
  const first = txns.find(({ zxid }) => zxid > base);
  const previous = first && ghost.proposals.get(first.zxid)?.previous;
  if (previous === undefined || previous <= base || view.history.find(previous) !== undefined) return;
  const facts = `the newest snapshot of ${view.sid} is at ${hex(base)}, its log goes on behind ${hex(previous)}`;
  ghost.fail(21, 'a durable state', facts);
}

/** A leader that is about to begin gives its whole history away as a snapshot, which is not decided then. */
function isSynchronised(ghost: Ghost, view: ServerView, zxid: number): boolean {
  const attempts = ghost.attempts.get(view.history.acceptedEpoch)?.values() ?? [];
  return [...attempts].some(({ leader, initialLast }) => leader !== view.sid && zxid <= initialLast);
}

/** The leader of `epoch` tells a learner to cut or replace its history. */
export function toldToCut(ghost: Ghost, view: ServerView, epoch: number): void {
  const decided = (view.decidedAtCut = ghost.decidedBy(epoch));
  view.heldAtCut =
    ghost.decided.findLast(({ zxid, hash }) => zxid <= decided && ghost.has(view, zxid, hash))?.zxid ?? 0;
}

/** A TRUNC takes nothing that was decided. Nothing is left that it was to remove, nor can that come back. */
export function truncated(
  ghost: Ghost,
  view: ServerView,
  to: number,
  names: Iterable<readonly [string, SimFile]>,
): void {
  const { history } = view;
  if (isCutTooFar(view)) return lost(ghost, view, view.heldAtCut);
  // No cut leads into the middle of a snapshot. The server keeps its history then, and must not go on with it (rule 7).
  const hasBase = history.snapshots.some((zxid) => zxid <= to);
  const isReachable = history.snapshots.includes(to) || (hasBase && history.find(to) !== undefined);
  if (history.base > to && !isReachable) return;
  for (const [name, file] of names) {
    const match = /^\/data\/(?:snapshot|log)\.([0-9a-f]+)$/.exec(name);
    if (match === null) continue;
    const isBehind = Number.parseInt(match[1], 16) > to;
    if (!isBehind && file.durableSize <= file.size) continue;
    const what = isBehind ? name : `the end of ${name}`;
    ghost.fail(19, 'TRUNC safety', `${view.sid} was cut to ${hex(to)}, and ${what} is still on its disk`);
  }
}

/** In the end: what a restart would find is what there was in memory. */
export function checkRestart(ghost: Ghost, sid: number, zxid: number, digest: bigint): void {
  const known = ghost.digests.get(zxid);
  if (known === undefined || known.value === digest) return;
  ghost.fail(20, 'snapshot exactness', `a restart of ${sid} would find another tree at ${hex(zxid)}`);
}

/** At the end, or whenever somebody looks: a readable state is on every disk (21). */
export function checkStart(ghost: Ghost, view: ServerView, last: number): void {
  if (view.isDamaged || last === view.history.last) return;
  ghost.fail(17, 'no hole', `${view.sid} starts with ${hex(last)}, its disk ends at ${hex(view.history.last)}`);
}
