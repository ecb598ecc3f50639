// Invariant 55: the steps of a handover. A client connection outlives an epoch only under the announced successor, in the very
// next epoch, and waits for it for a second at most.

import { readHandOver } from '@corral/protocol';
import type { ClientConnection, Machine } from '../machine/machine.ts';
import { hex } from '../ghost/ghost.ts';
import type { Ghost } from '../ghost/ghost.ts';
import type { SentPacket } from './wire.ts';

const keptMsMax = 1000;

/** The last epoch in which a process has served. */
interface Term {
  readonly epoch: number;
  readonly isLeader: boolean;
  /** When it ended, on the server's clock, and the connections that stayed open. */
  end?: { readonly at: number; readonly kept: readonly ClientConnection[] };
}

const isOpen = ({ state, session }: ClientConnection): boolean => state !== 'gone' && session !== undefined;

export class HandoverChecker {
  readonly #ghost: Ghost;
  readonly #terms = new WeakMap<Machine, Term>();
  /** The announced successor, by the epoch that ends. */
  readonly #successors = new Map<number, number>();
  /** Connections whose learners have confirmed that they forward nothing more. */
  readonly #holding = new Map<number, { readonly sid: number; readonly epoch: number }>();

  constructor(ghost: Ghost) {
    this.#ghost = ghost;
  }

  sent({ name, packet, isFromLeader, connection, learner, leader, epoch }: SentPacket): void {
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
      this.#fail(`server ${leader.sid} names its successor to ${learner.sid}, which has not confirmed the handover`);
    // After a reconfiguration, this leader may have other voters than the ensemble.
    if (this.#ghost.config !== undefined) return;
    const confirmed = [...this.#holding.values()].filter((one) => one.epoch === epoch).map(({ sid }) => sid);
    if (!this.#ghost.isQuorum(new Set([leader.sid, ...confirmed])))
      this.#fail(`server ${leader.sid} names ${successor}, although no quorum has confirmed the handover`);
    if (this.#ghost.hierarchy.weights?.get(successor) === 0)
      this.#fail(`server ${leader.sid} names ${successor}, whose weight is 0`);
  }

  /** `now`: on the clock of that server. */
  stepped(sid: number, machine: Machine, now: number): void {
    const term = this.#terms.get(machine);
    if (machine.isServing) {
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
      if (now - at > keptMsMax)
        this.#fail(
          `server ${sid} has kept a client connection for ${now - at} ms without a leader; the limit is ${keptMsMax}`,
        );
    }
  }

  #continued(sid: number, { epoch, role }: Machine, before: Term): void {
    const leader = role === 'leading' ? sid : this.#ghost.established.get(epoch);
    // The wire shows no announcement of a leader whose learners are all gone.
    const successor = this.#successors.get(before.epoch) ?? (before.isLeader ? leader : 'none');
    this.#ghost.mark('a connection continues under the successor');
    if (leader === successor && epoch === before.epoch + 1) return;
    const facts = `server ${sid} continues a connection of epoch ${before.epoch} in epoch ${epoch} under ${leader}`;
    this.#fail(`${facts}; the successor was ${successor}`);
  }

  #fail(facts: string): void {
    this.#ghost.fail(55, 'handover', facts);
  }
}
