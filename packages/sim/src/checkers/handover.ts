// Invariant 55: the steps of a handover, and when a client connection may outlive its server's role. Its session must not
// have moved unnoticed, and it waits for a leader for syncLimit at most.

import { readHandOver } from '@corral/protocol';
import { knowsLeases } from '../apache/dialects.ts';
import type { Knobs } from '../knobs/knobs.ts';
import type { ClientConnection, Machine } from '../machine/machine.ts';
import { hex } from '../ghost/ghost.ts';
import type { Ghost } from '../ghost/ghost.ts';
import { rules } from '../ghost/rules.ts';
import type { SentPacket } from './wire.ts';

/** The time for an election, if syncLimit is shorter. */
const electionMs = 500;

/** The last epoch in which a process has served. */
interface Term {
  readonly epoch: number;
  readonly isLeader: boolean;
  /** When the server stopped serving, on its own clock, and the client connections that it kept open. */
  end?: { readonly at: number; readonly kept: readonly ClientConnection[] };
}

const isOpen = ({ state, session }: ClientConnection): boolean => state !== 'gone' && session !== undefined;

export class HandoverChecker {
  readonly #ghost: Ghost;
  readonly #knobs: Knobs;
  readonly #terms = new WeakMap<Machine, Term>();
  /** The next leader that a handover announced, keyed by the epoch that the handover ends. */
  readonly #successors = new Map<number, number>();
  /** Learners that have confirmed a handover and must forward no more requests, by connection id. */
  readonly #holding = new Map<number, { readonly sid: number; readonly epoch: number }>();
  /** The connections on which a leader has sent UPTODATE, and by server the last epoch in which it has acknowledged one. */
  readonly #upToDate = new Set<number>();
  readonly #followedIn = new Map<number, number>();

  constructor(ghost: Ghost, knobs: Knobs) {
    this.#knobs = knobs;
    this.#ghost = ghost;
  }

  sent({ name, packet, isFromLeader, connection, learner, leader, epoch }: SentPacket): void {
    if (name === 'upToDate') this.#upToDate.add(connection);
    if (name === 'ack' && this.#upToDate.delete(connection)) this.#followedIn.set(learner.sid, epoch);
    if (!isFromLeader) {
      if (name === 'handOver') this.#holding.set(connection, { sid: learner.sid, epoch });
      else if ((name === 'request' || name === 'revalidate') && this.#holding.has(connection))
        this.#fail(`server ${learner.sid} sends a ${name} after it has confirmed the handover of epoch ${epoch}`);
      return;
    }
    const successor = name === 'handOver' ? readHandOver(packet.data)?.successor : undefined;
    if (successor === undefined) return;
    this.#successors.set(epoch, successor);
    if (!this.#holding.has(connection))
      this.#fail(
        `server ${leader.sid} names its successor to server ${learner.sid}, which has not confirmed the handover`,
      );
    // The quorum checks are skipped after a reconfiguration, because the leader's voter list may be stale.
    if (this.#ghost.config !== undefined) return;
    const confirmed = [...this.#holding.values()].filter((one) => one.epoch === epoch).map(({ sid }) => sid);
    if (!this.#ghost.isQuorum(new Set([leader.sid, ...confirmed])))
      this.#fail(`server ${leader.sid} names successor ${successor}, although no quorum has confirmed the handover`);
    if (this.#ghost.hierarchy.weights?.get(successor) === 0)
      this.#fail(`server ${leader.sid} names successor ${successor}, whose weight is 0`);
  }

  /** Checks the client connections that a server keeps between epochs. `now` is on that server's clock. */
  stepped(sid: number, machine: Machine, now: number): void {
    const term = this.#terms.get(machine);
    // A leader that is no longer a voter serves and resigns in one step, and so may its learners.
    const hasServed =
      term?.end !== undefined &&
      machine.epoch > term.epoch &&
      (this.#ghost.established.get(machine.epoch) === sid || this.#followedIn.get(sid) === machine.epoch);
    if (machine.isServing || hasServed) {
      if (term !== undefined && term.end === undefined) return;
      if (term?.end?.kept.some(isOpen) === true) this.#continued(sid, machine, term);
      this.#terms.set(machine, { epoch: machine.epoch, isLeader: machine.role === 'leading' });
    } else if (term !== undefined) {
      const { at, kept } = (term.end ??= { at: now, kept: machine.connections?.filter(isOpen) ?? [] });
      if (!kept.some(isOpen)) return;
      if (this.#ghost.lastTxnAt(machine.applied) > this.#ghost.lastCommitted)
        this.#fail(
          `server ${sid} keeps a client connection and applies ${hex(machine.applied)}, which is not committed`,
        );
      const keptMsMax = Math.max(electionMs, this.#knobs.syncLimitMs);
      if (now - at > keptMsMax)
        this.#fail(
          `server ${sid} has kept a client connection for ${now - at} ms without a leader; the limit is ${keptMsMax}`,
        );
    }
  }

  #continued(sid: number, { epoch, role }: Machine, before: Term): void {
    const leader = role === 'leading' ? sid : this.#ghost.established.get(epoch);
    // A leader with no learners left announces its successor in no packet, so any successor is accepted.
    const successor = this.#successors.get(before.epoch) ?? (before.isLeader ? leader : 'none');
    const isNamed = leader === successor && epoch === before.epoch + 1;
    const leaders = [...this.#ghost.established].filter(([one]) => one >= before.epoch && one <= epoch);
    const areMovesLogged = [sid, ...leaders.map(([, one]) => one)].every((one) => knowsLeases(this.#knobs, one));
    this.#ghost.mark('a connection continues under the successor', isNamed);
    if (isNamed || areMovesLogged) return;
    const facts = `server ${sid} continues a connection of epoch ${before.epoch} in epoch ${epoch} under leader ${leader}`;
    this.#fail(`${facts}; an older release has led, and the announced successor was ${successor}`);
  }

  #fail(facts: string): void {
    this.#ghost.fail(rules.handover, facts);
  }
}
