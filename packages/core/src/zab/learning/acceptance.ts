// Accepting, the learner's side of the broadcast: every proposal is logged in its turn, acknowledged once it is durable here,
// and ready to be applied when the leader has decided it as well.

import { ProtocolError, formatZxid } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';
import { invariant } from '../../base/invariant.ts';
import { newestConfigIn } from '../configuration.ts';
import { follows } from '../history.ts';
import type { Known } from '../member-state.ts';
import type { RoleParts } from '../role-parts.ts';
import type { LeaderChannel } from './leader-channel.ts';
import { UnreadableTxn } from './learner-safety.ts';

export class Acceptance {
  readonly #parts: RoleParts;
  readonly #known: Known;
  readonly #link: LeaderChannel;
  /** Decided according to the leader; only true once it is established. */
  #decided: Zxid;
  /** Everything logged up to here is durable. */
  #durable: Zxid;
  /** Acknowledged to the leader, or not to be. */
  #acked: Zxid;

  constructor(parts: RoleParts, link: LeaderChannel) {
    this.#parts = parts;
    this.#known = parts.known;
    this.#link = link;
    const { history } = parts.known;
    this.#decided = history.committed;
    this.#durable = this.#acked = history.last;
  }

  get decided(): Zxid {
    return this.#decided;
  }

  get durable(): Zxid {
    return this.#durable;
  }

  /** The end of what is decided and durable. */
  get ready(): Zxid {
    return this.#decided < this.#durable ? this.#decided : this.#durable;
  }

  /** The history ends at `zxid` now, and all of it is decided and durable. */
  restart(zxid: Zxid): void {
    const { last } = this.#known.history;
    invariant(zxid === last, 'a history that was replaced or cut ends where the leader said', { zxid, last });
    this.#decided = this.#durable = this.#acked = zxid;
  }

  /** The leader shares this history to its end, and calls it decided as far as `zxid`. */
  share(zxid: Zxid): void {
    const decided = this.#known.history.floor(zxid);
    if (decided > this.#decided) this.#decided = decided;
  }

  /** Logs a proposal. Throws UnreadableTxn. */
  propose(zxid: Zxid, data: Uint8Array): void {
    const { app, disk, term } = this.#parts;
    const { history } = this.#known;
    const { last } = history;
    if (!follows(zxid, last))
      throw new UnreadableTxn(`proposal ${formatZxid(zxid)} does not follow ${formatZxid(last)}`);
    const config = app.check(zxid, data);
    const before = config && newestConfigIn(history, app);
    // The state may show a configuration beyond the history, which others have only told of.
    if (before !== undefined && before.version <= last) term.configuration.precedes(before);
    disk.log(zxid, data);
    if (config !== undefined) term.configuration.propose(config);
  }

  /** Throws ProtocolError. */
  commit(zxid: Zxid): void {
    if (zxid > this.#known.history.last)
      throw new ProtocolError(`commit of ${formatZxid(zxid)}, which was not proposed`);
    this.#known.stats.commitsReceived++;
    this.share(zxid);
  }

  /** Everything up to zxid is durable here. */
  written(zxid: Zxid): void {
    const { last } = this.#known.history;
    invariant(zxid <= last, 'no disk has more than was logged', { zxid, last });
    if (zxid > this.#durable) this.#durable = zxid;
  }

  /** The leader is established: it asks no more for what it has decided without this server. */
  begin(): void {
    const { last } = this.#known.history;
    this.#acked = this.#decided > last ? last : this.#decided;
  }

  /** Tells the leader what has become durable; nobody waits for an observer. */
  acknowledge(kind: 'following' | 'observing'): void {
    if (kind === 'observing') return void (this.#acked = this.#durable);
    const { history, options } = this.#known;
    const before = this.#acked;
    for (let i = history.indexAfter(before); i < history.length; i++) {
      const { zxid } = history.at(i)!;
      if (zxid > this.#durable) break;
      this.#link.acknowledge(zxid);
      this.#acked = zxid;
    }
    invariant(this.#acked <= history.last, 'a follower acknowledges only what it has logged');
    this.#known.traced('accepted', options.sid, before, this.#acked);
  }
}
