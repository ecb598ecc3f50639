// The epochs that leaders have proposed, and the servers that have promised them. Paxos calls them ballots.

import type { WirePacket } from '../wire/packet-log.ts';
import type { LabBallot, LabServer } from './state.ts';

const ballotsMax = 3;

export class Ballots {
  #ballots: readonly LabBallot[] = [];
  readonly #acceptedEpochs = new Map<string, number>();
  /** The last LEADERINFO that each server received. */
  readonly #offers = new Map<string, WirePacket>();

  delivered(packet: WirePacket): void {
    if (packet.name === 'LEADERINFO') this.#offers.set(packet.to, packet);
  }

  /** A server has promised a ballot once the epoch is its acceptedEpoch on disk. */
  look(servers: readonly LabServer[]): readonly LabBallot[] {
    for (const { name, role, membership, acceptedEpoch: epoch } of servers) {
      if (epoch === (this.#acceptedEpochs.get(name) ?? 0)) continue;
      this.#acceptedEpochs.set(name, epoch);
      const offer = this.#offers.get(name);
      if (role === 'leading') this.#promise(epoch, name, name);
      else if (membership === 'voter' && offer?.fields.epoch === `${epoch}`) this.#promise(epoch, offer.from, name);
    }
    return this.#ballots;
  }

  #promise(epoch: number, proposer: string, acceptor: string): void {
    const known = this.#ballots.find((ballot) => ballot.epoch === epoch && ballot.proposer === proposer);
    const ballot = { epoch, proposer, promised: [...(known?.promised ?? []), acceptor].sort() };
    const others = this.#ballots.filter((other) => other !== known);
    this.#ballots = [...others, ballot].sort((a, b) => a.epoch - b.epoch).slice(-ballotsMax);
  }
}
