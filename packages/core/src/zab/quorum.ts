// Quorum checks for all phases of Zab. A verifier covers one configuration; during a reconfiguration, a quorum of both
// is needed. The checks run for every batch of ACKs, so they allocate nothing.

import { formatEnsembleConfig } from '@corral/protocol';
import type { EnsembleConfig, Member, Zxid } from '@corral/protocol';

/** A set of server ids, or a predicate for it. */
export type Supporters = ReadonlySet<number> | ((sid: number) => boolean);

interface Group {
  readonly sids: readonly number[];
  /** The voting weight of each server in `sids`, in the same order. */
  readonly weights: readonly number[];
  readonly weight: number;
}

export class QuorumVerifier {
  readonly config: EnsembleConfig;
  /** Server ids of the voters, ascending. */
  readonly voters: readonly number[];
  /** Server ids of the observers, ascending. */
  readonly observers: readonly number[];
  readonly #isVoter: ReadonlySet<number>;
  /** Hierarchical groups, without those of weight 0. Undefined for a simple majority. */
  readonly #groups: readonly Group[] | undefined;
  #text: string | undefined;

  constructor(config: EnsembleConfig) {
    this.config = config;
    const members = [...config.members.values()].sort((a, b) => a.sid - b.sid);
    this.voters = members.filter(({ role }) => role === 'participant').map(({ sid }) => sid);
    this.observers = members.filter(({ role }) => role === 'observer').map(({ sid }) => sid);
    this.#isVoter = new Set(this.voters);
    this.#groups = config.groups && groupsOf(config, config.groups, this.#isVoter);
  }

  get version(): Zxid {
    return this.config.version;
  }

  /** The configuration in its wire format. */
  get text(): string {
    return (this.#text ??= formatEnsembleConfig(this.config));
  }

  isVoter(sid: number): boolean {
    return this.#isVoter.has(sid);
  }

  knows(sid: number): boolean {
    return this.config.members.has(sid);
  }

  /** 0 for a non-voter. A voter with weight 0 can follow, but never wins an election. */
  weight(sid: number): number {
    if (!this.#isVoter.has(sid)) return 0;
    return this.#groups === undefined ? 1 : (this.config.weights?.get(sid) ?? 1);
  }

  isQuorum(supporters: Supporters): boolean {
    if (this.#groups !== undefined) return this.#isQuorumOfGroups(supporters, this.#groups);
    let votes = 0;
    for (const sid of this.voters) if (supports(supporters, sid)) votes++;
    return votes * 2 > this.voters.length;
  }

  /** Hierarchical quorum: the supporters must hold over half of the weight in each of more than half of the groups. */
  #isQuorumOfGroups(supporters: Supporters, groups: readonly Group[]): boolean {
    let won = 0;
    for (const { sids, weights, weight } of groups) {
      let votes = 0;
      for (let i = 0; i < sids.length; i++) if (supports(supporters, sids[i])) votes += weights[i];
      if (votes * 2 > weight) won++;
    }
    return won * 2 > groups.length;
  }
}

const supports = (supporters: Supporters, sid: number): boolean =>
  typeof supporters === 'function' ? supporters(sid) : supporters.has(sid);

function groupsOf(
  { weights }: EnsembleConfig,
  groups: ReadonlyMap<number, readonly number[]>,
  isVoter: ReadonlySet<number>,
): Group[] {
  return [...groups.values()].flatMap((members) => {
    const sids = members.filter((sid) => isVoter.has(sid));
    const weightsOfSids = sids.map((sid) => weights?.get(sid) ?? 1);
    const weight = weightsOfSids.reduce((sum, one) => sum + one, 0);
    return weight > 0 ? [{ sids, weights: weightsOfSids, weight }] : [];
  });
}

/** The committed configuration and the proposed one, if any. Immutable. */
export class Quorums {
  readonly committed: QuorumVerifier;
  /** The proposed configuration (ZooKeeper's lastSeenQuorumVerifier). Always newer than `committed`. */
  readonly lastSeen: QuorumVerifier | undefined;
  /** Server ids of the voters in the committed or the proposed configuration, ascending. */
  readonly voters: readonly number[];

  /** `lastSeen` is ignored unless it is newer than `committed`. */
  constructor(committed: EnsembleConfig, lastSeen?: EnsembleConfig) {
    this.committed = new QuorumVerifier(committed);
    const isNewer = lastSeen !== undefined && lastSeen.version > committed.version;
    this.lastSeen = isNewer ? new QuorumVerifier(lastSeen) : undefined;
    this.voters = [...new Set([...this.committed.voters, ...(this.lastSeen?.voters ?? [])])].sort((a, b) => a - b);
  }

  get newest(): QuorumVerifier {
    return this.lastSeen ?? this.committed;
  }

  isQuorum(supporters: Supporters): boolean {
    return this.committed.isQuorum(supporters) && (this.lastSeen === undefined || this.lastSeen.isQuorum(supporters));
  }

  isVoter(sid: number): boolean {
    return this.committed.isVoter(sid) || this.lastSeen?.isVoter(sid) === true;
  }

  knows(sid: number): boolean {
    return this.committed.knows(sid) || this.lastSeen?.knows(sid) === true;
  }

  /** A server's entry in the committed configuration, or else in the proposed one. */
  member(sid: number): Member | undefined {
    return this.committed.config.members.get(sid) ?? this.lastSeen?.config.members.get(sid);
  }

  /**
   * A server's higher weight in the committed and proposed configurations. Weight in either makes it electable, because
   * a voter that is needed and has the longest history must be able to win.
   */
  weight(sid: number): number {
    return Math.max(this.committed.weight(sid), this.lastSeen?.weight(sid) ?? 0);
  }
}
