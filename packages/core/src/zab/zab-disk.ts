// The disk as Zab uses it: transactions go to the log in batches, and everything else is an operation of its own. The
// state in memory changes once the disk is done, whatever role this server has by then.

import { zxidHex } from '@corral/protocol';
import type { EnsembleConfig, Epoch, JuteWriter, Zxid } from '@corral/protocol';
import type { DiskOp, EnsembleHost, Entry, EpochFile } from '../contract/effects.ts';
import { invariant } from '../base/invariant.ts';
import type { Differences } from './divergence.ts';
import { DiskOps } from './disk-ops.ts';
import type { Known } from './member-state.ts';
import { LogBatches } from './log-batches.ts';
import type { Application, IncomingSnapshot } from './zab.ts';

const keys = { acceptedEpoch: 'accepted', currentEpoch: 'current', historyId: 'historyId' } as const;

export interface ZabDiskParts {
  readonly host: EnsembleHost;
  readonly known: Known;
  readonly app: Application;
  readonly differences: Differences;
  /** Nothing is on disk: a snapshot has to come before the first log record. */
  readonly isEmpty: boolean;
  /** Frames a payload as a log record; returns where the payload lies. */
  readonly frame: (out: JuteWriter, payload: Uint8Array) => number;
  readonly requestTurn: () => void;
  /** Everything that was logged up to zxid is durable. */
  readonly accepted: (zxid: Zxid) => void;
  /** The history was cut or replaced, on disk and in memory. */
  readonly replaced: () => void;
}

export class ZabDisk {
  readonly #parts: ZabDiskParts;
  readonly #known: Known;
  readonly #ops = new DiskOps();
  readonly batches: LogBatches;
  #needsBase: boolean;

  constructor(parts: ZabDiskParts) {
    const { host, accepted } = parts;
    this.#parts = parts;
    this.#known = parts.known;
    this.#needsBase = parts.isEmpty;
    this.batches = new LogBatches(
      {
        append: (op, first, bytes, count) => host.append(op, first, bytes, count),
        requestTurn: parts.requestTurn,
      },
      () => this.#ops.next(),
      (zxid) => {
        accepted(zxid);
        if (this.batches.idle) this.#ops.logged();
      },
    );
  }

  /** Last operation reported done, all before it included. */
  get durable(): DiskOp {
    return this.#ops.durable;
  }

  get isIdle(): boolean {
    return this.batches.idle && this.#ops.areDone;
  }

  /** Another role begins: the `then` of what the last one asked for is skipped. */
  nextTerm(): void {
    this.#ops.nextTerm();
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
    this.#known.stats.proposalsReceived++;
    const start = this.#parts.frame(out, payload);
    const entry = { zxid, payload: out.bytes.subarray(start, start + payload.length) };
    this.#known.history.append(entry);
    return entry;
  }

  /** Calls back when everything logged so far is durable. */
  whenLogged(then: () => void): void {
    if (this.batches.idle) then();
    else this.#ops.whenLogged(then);
  }

  /**
   * A learner has the history of this epoch's leader. Its vote returns with the write, even if the role has ended by then:
   * a restart would give it back too, and the others may need it for a quorum.
   */
  enterEpoch(epoch: Epoch, then: () => void): void {
    this.writeEpoch('currentEpoch', epoch, then, () => (this.#known.isUnknown = false));
  }

  /** `record` runs once the file is durable, in any role; `then` only in the role that asked. */
  writeEpoch(file: EpochFile, value: number, then: () => void, record: () => void = nothing): void {
    const { accepted, current } = this.#known.epochs;
    if (file === 'acceptedEpoch') invariant(value > accepted, 'a promise is not taken back', { value, accepted });
    if (file === 'currentEpoch')
      invariant(value >= current && value <= accepted, 'an epoch is promised before it is entered', {
        value,
        accepted,
      });
    const op = this.#ops.start(() => {
      this.#known.epochs[keys[file]] = value;
      record();
    }, then);
    this.#parts.host.writeEpoch(op, file, value);
  }

  writeRoster(text: string): void {
    this.#parts.host.writeRoster(this.#ops.start(nothing), text);
  }

  writeConfig(which: 'next' | 'active', config: EnsembleConfig): void {
    this.#parts.host.writeConfig(this.#ops.start(nothing), which, config);
  }

  /** Cuts the history behind `zxid`, as far as that is possible: `history` says where it ends then. */
  truncate(zxid: Zxid, then: () => void): void {
    invariant(this.batches.idle, 'a log is not cut while it is written', { zxid });
    const { history } = this.#known;
    const isInMemory = zxid >= history.base;
    const mustReload = !isInMemory || zxid < this.#parts.app.applied;
    const goOn = this.#ops.inThisTerm(then);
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
    this.#parts.host.truncate(op, zxid);
  }

  /** Memory has what was cut: it is dropped and restored from the disk. */
  #reload(then: () => void): void {
    const reload = this.#parts.app.reload();
    const op = this.#ops.start(() => {
      this.#known.restoreHistory(reload.adopt());
      this.#parts.replaced();
    }, then);
    this.#parts.host.reload(op, () => reload.makeTarget());
  }

  /** Puts a leader's state in the place of the one here. */
  install(snapshot: IncomingSnapshot, zxid: Zxid, then: () => void): void {
    invariant(this.batches.idle, 'a history is not replaced while it is written', { zxid });
    const { host, differences } = this.#parts;
    const { history, replacement } = this.#known;
    const adopt = (): void => {
      snapshot.adopt();
      history.reset(zxid);
      this.#needsBase = false;
      replacement.cause = replacement.uncut = undefined;
      differences.replaced();
      this.#parts.replaced();
    };
    const op = this.#ops.start(adopt, then);
    const aside = differences.mustKeep ? `differing-${zxidHex(history.last)}` : undefined;
    host.installSnapshot(op, snapshot.source(zxid), aside);
  }

  /** A leader of a new ensemble begins with a snapshot of nothing: a log alone would not be trusted. */
  secureBase(then: () => void): void {
    if (!this.#needsBase) return then();
    const op = this.#ops.start(() => (this.#needsBase = false), then);
    this.#parts.host.installSnapshot(op, this.#parts.app.snapshot('file'), undefined);
  }
}

const nothing = (): void => undefined;
