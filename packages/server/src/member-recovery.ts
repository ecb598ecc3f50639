// Restores the vote of a running member for `corral cluster recover`: reports what remains of its history, stops the
// server and repairs its files. run.ts then starts it again.

import { randomUUID } from 'node:crypto';
import { planVote } from '@corral/doctor';
import type { PlannedVote, VoteTerms } from '@corral/doctor';
import { lacksVote } from '@corral/member';
import type { RemainingHistory, RestoreRequest, ServerStatus, VoteRecovery } from '@corral/member';
import type { Logger } from '@corral/platform';
import { formatZxid } from '@corral/protocol';
import { lockDataDirs } from '@corral/storage';

/** Lets a response leave before the server stops, or blocks to read its files. */
const responseMs = 50;
/** Epochs never decrease, so a mistyped one could exhaust them. */
const epochRaiseMax = 65_536;

type Examined = RemainingHistory | string;
type Facts = Pick<ServerStatus, 'config' | 'ensemble'>;

export class MemberRecovery implements VoteRecovery {
  readonly startId: string = randomUUID();
  readonly #facts: Facts;
  readonly #stop: () => Promise<void>;
  readonly #logger: Logger;
  /** Anybody may ask for the remaining history, so the files are read once per `#position`. */
  #examined: { readonly position: string; readonly result: Examined } | undefined;
  #timer: NodeJS.Timeout | undefined;
  #accepted: { readonly position: string; readonly zxid: number; readonly terms: VoteTerms } | undefined;

  constructor(facts: Facts, stop: () => Promise<void>, logger: Logger) {
    this.#facts = facts;
    this.#stop = stop;
    this.#logger = logger;
  }

  /** True if the server stops for `repair`. */
  get isRequested(): boolean {
    return this.#accepted !== undefined;
  }

  remaining(): RemainingHistory | string | undefined {
    if (this.#refusal !== undefined) return undefined;
    if (this.#cached === undefined && this.#timer === undefined)
      this.#timer = setTimeout(() => {
        this.#timer = undefined;
        if (this.#refusal === undefined && this.#cached === undefined) this.#examine();
      }, responseMs).unref();
    return this.#cached;
  }

  restore({ zxid, epoch, follows, dryRun }: RestoreRequest): RemainingHistory | string {
    const left = this.#refusal ?? this.#examine();
    if (typeof left === 'string') return left;
    if (zxid !== undefined && zxid !== left.zxid) return changed(left.zxid, zxid);
    const { sid, acceptedEpoch, guards } = this.#facts.ensemble()!;
    // Only `initialize` has the checks for starting a new history.
    if (guards.status().obstacles.some(({ kind }) => kind === 'newEnsemble'))
      return `server ${sid} is empty and has seen no voter with data: check the election ports, and try again`;
    const limit = acceptedEpoch + epochRaiseMax;
    if (epoch > limit) return `epoch ${epoch} is too far above this server's acceptedEpoch (limit: ${limit})`;
    if (dryRun) return left;
    this.#accepted = { position: this.#position, zxid: left.zxid, terms: { epochMin: epoch, follows } };
    this.#logger.warn({ zxid: formatZxid(left.zxid) }, 'an operator restores the vote of this server: restarting');
    setTimeout(() => void this.#stop(), responseMs);
    return left;
  }

  /** Repairs the files of the stopped server. After a failure it starts without a vote, as before. */
  async repair(): Promise<void> {
    const { position, zxid, terms } = this.#accepted!;
    const { dataDir, dataLogDir } = this.#facts.config;
    let unlock: (() => void) | undefined;
    try {
      if (position !== this.#position) throw new Error('a leader has begun to synchronize this server');
      unlock = await lockDataDirs([dataDir, dataLogDir]);
      const plan = this.#plan(terms);
      if (plan.zxid !== zxid) throw new Error(changed(plan.zxid, zxid));
      plan.apply();
      const { actions, losses } = plan.repair;
      this.#logger.warn({ actions, losses }, 'the vote of this server is restored');
    } catch (error) {
      this.#logger.error({ reason: (error as Error).message }, 'the vote of this server could not be restored');
    } finally {
      unlock?.();
    }
  }

  get #refusal(): string | undefined {
    const ensemble = this.#facts.ensemble();
    if (ensemble === undefined) return 'a standalone server needs no vote';
    const { sid, leader, guards } = ensemble;
    const { hasVote, obstacles } = guards.status();
    if (leader === undefined && !lacksVote(ensemble))
      return `server ${sid} ${hasVote ? 'has a vote' : 'is not a voter'}`;
    // The phase would not tell: a learner also waits in synchronization for a leader that has no quorum.
    return obstacles.length === 0 ? `server ${sid} has found a leader` : undefined;
  }

  /** Changes whenever a leader changes the history on disk. */
  get #position(): string {
    const { currentEpoch, guards } = this.#facts.ensemble()!;
    return `${currentEpoch} ${guards.status().lastLogged}`;
  }

  get #cached(): Examined | undefined {
    return this.#examined?.position === this.#position ? this.#examined.result : undefined;
  }

  #examine(): Examined {
    let result: Examined;
    try {
      const { zxid, epoch, repair } = this.#plan({});
      result = { zxid, epoch, losses: repair.losses };
    } catch (error) {
      result = (error as Error).message;
    }
    this.#examined = { position: this.#position, result };
    return result;
  }

  #plan(terms: VoteTerms): PlannedVote {
    const stamp = new Date().toISOString().replaceAll(/[:.]/g, '-');
    const { obstacles } = this.#facts.ensemble()!.guards.status();
    const hasDiffered = obstacles.some(({ kind }) => kind === 'differs');
    return planVote(this.#facts.config, stamp, { ...terms, hasDiffered });
  }
}

const changed = (found: number, expected: number): string =>
  `the remaining history ends at ${formatZxid(found)}, not at ${formatZxid(expected)}: compare the members again`;
