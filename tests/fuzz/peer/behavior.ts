// The types of the hostile peer tests.

/** One kind of misbehavior of a peer. */
export interface Behavior {
  readonly name: string;
  /** Runs until `place.isOver()`. */
  readonly act: (place: ActPlace) => Promise<unknown>;
  /** Duration, if it must outlast a timeout. */
  readonly actMs?: number;
  /** Expected line in the leader's log. */
  readonly expectedLog?: RegExp;
  /** Whether clients write large values meanwhile. */
  readonly isLoaded?: boolean;
}

/** Server ids and ports of the ensemble under test. */
export interface Place {
  readonly leader: number;
  readonly followers: readonly number[];
  /** The leader's port for learners. */
  readonly port: number;
  readonly sids: readonly number[];
  readonly electionPorts: readonly number[];
  readonly quorumPorts: readonly number[];
}

export interface ActPlace extends Place {
  readonly isOver: () => boolean;
}
