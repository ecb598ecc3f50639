// A fake leader for the tests. It listens on the ports of a killed member, wins the election with a high zxid, and then
// runs a row of hostile-leaders.ts.

import type { Server } from '../../harness/server.ts';
import { int } from '../../harness/wire/jute.ts';
import type { Listener } from './wire.ts';
import { PeerWire, greetingOf, listen, packet, packetOf, state, voteOf, zxidOf } from './wire.ts';

/** High enough to win every election, with room for later epochs. */
const claimedEpoch = 1000;

/** The state of a learner that has connected, and the id of its leader. */
export interface Led {
  /** The learner's acceptedEpoch. */
  readonly accepted: bigint;
  readonly sid: number;
}

export interface FakeLeaderOptions {
  readonly sid: number;
  readonly ports: Server['ports'];
  /** Id and election port of each member that is left. */
  readonly others: readonly { readonly sid: number; readonly port: number }[];
  /** Handles the connection of one learner. */
  readonly lead: (wire: PeerWire, led: Led) => Promise<unknown>;
}

export class FakeLeader {
  readonly sid: number;
  readonly ports: Server['ports'];
  readonly others: FakeLeaderOptions['others'];
  readonly lead: FakeLeaderOptions['lead'];
  /** Number of learners for which `lead` has completed. */
  led = 0;
  isGone = false;
  servers: Listener[] = [];
  readonly voters = new Set<PeerWire>();

  constructor({ sid, ports, others, lead }: FakeLeaderOptions) {
    this.sid = sid;
    this.ports = ports;
    this.others = others;
    this.lead = lead;
  }

  /** Connects before the member is killed, because an election does not wait for a disconnected voter. */
  canvass() {
    for (const { port } of this.others) void this.#canvass(port);
  }

  async #canvass(port: number): Promise<void> {
    while (!this.isGone) {
      const wire = await PeerWire.dial(port);
      if (wire === undefined) {
        await new Promise((resolve) => setTimeout(resolve, 20));
        continue;
      }
      await wire.send(greetingOf(this.sid, `127.0.0.1:${this.ports.election}`));
      await this.#vote(wire);
    }
  }

  async takeOver(): Promise<void> {
    this.servers = [
      await listen(this.ports.election, async (wire) => {
        await wire.receiveInitialMessage();
        await this.#vote(wire);
      }),
      await listen(this.ports.leader, (wire) => this.#lead(wire)),
    ];
  }

  /** Answers every vote with a better one for itself. */
  async #vote(wire: PeerWire) {
    this.voters.add(wire);
    for (let received = await wire.receiveVote(); received !== undefined; received = await wire.receiveVote()) {
      const vote = {
        leader: this.sid,
        zxid: zxidOf(claimedEpoch, 1),
        round: received.round,
        epoch: BigInt(claimedEpoch),
      };
      await wire.send(voteOf({ state: received.state === state.looking ? state.looking : state.leading, ...vote }));
    }
    this.voters.delete(wire);
  }

  async #lead(wire: PeerWire) {
    const greeting = await wire.receive();
    if (greeting === undefined) return;
    const accepted = greeting.zxid >> 32n;
    await this.lead(wire, { accepted, sid: this.sid });
    this.led += 1;
    wire.end();
  }

  async leave(): Promise<void> {
    this.isGone = true;
    for (const wire of this.voters) wire.end();
    for (const server of this.servers) await server.close();
  }
}

export interface Announced {
  readonly epoch: bigint;
  /** Zxid where the history of the learner ends. */
  readonly last: bigint;
}

/** Sends a valid LEADERINFO. Returns the new epoch and the learner's last zxid. */
export async function announce(wire: PeerWire, accepted: bigint): Promise<Announced> {
  const epoch = accepted + 1n;
  await wire.send(packetOf(packet.leaderInfo, zxidOf(epoch), int(0x10000)));
  const promise = await wire.until(packet.ackEpoch);
  return { epoch, last: promise?.zxid ?? 0n };
}
