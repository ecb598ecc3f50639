// Configurations that arrive with notifications. A server that was away learns from them that the ensemble was
// reconfigured. Anybody who reaches the election port can send one in any name, so none is believed for its sender's name
// alone. One is enough that came on a connection which this server has opened, to the address where its own configuration
// has that member. One is also enough for a configuration that a leader has proposed to this server: a departing voter may
// be the only one to know of the decision, and a server with a higher id is never dialled. Otherwise it must come from a
// quorum of the present configuration, or from servers that form a quorum of the new one together with this server: nobody
// else may be left to tell it. At least one sender must be known here, and a known sender counts only if its address
// answers. Even then the configuration is only kept in memory, to find the leader by. It is written to the disk when that
// leader confirms it.

import { EnsembleConfigError, parseEnsembleConfig } from '@corral/protocol';
import type { EnsembleConfig } from '@corral/protocol';
import { QuorumVerifier } from '../quorum.ts';
import type { Quorums } from '../quorum.ts';

/** Senders that are remembered. */
const sendersMax = 64;

/** How far it is certain who a sender is. `dialled`: it answers at its address; `reached`: somebody does. */
export type Proof = 'dialled' | 'reached' | 'none';

export class HeardConfigs {
  /** The latest configuration from each sender. */
  readonly #texts = new Map<number, string>();
  readonly #self: number;
  readonly #proof: (sid: number) => Proof;
  readonly #malformed: (from: number, reason: string) => void;

  constructor(self: number, proof: (sid: number) => Proof, malformed: (from: number, reason: string) => void) {
    this.#self = self;
    this.#proof = proof;
    this.#malformed = malformed;
  }

  clear(): void {
    this.#texts.clear();
  }

  /** The configuration in `text` if it is newer than the committed one and can be believed. */
  newer(from: number, text: string | undefined, quorums: Quorums): EnsembleConfig | undefined {
    if (text === undefined || text === quorums.committed.text) return void this.#texts.delete(from);
    const config = this.#parse(from, text);
    if (config === undefined || config.version <= quorums.committed.version) return void this.#texts.delete(from);
    if (!this.#texts.has(from) && this.#texts.size >= sendersMax) this.#texts.clear();
    this.#texts.set(from, text);
    const isProposed = text === quorums.lastSeen?.text;
    const proof = quorums.knows(from) ? this.#proof(from) : 'none';
    if (proof === 'dialled' || (proof === 'reached' && isProposed)) return config;
    const says = (sid: number): boolean => {
      if (sid === this.#self || this.#texts.get(sid) !== text) return false;
      return !quorums.knows(sid) || this.#proof(sid) !== 'none';
    };
    const next = new QuorumVerifier(config);
    // A single caller must not be able to make this server a quorum by itself, unless a leader has proposed just that.
    const countsItself = isProposed || !next.isQuorum((sid) => sid === this.#self);
    const isSaid =
      quorums.committed.isQuorum(says) || next.isQuorum((sid) => (sid === this.#self ? countsItself : says(sid)));
    return isSaid && [...this.#texts.keys()].some((sid) => quorums.knows(sid) && says(sid)) ? config : undefined;
  }

  #parse(from: number, text: string): EnsembleConfig | undefined {
    try {
      return parseEnsembleConfig(text);
    } catch (error) {
      if (!(error instanceof EnsembleConfigError)) throw error;
      this.#malformed(from, error.message);
      return undefined;
    }
  }
}
