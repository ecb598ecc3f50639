// The current leader, as this server reports it to LOOKING servers.

import type { Ballot, ElectionState } from '@corral/protocol';
import type { Vote } from './vote.ts';

export class KnownLeader {
  #found: { readonly state: ElectionState; readonly vote: Vote; readonly isEstablished: boolean } | undefined;
  /** Members to notify again once the leader is established. */
  readonly #askers = new Set<number>();

  /** This server's state and its vote for the current leader; undefined without a leader. */
  get ballot(): Ballot | undefined {
    return this.#found && { state: this.#found.state, ...this.#found.vote };
  }

  /** The winning vote of the election, if it elected `leader`. */
  voteFor(leader: number): Vote | undefined {
    const vote = this.#found?.vote;
    return vote?.leader === leader ? vote : undefined;
  }

  found(state: ElectionState, vote: Vote): void {
    this.#found = { state, vote, isEstablished: false };
  }

  lost(): void {
    this.#found = undefined;
  }

  asked(from: number): void {
    if (this.#found?.isEstablished !== true) this.#askers.add(from);
  }

  /** Marks the leader as established. Returns the members to notify, ascending, or undefined without a leader. */
  established(epoch: number): number[] | undefined {
    if (this.#found === undefined) return undefined;
    const { state, vote } = this.#found;
    this.#found = { state, vote: { ...vote, peerEpoch: epoch }, isEstablished: true };
    const askers = [...this.#askers].sort((a, b) => a - b);
    this.#askers.clear();
    return askers;
  }
}
