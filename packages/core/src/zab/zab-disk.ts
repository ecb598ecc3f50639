// Zab's disk operations: batched log appends, epoch files, truncation and snapshot installation. The state in memory is
// updated when an operation completes, even if the role has changed.

import { epochOf, formatZxid, zxidHex, zxidZero } from '@corral/protocol';
import type { EnsembleConfig, Epoch, JuteWriter, Zxid } from '@corral/protocol';
import type { Aside, DiskOp, EnsembleHost, Entry } from '../contract/effects.ts';
import { invariant } from '../base/invariant.ts';
import type { Fork } from '../base/beginning.ts';
import type { Divergence } from './divergence.ts';
import { DiskOps } from './disk-ops.ts';
import type { MemberState } from './member-state.ts';
import { LogBatches } from './log-batches.ts';
import { batchBytesMax } from './queue-limits.ts';
import type { SnapData } from './snap-data.ts';
import type { Application, IncomingSnapshot } from './zab.ts';

const keys = { acceptedEpoch: 'accepted', currentEpoch: 'current', historyId: 'historyId' } as const;

export interface ZabDiskParts {
  readonly host: EnsembleHost;
  readonly local: MemberState;
  readonly app: Application;
  readonly divergence: Divergence;
  /** Nothing is on disk: a snapshot has to come before the first log record. */
  readonly isEmpty: boolean;
  /** Frames a payload as a log record, and returns the offset of the payload. */
  readonly frame: (out: JuteWriter, payload: Uint8Array) => number;
  readonly requestTurn: () => void;
  /** Everything that was logged up to zxid is durable. */
  readonly accepted: (zxid: Zxid) => void;
  /** Called after a TRUNC or SNAP has taken effect on disk and in memory. */
  readonly replaced: () => void;
}

export class ZabDisk {
  readonly #parts: ZabDiskParts;
  readonly #local: MemberState;
  readonly #ops = new DiskOps();
  readonly batches: LogBatches;
  #needsSnapshot: boolean;

  constructor(parts: ZabDiskParts) {
    const { host, accepted } = parts;
    this.#parts = parts;
    this.#local = parts.local;
    this.#needsSnapshot = parts.isEmpty;
    this.batches = new LogBatches(
      {
        probe: host.probe,
        append: (op, first, bytes, count) => host.append(op, first, bytes, count),
        requestTurn: parts.requestTurn,
      },
      () => this.#ops.next(),
      (zxid) => {
        accepted(zxid);
        if (this.batches.idle) this.#ops.logged();
      },
      () => this.#local.history.base,
      batchBytesMax(parts.local.options.commitLogBytes),
      parts.local.thresholds.segmentBytes,
    );
  }

  /** Sequence number of the last completed disk operation; all earlier ones are complete too. */
  get durable(): DiskOp {
    return this.#ops.durable;
  }

  get isIdle(): boolean {
    return this.batches.idle && this.#ops.areDone;
  }

  /** Cancels the previous role's pending callbacks for disk operations. */
  roleChanged(): void {
    this.#ops.roleChanged();
    this.#local.diskAllowanceMs = 0;
  }

  finished(op: DiskOp): void {
    this.#ops.finished(op);
  }

  appended(op: DiskOp): void {
    this.#ops.finished(op);
    this.batches.appended(op);
  }

  /** Appends a transaction that arrived as bytes to history and log; `payload` is copied. */
  log(zxid: Zxid, payload: Uint8Array): Entry {
    const out = this.batches.log(zxid);
    this.#local.stats.proposalsReceived++;
    const start = this.#parts.frame(out, payload);
    const entry = { zxid, payload: out.bytes.subarray(start, start + payload.length) };
    this.#local.history.append(entry);
    return entry;
  }

  /** Calls back when everything logged so far is durable. */
  whenLogged(then: () => void): void {
    if (this.batches.idle) then();
    else this.#ops.whenLogged(then);
  }

  /**
   * Writes a synchronized learner's currentEpoch. That restores its vote even if the role has ended meanwhile: a
   * restart would restore it too, and the others may need it for a quorum.
   */
  enterEpoch(epoch: Epoch, then: () => void): void {
    this.writeEpoch('currentEpoch', epoch, then, () => this.#local.vote.restore('synchronized'));
  }

  /** Writes an epoch file. Once it is durable, `record` always runs; `then` runs only if the role is unchanged. */
  writeEpoch(file: keyof typeof keys, value: number, then: () => void, record: () => void = nothing): void {
    const { accepted, current } = this.#local.epochs;
    if (file === 'acceptedEpoch') invariant(value > accepted, 'acceptedEpoch only increases', { value, accepted });
    if (file === 'currentEpoch')
      invariant(value >= current && value <= accepted, 'currentEpoch only grows, up to acceptedEpoch', {
        value,
        accepted,
      });
    const began = this.#local.now;
    const op = this.#ops.start(() => {
      if (file === 'acceptedEpoch') this.#local.epochAccepted(began);
      this.#local.epochs[keys[file]] = value;
      record();
    }, then);
    this.#parts.host.writeEpoch(op, file, value);
  }

  /** Makes the next start wait for a vote. A server without a snapshot does so anyway. */
  markNoVote(): void {
    if (!this.#needsSnapshot) this.#parts.host.markNoVote(this.#ops.start(nothing));
  }

  /** Records whether this server is the only voter, before any later transaction is logged. */
  recordVoters(): void {
    const { epochs, quorums, options } = this.#local;
    const epoch = quorums.voters.every((sid) => sid === options.sid) ? epochs.current : 0;
    if (epoch === (epochs.onlyVoter ?? 0)) return;
    epochs.onlyVoter = epoch;
    this.#parts.host.writeEpoch(this.#ops.start(nothing), 'onlyVoter', epoch);
  }

  writeRoster(text: string): void {
    this.#parts.host.writeRoster(this.#ops.start(nothing), text);
  }

  writeConfig(which: 'next' | 'active', config: EnsembleConfig): void {
    this.#parts.host.writeConfig(this.#ops.start(nothing), which, config);
  }

  /** Truncates the history after `zxid`, if possible. The caller must check `history.last` in `then`. */
  truncate(zxid: Zxid, then: () => void): void {
    invariant(this.batches.idle, 'a log is not truncated while it is written', { zxid });
    const { history } = this.#local;
    const isInMemory = zxid >= history.base;
    const mustReload = !isInMemory || zxid < this.#parts.app.applied;
    const goOn = this.#ops.inThisRole(then);
    const op = this.#ops.start(
      () => {
        if (isInMemory) history.cut(zxid);
        if (mustReload) this.#reload(goOn);
        else this.#parts.replaced();
      },
      () => {
        if (!mustReload) then();
      },
    );
    this.#parts.host.truncate(op, zxid, this.#isFromThisLeader(zxid) ? undefined : this.#aside('TRUNC', zxid));
  }

  /** True if the current leader proposed all transactions after `zxid`, so that it still has them. */
  #isFromThisLeader(zxid: Zxid): boolean {
    const { history, epochs } = this.#local;
    if (zxid >= history.last) return true;
    // After a restart nothing is known to be committed, and a restored ensemble may have used the epoch again.
    if (history.committed === zxidZero || zxid < history.base) return false;
    return epochOf(history.at(history.indexAfter(zxid))!.zxid) === epochs.accepted;
  }

  /**
   * Keeps a history that has transactions which the leader lacks. By Zab they are uncommitted, but only if no quorum
   * has lost data, and this server cannot know that.
   */
  #aside(kind: 'TRUNC' | 'SNAP', to: Zxid, fork?: Fork): Aside {
    const { last } = this.#local.history;
    const name = `discarded-${zxidHex(last)}`;
    const meaning =
      epochOf(last) === 0 || epochOf(last) === this.#local.epochs.onlyVoter
        ? 'They were committed by a standalone server or a lone voter, and the ensemble does not serve them'
        : 'After a leader failure they are uncommitted; after a restore or a loss of data they may be the only copy';
    const what = `${kind} to ${formatZxid(to)} removes transactions up to ${formatZxid(last)} that the leader may lack`;
    this.#local.note('warn', `${what}: they are kept in version-2/${name}. ${meaning}`);
    const aside = { name, isSuspect: false };
    if (kind === 'TRUNC') return { ...aside, isTail: this.#isTailAfter(to) };
    return fork !== undefined && fork.zxid <= to && this.#isTailAfter(fork.zxid) ? { ...aside, fork } : aside;
  }

  /** True if there are transactions after `zxid`, and none of them is known to be committed. */
  #isTailAfter(zxid: Zxid): boolean {
    const { history } = this.#local;
    if (zxid >= history.last || zxid < history.committedTxn) return false;
    // A leader proposes only after it has committed the earlier epochs.
    const first = zxid >= history.base ? history.zxidAt(history.indexAfter(zxid)) : zxid;
    return epochOf(first) > 0 && epochOf(first) === epochOf(history.last);
  }

  /** Reloads a tree that has dropped its values for a SNAP, which was then interrupted. */
  restoreTree(): void {
    const { history } = this.#local;
    const { last } = history;
    this.#local.note('warn', 'the SNAP was interrupted after the tree had dropped its values: reloading it from disk');
    this.#reload(() => {
      invariant(history.last === last, 'the files on disk hold the whole history', { last, onDisk: history.last });
    });
  }

  /** Replaces the state in memory by that on disk. */
  #reload(then: () => void): void {
    const reload = this.#parts.app.reload();
    const op = this.#ops.start(() => {
      this.#local.restoreHistory(reload.adopt());
      this.#parts.replaced();
    }, then);
    // A file that was missing at the start has cost the vote already.
    const needsAllFiles = !this.#local.vote.isSuspendedFor('unverified');
    this.#parts.host.reload(op, () => reload.makeTarget(), needsAllFiles);
  }

  /** Replaces the local state with a leader's snapshot. */
  install(snapshot: IncomingSnapshot, zxid: Zxid, then: () => void, { includesLearner, fork }: SnapData = {}): void {
    invariant(this.batches.idle, 'a history is not replaced while it is written', { zxid });
    const { host, app, divergence } = this.#parts;
    const { history, replacement, vote, epochs } = this.#local;
    const adopt = (): void => {
      snapshot.adopt();
      history.reset(zxid);
      this.#needsSnapshot = false;
      replacement.isRequested = false;
      replacement.uncut = undefined;
      divergence.replaced();
      this.#parts.replaced();
    };
    const source = snapshot.source(zxid);
    const shared = includesLearner === true ? history.last : zxidZero;
    const hasLast = shared >= history.last || (epochOf(zxid) === epochOf(history.last) && zxid >= history.last);
    // The tree does not show logged transactions that are not applied yet.
    const isTailKept = hasLast || this.#isFromThisLeader(app.applied);
    let aside: Aside | undefined;
    if (divergence.mustKeep) aside = { name: `differing-${zxidHex(history.last)}`, isSuspect: true };
    else if (history.last !== zxidZero && !(isTailKept && snapshot.supersedesLocal(shared)))
      aside = this.#aside('SNAP', zxid, fork);
    let kept = -1;
    if (!divergence.mustKeep && history.last !== zxidZero)
      kept = hasLast && aside === undefined ? Infinity : snapshot.lastShared(aside === undefined);
    // The snapshot erases the signs of a loss, but lacks the outstanding proposals that this server may have acknowledged.
    if (!vote.isHeld && epochs.current > 0) host.markNoVote(this.#ops.start(nothing));
    host.installSnapshot(this.#ops.start(adopt, then), source, aside, kept);
  }

  /** Writes an empty snapshot if there is none, because recovery refuses a log without a snapshot. */
  ensureSnapshot(then: () => void): void {
    if (!this.#needsSnapshot) return then();
    const op = this.#ops.start(() => (this.#needsSnapshot = false), then);
    this.#parts.host.installSnapshot(op, this.#parts.app.snapshot('file'), undefined);
  }
}

const nothing = (): void => undefined;
