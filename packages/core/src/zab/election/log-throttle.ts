// Lines about what comes to the election port: anybody can make it complain, so it says the same of an address only from time
// to time.

import type { EnsembleNote, PeerLink } from '../../contract/effects.ts';
import { meshLimits } from './connection.ts';

export class Complaints {
  readonly #note: (level: EnsembleNote['level'], message: string) => void;
  readonly #told = new Map<string, number>();

  constructor(note: (level: EnsembleNote['level'], message: string) => void) {
    this.#note = note;
  }

  /** `what` happens to a connection or on it, for this reason. */
  about(link: PeerLink, what: string, reason: string, now: number): void {
    this.#tell(`${hostOf(link)} ${what}`, `the election connection with ${link.address} ${what}: ${reason}`, now);
  }

  unreachable(sid: number, at: string, reason: string, now: number): void {
    this.#tell(unreachable(sid), `server ${sid} cannot be reached at its election address ${at}: ${reason}`, now);
  }

  reached(sid: number): void {
    if (this.#told.delete(unreachable(sid))) this.#note('info', `server ${sid} is reached again`);
  }

  #tell(kind: string, message: string, now: number): void {
    const last = this.#told.get(kind);
    if (last !== undefined && now - last < meshLimits.notePauseMs) return;
    if (this.#told.size >= meshLimits.notedMax) this.#told.clear();
    this.#told.set(kind, now);
    this.#note('warn', message);
  }
}

const unreachable = (sid: number): string => `server ${sid} unreachable`;

export const hostOf = ({ address }: PeerLink): string => address.replace(/:\d+$/, '');
