// The configuration that a leader has proposed and not decided yet. There is never more than one: everything from its
// transaction on needs quorums of both, the present one and this.

import { EnsembleConfigError, errorCodes } from '@corral/protocol';
import type { EnsembleConfig, Zxid } from '@corral/protocol';
import { invariant } from '../../base/invariant.ts';
import type { Known } from '../member-state.ts';
import { QuorumVerifier } from '../quorum.ts';
import { isFollowed } from './learner-progress.ts';
import type { LearnerProgress } from './learner-progress.ts';
import { nextConfig } from './reconfiguration.ts';
import type { ReconfigRequest } from './reconfiguration.ts';

interface ProposedConfig {
  readonly zxid: Zxid;
  readonly config: EnsembleConfig;
}

export class PendingConfig {
  readonly #known: Known;
  readonly #learners: ReadonlyMap<number, LearnerProgress>;
  #proposed: ProposedConfig | undefined;

  constructor(known: Known, learners: ReadonlyMap<number, LearnerProgress>) {
    this.#known = known;
    this.#learners = learners;
  }

  get proposed(): ProposedConfig | undefined {
    return this.#proposed;
  }

  /** The configuration that is asked for with the version `zxid`, or the error code that refuses it. */
  plan(request: ReconfigRequest, expectedVersion: bigint, zxid: Zxid): EnsembleConfig | number {
    const { quorums, options } = this.#known;
    const current = quorums.committed.config;
    if (this.#proposed !== undefined || quorums.lastSeen !== undefined) return errorCodes.ReconfigInProgress;
    if (expectedVersion !== -1n && expectedVersion !== BigInt(current.version)) return errorCodes.BadVersion;
    try {
      const config = { ...nextConfig(current, request), version: zxid };
      const verifier = new QuorumVerifier(config);
      if (verifier.voters.length < (options.standaloneEnabled ? 2 : 1)) {
        throw new EnsembleConfigError('fewer than two voters would be left, and standaloneEnabled=true');
      }
      return verifier.isQuorum((sid) => sid === options.sid || isFollowed(this.#learners, sid))
        ? config
        : errorCodes.NewConfigNoQuorum;
    } catch (error) {
      if (!(error instanceof EnsembleConfigError)) throw error;
      this.#known.note('warn', 'a reconfiguration was refused', { reason: error.message });
      return errorCodes.BadArguments;
    }
  }

  propose(zxid: Zxid, config: EnsembleConfig): void {
    invariant(this.#proposed === undefined, 'one configuration is decided before the next is proposed', { zxid });
    this.#proposed = { zxid, config };
    invariant(config.version === zxid, 'the version of a configuration is the zxid of its proposal');
  }

  decided(): void {
    invariant(this.#proposed !== undefined, 'only a proposed configuration is decided');
    this.#proposed = undefined;
  }

  /** The leader under the new configuration: this server while it can, else the voter that has accepted most. */
  designate({ members }: EnsembleConfig): number {
    const { sid } = this.#known.options;
    if (members.get(sid)?.role === 'participant') return sid;
    let best: LearnerProgress | undefined;
    for (const learner of this.#learners.values()) {
      if (members.get(learner.sid)?.role !== 'participant' || !learner.isForwarded) continue;
      if (best === undefined || learner.acked > best.acked) best = learner;
    }
    return best?.sid ?? sid;
  }
}
