// Tracks synchronization and broadcast on one leader-learner connection. Invariant 46: every outstanding proposal gets
// its own ACK; otherwise it might never be committed.

import { packetTypes } from '@corral/protocol';
import type { PacketName, QuorumPacket } from '@corral/protocol';
import type { SimDisk } from '../disk/disk.ts';
import { counterOfZxid, epochOfZxid, hex } from '../ghost/ghost.ts';
import type { Ghost, ServerView } from '../ghost/ghost.ts';

type Sync = 'diff' | 'trunc' | 'snap';
const syncs: ReadonlySet<string> = new Set<Sync>(['diff', 'trunc', 'snap']);

export class LearnerSync {
  /** Epoch that was announced on this connection. */
  epoch = 0;
  /** The learner's last zxid, from its ACKEPOCH. */
  reportedLast = 0;
  /** Offset of the end of UPTODATE in the leader's stream. */
  serveAt = Infinity;
  readonly learner: ServerView;
  readonly #ghost: Ghost;
  readonly #disk: SimDisk;
  #sync: Sync | undefined;
  /** Number of proposals received before NEWLEADER. */
  #txns = 0;
  #stage: 'before' | 'accepting' | 'serving' = 'before';
  #lastCommitted = 0;
  readonly #owed = new Set<number>();

  constructor(ghost: Ghost, learner: ServerView, disk: SimDisk) {
    this.#ghost = ghost;
    this.learner = learner;
    this.#disk = disk;
  }

  fromLeader(name: PacketName, { zxid }: QuorumPacket): void {
    if (syncs.has(name)) this.#begins(name as Sync, zxid);
    else if (name === 'newLeader') this.#accepts();
    else if (name === 'upToDate') this.#stage = 'serving';
    else if (name === 'proposal') this.#proposed(zxid);
    else if (name === 'commit' || name === 'commitAndActivate') this.#committed(zxid);
    else if (name === 'sync') this.#synced();
    else if (name === 'revalidate') this.#ghost.mark('a session is validated by its leader');
  }

  fromLearner({ type, zxid }: QuorumPacket): void {
    if (type !== packetTypes.ack || counterOfZxid(zxid) === 0) return;
    this.#owed.delete(zxid);
    this.#ghost.mark('a follower acknowledges a committed proposal', zxid <= this.#ghost.lastCommitted);
  }

  #begins(sync: Sync, zxid: number): void {
    const ghost = this.#ghost;
    this.#sync = sync;
    ghost.mark('SNAP to a server with a history', sync === 'snap' && this.learner.history.last > 0);
    if (sync !== 'trunc') return;
    const logs = [...this.#disk.names.keys()].filter((path) => path.startsWith('/data/log.'));
    const truncated = logs.filter((path) => Number.parseInt(path.slice('/data/log.'.length), 16) > zxid);
    ghost.mark('TRUNC over several log files', truncated.length > 1);
  }

  /** Called at NEWLEADER, which ends the transfer of the history to the learner. */
  #accepts(): void {
    const ghost = this.#ghost;
    this.#stage = 'accepting';
    const sync = this.#sync ?? 'diff';
    const withTxns = this.#txns > 0;
    if (this.learner.isVoter) {
      if (sync === 'diff') ghost.mark(withTxns ? 'DIFF with transactions' : 'DIFF without transactions');
      else ghost.mark(sync === 'trunc' ? 'TRUNC' : 'SNAP');
    } else if (sync !== 'trunc') ghost.mark(sync === 'diff' ? 'an observer gets a DIFF' : 'an observer gets a SNAP');
    const newest = ghost.newestProposal;
    ghost.mark(
      'a learner joins while proposals are outstanding',
      epochOfZxid(newest) === this.epoch && newest > ghost.lastCommitted,
    );
  }

  #proposed(zxid: number): void {
    if (this.#stage === 'before') this.#txns++;
    this.#ghost.mark(
      'TRUNC and a DIFF across an epoch',
      this.#stage === 'before' && this.#sync === 'trunc' && counterOfZxid(zxid) === 1,
    );
    this.#owed.add(zxid);
    this.#ghost.mark('a proposal between NEWLEADER and UPTODATE', this.#stage === 'accepting');
  }

  #synced(): void {
    this.#ghost.mark('a sync through a follower');
    this.#ghost.mark('a sync reaches a follower with unapplied commits', this.#lastCommitted > this.learner.applied);
  }

  /** A proposal that is committed before UPTODATE needs no ACK from this learner. */
  #committed(zxid: number): void {
    this.#lastCommitted = zxid;
    if (this.#stage === 'serving') return;
    this.#ghost.mark('a commit between NEWLEADER and UPTODATE', this.#stage === 'accepting');
    for (const owed of this.#owed) if (owed <= zxid) this.#owed.delete(owed);
  }

  ended(): void {
    this.#ghost.mark(
      'a learner disconnects during synchronization',
      this.#sync !== undefined && this.#stage !== 'serving',
    );
  }

  /** Describes the first proposal that this follower has not acknowledged; undefined if there is none. */
  get unacknowledged(): string | undefined {
    const [first] = this.#owed;
    if (first === undefined || !this.learner.isVoter) return undefined;
    return `follower ${this.learner.sid} is idle but has not acknowledged ${hex(first)}`;
  }
}
