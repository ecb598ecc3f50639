// The planned end of a leader's term, as its learners see it: a hand-over or a reconfiguration names who leads next, and a
// learner goes there without an election, once it has everything that its present leader has decided.

import { ProtocolError } from '@corral/protocol';
import type { EnsembleConfig, Zxid } from '@corral/protocol';
import type { RoleParts } from '../role-parts.ts';

export class Succession {
  readonly #parts: RoleParts;
  readonly #leader: number;
  readonly #kind: 'following' | 'observing';
  /** The transaction behind which another role begins, and who leads then. */
  #next: { readonly zxid: Zxid; readonly designated: number } | undefined;

  constructor(parts: RoleParts, leader: number, kind: 'following' | 'observing') {
    this.#parts = parts;
    this.#leader = leader;
    this.#kind = kind;
  }

  get isNamed(): boolean {
    return this.#next !== undefined;
  }

  name(zxid: Zxid, designated: number): void {
    this.#next = { zxid, designated };
  }

  /** The configuration in the transaction `zxid`; undefined when that is not in memory any more. Throws ProtocolError. */
  configIn(zxid: Zxid): EnsembleConfig | undefined {
    const { known, app } = this.#parts;
    const { history } = known;
    const entry = history.at(history.indexAfter(zxid) - 1);
    if (entry?.zxid !== zxid) return undefined;
    const config = app.configOf(entry);
    if (config === undefined) throw new ProtocolError('a reconfiguration without a configuration');
    return config;
  }

  /** Brings it into force; names who leads next if that is another server, or if this one has another role by it. */
  reconfigure(zxid: Zxid, config: EnsembleConfig, designated: number): void {
    const { known, term } = this.#parts;
    const { sid } = known.options;
    const roleBefore = known.quorums.member(sid)?.role;
    term.activate(config);
    const role = known.quorums.member(sid)?.role;
    // A joiner has its role as soon as it is proposed, but begins it only now.
    const isInRole = role === undefined || (role === 'observer') === (this.#kind === 'observing');
    if (designated !== this.#leader || role !== roleBefore || !isInRole) this.name(zxid, designated);
  }

  /** The members may have changed since this server chose its role. A voter that went on observing would accept nothing. */
  checkRole(durable: Zxid): void {
    const { quorums, options, history } = this.#parts.known;
    if (quorums.knows(options.sid) && quorums.isVoter(options.sid) === (this.#kind === 'observing'))
      this.name(history.last, this.#leader);
    this.leaveWhenDone(durable);
  }

  /** The role ends when all of it is durable and applied, or whoever asked for something would not be answered. */
  leaveWhenDone(durable: Zxid): void {
    if (this.#next === undefined || durable < this.#next.zxid) return;
    const { designated } = this.#next;
    this.#parts.term.leave(`server ${designated} leads from now on`, designated, 'info');
  }
}
