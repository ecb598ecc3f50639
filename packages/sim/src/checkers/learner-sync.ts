// How a leader brings one learner up to date and goes on with it, as it stands on their connection. Invariant 46: every
// proposal that a leader waits for is acknowledged, each by itself; one that is not may never be decided.

import { packetTypes } from '@corral/protocol';
import type { PacketName, QuorumPacket } from '@corral/protocol';
import type { SimDisk } from '../disk/disk.ts';
import { counterOfZxid, epochOfZxid, hex } from '../ghost/ghost.ts';
import type { Ghost, ServerView } from '../ghost/ghost.ts';

type Sync = 'diff' | 'trunc' | 'snap';
const syncs: ReadonlySet<string> = new Set<Sync>(['diff', 'trunc', 'snap']);

export class Learning {
  /** Epoch that was announced on this connection. */
  epoch = 0;
  /** Where in the leader's stream the learner is told to serve. */
  serveAt = Infinity;
  readonly learner: ServerView;
  readonly #ghost: Ghost;
  readonly #disk: SimDisk;
  #sync: Sync | undefined;
  /** Transactions that belong to the history of the leader. */
  #txns = 0;
  #stage: 'before' | 'accepting' | 'serving' = 'before';
  #decided = 0;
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
    this.#ghost.mark('a follower acknowledges what is decided already', zxid <= this.#ghost.lastDecided);
  }

  #begins(sync: Sync, zxid: number): void {
    const ghost = this.#ghost;
    this.#sync = sync;
    ghost.mark('SNAP to a server with a history', sync === 'snap' && this.learner.history.last > 0);
    if (sync !== 'trunc') return;
    const logs = [...this.#disk.names.keys()].filter((path) => path.startsWith('/data/log.'));
    const behind = logs.filter((path) => Number.parseInt(path.slice('/data/log.'.length), 16) > zxid);
    ghost.mark('TRUNC over several log files', behind.length > 1);
  }

  /** NEWLEADER: what came before is the history. */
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
      'a learner joins while proposals are on their way',
      epochOfZxid(newest) === this.epoch && newest > ghost.lastDecided,
    );
  }

  #proposed(zxid: number): void {
    if (this.#stage === 'before') this.#txns++;
    this.#owed.add(zxid);
    this.#ghost.mark('a proposal between NEWLEADER and UPTODATE', this.#stage === 'accepting');
  }

  #synced(): void {
    this.#ghost.mark('a sync through a follower');
    this.#ghost.mark(
      'a sync reaches a follower that has not applied what was decided',
      this.#decided > this.learner.applied,
    );
  }

  /** A decision before the learner serves needs no acknowledgement of its any more. */
  #committed(zxid: number): void {
    this.#decided = zxid;
    if (this.#stage === 'serving') return;
    this.#ghost.mark('a commit between NEWLEADER and UPTODATE', this.#stage === 'accepting');
    for (const owed of this.#owed) if (owed <= zxid) this.#owed.delete(owed);
  }

  /** The connection is gone. */
  ended(): void {
    this.#ghost.mark(
      'a learner is lost while it is synchronised',
      this.#sync !== undefined && this.#stage !== 'serving',
    );
  }

  /** A proposal that the learner has not acknowledged; undefined when there is none. */
  get unacknowledged(): string | undefined {
    const [first] = this.#owed;
    if (first === undefined || !this.learner.isVoter) return undefined;
    return `${this.learner.sid} serves, has nothing more to do, and has not acknowledged ${hex(first)}`;
  }
}
