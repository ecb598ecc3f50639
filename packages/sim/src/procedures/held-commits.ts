// Measures for how long a leader has not committed, or not logged, what a quorum of its followers has acknowledged.

import type { SentPacket } from '../checkers/wire.ts';
import type { Cluster } from '../cluster/cluster.ts';

export class HeldCommits {
  readonly #cluster: Cluster;
  readonly #leader: number;
  readonly #epoch: number | undefined;
  readonly #acked = new Map<number, number>();
  #held: { readonly zxid: number; readonly since: number; readonly wasLogged: boolean }[] = [];
  readonly #longest = { anyMs: 0, largeMs: 0 };

  constructor(cluster: Cluster, leader: number) {
    this.#cluster = cluster;
    this.#leader = leader;
    this.#epoch = cluster.auditor.ghost.server(leader).leads;
    cluster.auditor.wire.listeners.add(this.#sent);
  }

  /** Returns the longest time for any proposal, and for one that alone fills the leader's queue. */
  finish(): Readonly<Record<'anyMs' | 'largeMs', number>> {
    this.#cluster.auditor.wire.listeners.delete(this.#sent);
    return this.#longest;
  }

  readonly #sent = ({ name, packet: { zxid }, leader, learner, epoch }: SentPacket): void => {
    const { queue, auditor, knobs } = this.#cluster;
    const { ghost } = auditor;
    if (leader.sid !== this.#leader || epoch !== this.#epoch) return;
    for (const held of this.#held) {
      const ms = queue.now - held.since;
      this.#longest.anyMs = Math.max(this.#longest.anyMs, ms);
      if (held.zxid > ghost.lastCommitted && (ghost.proposals.get(held.zxid)?.payload.length ?? 0) > knobs.queueBytes)
        this.#longest.largeMs = Math.max(this.#longest.largeMs, ms);
    }
    if (name === 'ack') {
      this.#acked.set(learner.sid, zxid);
      if (ghost.hasQuorum(({ sid }) => (this.#acked.get(sid) ?? 0) >= zxid))
        this.#held.push({ zxid, since: queue.now, wasLogged: leader.history.last >= zxid });
    }
    // An append that starts a log takes further steps after its records are durable.
    const isAppending = this.#cluster.node(leader.sid).process?.machine?.hasUnloggedTxn === true;
    this.#held = this.#held.filter(
      (held) => held.zxid > ghost.lastCommitted || (!held.wasLogged && isAppending && held.zxid >= leader.history.last),
    );
  };
}
