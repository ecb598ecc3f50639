// Recent elections and member changes, found by comparing successive states of this server. Kept in memory only.

import type { RouteOutput } from '@corral/api';
import type { MemberStatus } from '@corral/doctor';
import type { EnsembleStatus, LearnerStatus } from '@corral/member';
import { formatMember } from '@corral/protocol';
import type { EnsembleConfig } from '@corral/protocol';

type EnsembleEvent = RouteOutput<'GET /health'>['events'][number];

interface Sample extends Pick<EnsembleStatus, 'sid' | 'config' | 'leader' | 'currentEpoch'> {
  readonly learners: readonly Pick<LearnerStatus, 'sid' | 'isSynced'>[];
  readonly interruption?: EnsembleStatus['interruption'];
}

type Interruption = NonNullable<EnsembleEvent['interruption']>;

/** The usual reasons for the end of a role, by the core's words for them. The console translates these. */
const causes: readonly (readonly [Interruption['cause'], RegExp])[] = [
  ['verdict', /^a quorum has not heard the leader/],
  ['silence', /^the lease from leader|^the leader \S+ \S+ timed out/],
  ['disconnect', /^the leader \S+ \S+ closed the connection/],
  ['quorumLost', /^quorum lost/],
  ['handover', /^handing over|leads from now on$/],
];

function explained({ cause: detail, ...figures }: NonNullable<Sample['interruption']>): Interruption {
  return { cause: causes.find(([, words]) => words.test(detail))?.[0] ?? 'other', detail, ...figures };
}

const eventsMax = 100;
/** If a member was last observed longer ago than this, a change of its state cannot be dated and is not recorded. */
const observationMsMax = 15_000;

export class Timeline {
  /** The recorded elections and member changes, newest first. */
  events: readonly EnsembleEvent[] = [];
  #last: Sample | undefined;
  #lastLeader: number | undefined;
  #lastInterruption: Sample['interruption'];
  readonly #members = new Map<number | null, { readonly isUp: boolean; readonly time: number }>();

  /** `status` is undefined for a standalone server. */
  constructor(status: Sample | undefined, time: number) {
    this.#add({ time, kind: 'started', server: status?.sid ?? null });
    this.sample(status, time);
  }

  /** Records what has changed since the previous call. An election between two calls shows as a new epoch. */
  sample(status: Sample | undefined, time: number): void {
    if (status === undefined) return;
    const { sid, config, leader, currentEpoch: epoch, learners } = status;
    const last = this.#last;
    this.#last = status;
    if (last !== undefined && last.config !== config) this.#reconfigured(last.config, config, time);
    if (leader === undefined) {
      if (last?.leader !== undefined) this.#add({ time, kind: 'leaderLost', server: last.leader });
      return;
    }
    const fresh = status.interruption === this.#lastInterruption ? undefined : status.interruption;
    const interruption = fresh && explained(fresh);
    if (leader !== last?.leader || epoch !== last.currentEpoch || interruption !== undefined)
      this.#add({ time, kind: 'leaderFound', server: leader, epoch, previous: this.#lastLeader, interruption });
    this.#lastLeader = leader;
    this.#lastInterruption = status.interruption;
    if (leader !== sid) return this.#observed(leader, true, time);
    const synced = new Set(learners.filter(({ isSynced }) => isSynced).map((learner) => learner.sid));
    for (const server of config.members.keys()) if (server !== sid) this.#observed(server, synced.has(server), time);
  }

  /** Records the members' responses to `srvr`. Without them, a learner knows only the state of its leader. */
  surveyed(members: readonly Pick<MemberStatus, 'id' | 'state'>[], time: number): void {
    const { sid, leader } = this.#last ?? {};
    if (leader === sid) return;
    // `not serving` is ignored: every member is in that state during an election.
    for (const { id, state } of members)
      if (id !== null && id !== leader && (state === 'serving' || state === 'unreachable'))
        this.#observed(id, state === 'serving', time);
  }

  /** Records the response of a standalone server, which has no id. */
  surveyedStandalone({ state }: Pick<MemberStatus, 'state'>, time: number): void {
    if (state === 'serving' || state === 'unreachable') this.#observed(null, state === 'serving', time);
  }

  #observed(server: number | null, isUp: boolean, time: number): void {
    const before = this.#members.get(server);
    this.#members.set(server, { isUp, time });
    if (before !== undefined && before.isUp !== isUp && time - before.time <= observationMsMax)
      this.#add({ time, kind: isUp ? 'memberUp' : 'memberDown', server });
  }

  #reconfigured(before: EnsembleConfig, after: EnsembleConfig, time: number): void {
    for (const server of new Set([...before.members.keys(), ...after.members.keys()])) {
      const [old, now] = [before.members.get(server), after.members.get(server)];
      if (old === undefined || now === undefined) this.#add({ time, kind: old ? 'removed' : 'added', server });
      else if (formatMember(old) !== formatMember(now)) this.#add({ time, kind: 'changed', server });
    }
  }

  #add(event: EnsembleEvent): void {
    this.events = [event, ...this.events.slice(0, eventsMax - 1)];
  }
}
