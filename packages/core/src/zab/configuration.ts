// A member's active configuration and, during a reconfiguration, the proposed one. Each is stored in a file.
//
// The proposed configuration tracks the history. A leader that misses one in its history would ignore voters that may
// have committed without it. A leader that keeps a truncated one would wait for, or add, voters that were never agreed.
// So the file is written before the history gains the configuration, and corrected after a truncation.
//
// The active configuration is never older than the predecessor of an uncommitted one. Otherwise a server could lead
// with quorums of an obsolete and the proposed configuration, while the real voters have another leader.
//
// A member that cannot write its files skips every version that lists its own members: the quorums are the same, and an
// adopted version would go back at the next start. It treats other members as any server does. That write fails, and
// halts it before it acknowledges them.

import { EnsembleConfigError, epochOf, parseEnsembleConfig, sameMembers } from '@corral/protocol';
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
  /** The proposed configuration. Ignored unless it is newer than `#active`. */
  #next: EnsembleConfig;
  /**
   * A configuration learned from election notifications and not yet confirmed by a leader. Overrides `#active`, in
   * memory only.
   */
  #unconfirmed: EnsembleConfig | undefined;
  /**
   * The newest version known to list the members of `#active`. Defined only while this member cannot write its files, and
   * has met no other members.
   */
  #skipped: Zxid | undefined;
  /** While `#active` has no version: the first version that another member has stored for the same members. */
  #numbered: Zxid | undefined;
  readonly #keep: (which: 'next' | 'active', config: EnsembleConfig) => void;

  /** `keep` writes a configuration file. It is called after `quorums` is updated. */
  constructor(
    options: Pick<
      EnsembleOptions,
      'config' | 'nextConfig' | 'overruledVersion' | 'reconfigEnabled' | 'isConfigReadOnly'
    >,
    keep: (which: 'next' | 'active', config: EnsembleConfig) => void,
  ) {
    this.#active = options.config;
    if (options.isConfigReadOnly === true) this.#skipped = options.config.version;
    const next = options.nextConfig ?? options.config;
    this.#next = this.#skips(next) ? options.config : next;
    this.quorums = new Quorums(this.#active, this.#next);
    this.#isFixed = !options.reconfigEnabled;
    this.#overruled = options.overruledVersion;
    this.#keep = keep;
  }

  /** True if a learner with this version may know of other members than this server does. */
  isBehind(version: number): boolean {
    if (this.#isFixed || version <= this.quorums.newest.version || version === this.#numbered) return false;
    // The start of an epoch only numbers the members that the operator has listed.
    return this.#skipped === undefined || (version > this.#skipped && !isEpochStart(version));
  }

  /**
   * Notes the version in a member's notification if it lists the same members, because a restart forgets what was skipped.
   * Unlike an adoption, that changes no quorum, so one member's word is enough. It may be the only one that has the version,
   * also after this member's files have become writable.
   */
  announced(text: string | undefined): void {
    const isUnnumbered = !this.#isFixed && this.#active.version === 0;
    if ((this.#skipped === undefined && !isUnnumbered) || text === undefined) return;
    try {
      const config = parseEnsembleConfig(text);
      if (!sameMembers(config, this.#active)) return;
      if (this.#skipped !== undefined && config.version > this.#skipped) this.#skipped = config.version;
      if (isUnnumbered && config.version > 0 && isEpochStart(config.version)) this.#numbered = config.version;
    } catch (error) {
      if (!(error instanceof EnsembleConfigError)) throw error; // the election reports a malformed one
    }
  }

  /** Records a proposed configuration if it is newer. Call before logging the transaction or snapshot that holds it. */
  propose(config: EnsembleConfig): void {
    if (config.version > this.#next.version) this.#setNext(config);
  }

  /** Activates `config` because its successor is proposed, which a leader does only after committing `config`. */
  precedes(config: EnsembleConfig): void {
    if (this.#isFixed) return;
    if (config.version > this.#active.version && config.version !== this.#overruled) this.#setActive(config);
  }

  /**
   * After a start or truncation, replaces a proposed configuration beyond `last` by the newest one left in the history.
   * An ensemble's first configuration stays: its version is the start of an epoch, and it is in no log.
   */
  forgetBeyond(last: Zxid, newestLeft: () => EnsembleConfig | undefined): void {
    const { version } = this.#next;
    if (version <= last || version <= this.#active.version || isEpochStart(version)) return;
    const left = newestLeft();
    const binds = left !== undefined && left.version <= last && left.version !== this.#overruled;
    this.#setNext(binds ? left : this.#active);
  }

  /** Adopts the configuration in NEWLEADER. It overrides any proposal from before `epoch`, which the leader lacks. */
  adopt(config: EnsembleConfig, epoch: Epoch): void {
    if (epochOf(this.#next.version) < epoch) this.#setNext(config);
    else this.propose(config);
  }

  /** Uses a configuration learned from election notifications, without storing it. */
  adoptUnconfirmed(config: EnsembleConfig): void {
    if (this.#isFixed || config.version <= this.quorums.committed.version || this.#skips(config)) return;
    this.#unconfirmed = config;
    this.quorums = new Quorums(config, this.#next);
  }

  activate(config: EnsembleConfig): void {
    if (this.#isFixed || config.version <= this.#active.version) return;
    if (config.version >= this.quorums.committed.version) this.#setActive(config);
  }

  /** True for a newer version that this member does without. The first one with other members ends all skipping. */
  #skips(config: EnsembleConfig): boolean {
    if (this.#skipped === undefined || config.version <= this.#active.version) return false;
    if (!sameMembers(config, this.#active)) this.#skipped = undefined;
    else if (config.version > this.#skipped) this.#skipped = config.version;
    return this.#skipped !== undefined;
  }

  #setActive(config: EnsembleConfig): void {
    if (this.#skips(config)) return;
    if (this.#unconfirmed !== undefined && this.#unconfirmed.version <= config.version) this.#unconfirmed = undefined;
    invariant(config.version > this.#active.version, 'the version of the active configuration only grows');
    this.#active = config;
    this.quorums = new Quorums(this.#unconfirmed ?? config, this.#next);
    this.#keep('active', config);
  }

  /**
   * Sets the proposed configuration. To drop one, its file is overwritten with the active configuration; otherwise the
   * next start would load the proposal again.
   */
  #setNext(config: EnsembleConfig): void {
    const newer = (one: EnsembleConfig): EnsembleConfig => (one.version > this.#active.version ? one : this.#active);
    const next = newer(config);
    if (this.#isFixed || next.version === newer(this.#next).version || this.#skips(next)) return;
    this.#next = next;
    this.quorums = new Quorums(this.#unconfirmed ?? this.#active, next);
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
