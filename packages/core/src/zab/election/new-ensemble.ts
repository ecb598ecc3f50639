// Telling a new ensemble from one that lost its memory. A server with an empty data directory cannot know whether it
// ever acknowledged anything, so it votes for nobody (zxid -1). Only when every voter says that it is empty too is there
// nothing that could be lost, and all may begin at zero. A voter that has only what it wrote alone, before there was an
// ensemble, is as good as empty: that is how one server becomes several, and its data is where the ensemble begins.
//
// Each server finds out for itself, at its own moment. That is safe: a voter that was empty after this server started
// holds nothing this server could have acknowledged before; whatever it accepts later, it accepts without this server,
// which is then no more than a voter that has fallen behind. The only possible loss is the promise of an epoch that nobody got to
// lead yet, by a disk that is replaced during the very first election.
//
// All of them must also agree on who votes. Otherwise two of a list of three and three of a list of five could each begin
// an ensemble. And a shorter list that is only heard of excuses nobody: the voters that it leaves out may have the data.

import { EnsembleConfigError, epochOf, parseEnsembleConfig, zxidNone } from '@corral/protocol';
import type { Notification } from '@corral/protocol';
import { QuorumVerifier } from '../quorum.ts';

export class EmptyVoters {
  readonly #empty = new Set<number>();
  /** Their next message may be one that was kept from an earlier life of the connection. */
  readonly #mayRepeat = new Set<number>();
  readonly #founders: readonly number[];

  /** `founders`: the voters of the configuration with which this server has started. */
  constructor(founders: readonly number[]) {
    this.#founders = founders;
  }

  /** A connection came up. ZooKeeper then repeats its last message, however old; no more than one. */
  connected(sid: number): void {
    this.#mayRepeat.add(sid);
  }

  heard(from: number, notification: Notification): void {
    if (this.#mayRepeat.delete(from)) return;
    if (isEmpty(notification) && listsVoters(notification, this.#founders)) this.#empty.add(from);
    else this.#empty.delete(from);
  }

  /** Those that have not said, `self` aside, that they are empty. */
  missing(voters: readonly number[], self: number): number[] {
    return [...new Set([...voters, ...this.#founders])].filter((sid) => sid !== self && !this.#empty.has(sid));
  }
}

/** Whether the sender has exactly these voters. Old releases of ZooKeeper send no configuration. */
export function listsVoters({ config }: Notification, expected: readonly number[]): boolean {
  if (config === undefined) return true;
  try {
    const { voters } = new QuorumVerifier(parseEnsembleConfig(config));
    return voters.length === expected.length && voters.every((sid) => expected.includes(sid));
  } catch (error) {
    if (error instanceof EnsembleConfigError) return false;
    throw error;
  }
}

/** A vote is never below what the voter has itself: one for epoch 0, in which nobody leads, comes from where no leader was. */
export const isEmpty = ({ state, zxid, peerEpoch }: Notification): boolean =>
  state === 'looking' &&
  peerEpoch !== undefined &&
  peerEpoch <= 0 &&
  zxid !== undefined &&
  (zxid === zxidNone || epochOf(zxid) === 0);
