// The configuration of a member: the one in force and a newer one that is proposed, each kept in a file of the host.
//
// The proposed one follows the history. A server that leads without a configuration of its history ignores voters that may
// have gone on without it. A server that keeps one that was cut waits for voters that nobody has chosen, or brings them in.
// So the file is written before the history gains the configuration, and corrected after the history has lost it.
//
// The one in force is never older than the predecessor of a proposal that may still be given up. A server that skipped it
// could lead with quorums of an old configuration and of the proposed one, beside the voters that are really in charge.

import { epochOf } from '@corral/protocol';
import type { EnsembleConfig, Epoch, Zxid } from '@corral/protocol';
import { invariant } from '../base/invariant.ts';
import { isEpochStart } from './history.ts';
import type { History } from './history.ts';
import { Quorums } from './quorum.ts';
import type { Application, EnsembleOptions } from './zab.ts';

export class Configuration {
  quorums: Quorums;
  readonly #isFixed: boolean;
  readonly #overruled: Zxid | undefined;
  #active: EnsembleConfig;
  /** Counts only while it is newer than the active one. */
  #next: EnsembleConfig;
  /** In force in memory only: others say so, and no leader has confirmed it. */
  #hearsay: EnsembleConfig | undefined;
  readonly #keep: (which: 'next' | 'active', config: EnsembleConfig) => void;

  /** `keep` writes the file; the quorums are those of the change by then. */
  constructor(
    options: Pick<EnsembleOptions, 'config' | 'nextConfig' | 'overruledVersion' | 'reconfigEnabled'>,
    keep: (which: 'next' | 'active', config: EnsembleConfig) => void,
  ) {
    this.#active = options.config;
    this.#next = options.nextConfig ?? options.config;
    this.quorums = new Quorums(this.#active, this.#next);
    this.#isFixed = !options.reconfigEnabled;
    this.#overruled = options.overruledVersion;
    this.#keep = keep;
  }

  /** The history is about to gain this configuration. */
  propose(config: EnsembleConfig): void {
    if (config.version > this.#next.version) this.#setNext(config);
  }

  /** The history is about to gain the successor of this configuration, and a leader proposes that only after a decision. */
  precedes(config: EnsembleConfig): void {
    if (this.#isFixed) return;
    if (config.version > this.#active.version && config.version !== this.#overruled) this.#setActive(config);
  }

  /**
   * The history ends at `last`, after a start or a cut. A proposal beyond that gives way to the newest configuration that is
   * left. The first configuration of an ensemble stays: its version is the start of an epoch, and it is in nobody's log.
   */
  forgetBeyond(last: Zxid, newestLeft: () => EnsembleConfig | undefined): void {
    const { version } = this.#next;
    if (version <= last || version <= this.#active.version || isEpochStart(version)) return;
    const left = newestLeft();
    const binds = left !== undefined && left.version <= last && left.version !== this.#overruled;
    this.#setNext(binds ? left : this.#active);
  }

  /** The history is now that of the leader of `epoch`, which holds nothing newer than `config` from earlier epochs. */
  adopt(config: EnsembleConfig, epoch: Epoch): void {
    if (epochOf(this.#next.version) < epoch) this.#setNext(config);
    else this.propose(config);
  }

  /** Brings into force what others say is in force, as long as this server runs. */
  believe(config: EnsembleConfig): void {
    if (this.#isFixed || config.version <= this.quorums.committed.version) return;
    this.#hearsay = config;
    this.quorums = new Quorums(config, this.#next);
  }

  activate(config: EnsembleConfig): void {
    if (this.#isFixed || config.version <= this.#active.version) return;
    if (config.version >= this.quorums.committed.version) this.#setActive(config);
  }

  #setActive(config: EnsembleConfig): void {
    if (this.#hearsay !== undefined && this.#hearsay.version <= config.version) this.#hearsay = undefined;
    invariant(config.version > this.#active.version, 'the version of the active configuration only grows');
    this.#active = config;
    this.quorums = new Quorums(this.#hearsay ?? config, this.#next);
    this.#keep('active', config);
  }

  /** A proposal is dropped by overwriting its file with the active configuration, or it would be back at the next start. */
  #setNext(config: EnsembleConfig): void {
    const newer = (one: EnsembleConfig): EnsembleConfig => (one.version > this.#active.version ? one : this.#active);
    const next = newer(config);
    if (this.#isFixed || next.version === newer(this.#next).version) return;
    this.#next = next;
    this.quorums = new Quorums(this.#hearsay ?? this.#active, next);
    this.#keep('next', next);
  }
}

/** The newest configuration in a history: in a transaction that is not applied yet, or else in the state. */
export function newestConfigIn(history: History, app: Application): EnsembleConfig | undefined {
  for (let at = history.length - 1; at >= history.indexAfter(app.applied); at--) {
    const config = app.configOf(history.at(at)!);
    if (config !== undefined) return config;
  }
  return app.appliedConfig;
}
