// Decides when a pod may stop after SIGTERM. The StatefulSet controller ignores the disruption budget and the health of
// lower ordinals, so the pod keeps voting until the others have a quorum without it (decision 30).

import type { Member } from '@corral/protocol';
import { podOf } from './mounted.ts';
import type { AskPeer, Peer, PodState } from './peers.ts';

/** The ensemble as one pod sees it. */
export interface PodView {
  readonly self: Member;
  /** The committed configuration. Empty until the pod has had a leader. */
  readonly members: () => readonly Member[];
  readonly ask: AskPeer;
  readonly now: () => number;
  readonly log: (line: string) => void;
}

type Voter = Member & Peer;

/** Time allowed for an election that is in progress at SIGTERM. */
const electionMs = 15_000;
/** Time allowed for a restart to restore a quorum that is lost while the pod waits. */
const recoveryMs = 120_000;
/** Time for the kubelet to update the mounted member list in the other pods. */
const removalMs = 120_000;
/** Pods that receive SIGTERM within this interval of each other count as deleted together. */
const togetherMs = 30_000;
/** If all pods were deleted together and none returns within this time, the StatefulSet was scaled to 0 or deleted. */
const shutdownMs = 300_000;

/** Created when the pod receives SIGTERM, and polled to decide when its server may stop. */
export class Termination {
  state: PodState = 'terminating';
  readonly #view: PodView;
  readonly #startedAt: number;
  #noQuorumDeadline: number;
  #mayBeShutdown = true;

  constructor(view: PodView) {
    this.#view = view;
    this.#startedAt = view.now();
    this.#noQuorumDeadline = this.#startedAt + electionMs;
  }

  /** Resolves to the reason why the pod may stop now, or to undefined if it must keep running. */
  async poll(): Promise<string | undefined> {
    if ((await this.#reasonToStop()) === undefined) return undefined;
    // Announce `stopping`, then check again: of two pods that decide at once, at least one sees the other.
    this.state = 'stopping';
    const reason = await this.#reasonToStop();
    if (reason === undefined) this.state = 'terminating';
    return reason;
  }

  async #reasonToStop(): Promise<string | undefined> {
    const { self, members, ask, log } = this.#view;
    const voters = members().filter(({ role }) => role === 'participant');
    const peers = voters.filter(({ sid }) => sid !== self.sid);
    const quorum = Math.floor(voters.length / 2) + 1;
    if (voters.length === 0) return 'this pod has not joined an ensemble';
    if (peers.length < quorum) return this.#reasonWithoutRedundancy(peers);
    const [own, ...others] = await Promise.all([self, ...peers].map(async (one) => ({ ...one, ...(await ask(one)) })));
    const serving = others.filter(({ problem }) => problem === undefined);
    // Of the terminating pods, the lowest server id stops first: after a scale-down, that pod is the one that restarts.
    const staying = serving.filter(({ sid, state }) => state !== 'terminating' || sid > self.sid);
    if (staying.length >= quorum) return `${staying.length} of ${voters.length} voters serve without this pod`;
    const missing = others
      .filter((other) => !staying.includes(other))
      .map((other) => `${podOf(other)}: ${other.problem ?? 'it stops first'}`);
    log(
      `${podOf(self)} delays its shutdown, at most for its grace period: the quorum is ${quorum} of ${voters.length} ` +
        `voters, and ${staying.length} would be left (${missing.join('; ')})`,
    );
    return this.#reasonToGiveUp(own, serving, quorum);
  }

  /**
   * With only 1 or 2 voters: the reason why this pod may stop now, or undefined if it must wait. Scaling from 2 to 1
   * must reconfigure first, or the quorum is lost.
   */
  #reasonWithoutRedundancy(peers: readonly Member[]): string | undefined {
    const { self, now, log } = this.#view;
    if (peers.every(({ sid }) => sid > self.sid) || now() - this.#startedAt >= removalMs)
      return `an ensemble of ${peers.length + 1} has no quorum without this pod, so waiting cannot help`;
    log(`${podOf(self)} delays its shutdown for up to ${removalMs / 1000} s, in case the ensemble scales from 2 to 1`);
    return undefined;
  }

  #reasonToGiveUp(own: Voter, serving: readonly Voter[], quorum: number): string | undefined {
    const now = this.#view.now();
    if (own.problem !== undefined)
      return now >= this.#noQuorumDeadline ? 'this pod is not part of a quorum' : undefined;
    this.#noQuorumDeadline = now + recoveryMs;
    const waitedMs = now - this.#startedAt;
    if (waitedMs >= togetherMs && serving.some(({ state }) => state !== 'terminating')) this.#mayBeShutdown = false;
    const isNext = serving.length + 1 >= quorum && serving.every(({ sid }) => sid > own.sid);
    if (!this.#mayBeShutdown || !isNext || waitedMs < shutdownMs) return undefined;
    return `all pods were deleted, and none has returned within ${shutdownMs / 1000} s`;
  }
}
