// Rate-limits the warnings of the election port per address, because any host can trigger them.

import type { EnsembleNote, PeerLink } from '../../../contract/effects.ts';
import { meshLimits } from './connection.ts';

export class LogThrottle {
  readonly #note: (level: EnsembleNote['level'], message: string) => void;
  readonly #loggedAt = new Map<string, number>();

  constructor(note: (level: EnsembleNote['level'], message: string) => void) {
    this.#note = note;
  }

  /** Warns about a connection. `what` completes the sentence, as in "is closed". */
  about(link: PeerLink, what: string, reason: string, now: number): void {
    this.#log(`${hostOf(link)} ${what}`, `the election connection with ${link.address} ${what}: ${reason}`, now);
  }

  unreachable(sid: number, at: string, reason: string, now: number): void {
    this.#log(unreachable(sid), `server ${sid} cannot be reached at its election address ${at}: ${reason}`, now);
  }

  /** Lifts the limit on warnings about a member. For other ids it stays, because anyone can connect under one. */
  reached(sid: number, isMember: boolean): void {
    if (isMember && this.#loggedAt.delete(unreachable(sid))) this.#note('info', `server ${sid} is reachable again`);
  }

  #log(kind: string, message: string, now: number): void {
    const last = this.#loggedAt.get(kind);
    if (last !== undefined && now - last < meshLimits.notePauseMs) return;
    if (this.#loggedAt.size >= meshLimits.notedMax) this.#loggedAt.clear();
    this.#loggedAt.set(kind, now);
    this.#note('warn', message);
  }
}

const unreachable = (sid: number): string => `server ${sid} unreachable`;

export const hostOf = ({ address }: PeerLink): string => address.replace(/:\d+$/, '');
