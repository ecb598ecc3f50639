// A fake peer that connects to a member's ports and sends arbitrary packets.

import {
  JuteWriter,
  PacketReader,
  beginPacket,
  endPacket,
  epochOf,
  learnerProtocolVersion,
  packetTypes,
  writeAckEpoch,
  writeInitialMessage,
  writeLearnerInfo,
  writeNotification,
  zxidZero,
} from '@corral/protocol';
import type { Ballot, Epoch, Zxid } from '@corral/protocol';
import type { PeerPort } from '../../contract/effects.ts';
import type { ClusterNode } from '../../testing/memory-cluster.ts';

const twoTo32 = 2 ** 32;

export class FakePeer {
  readonly #node: ClusterNode;
  readonly #connection: number;
  readonly #reader = new PacketReader();
  /** Packets from the quorum port: type and epoch. */
  readonly received: { readonly type: number; readonly epoch: number }[] = [];
  bytesReceived = 0;
  isClosed = false;
  /** True while the member has paused reading. */
  isPaused = false;

  constructor(node: ClusterNode, port: PeerPort, address = '10.0.0.66:4000') {
    this.#node = node;
    this.#connection = node.nextConnection();
    const link = {
      address,
      backlog: 0,
      send: (bytes: Uint8Array) => {
        this.bytesReceived += bytes.length;
        if (port === 'quorum') this.#receive(bytes);
      },
      close: () => {
        if (this.isClosed) return;
        this.isClosed = true;
        node.feed({ kind: 'peerClosed', connection: this.#connection });
      },
      pause: () => (this.isPaused = true),
      resume: () => (this.isPaused = false),
    };
    node.now({ kind: 'peerOpened', connection: this.#connection, link, port, dial: undefined });
  }

  #receive(bytes: Uint8Array): void {
    // The stream after SNAP is a raw snapshot.
    if (this.received.at(-1)?.type === packetTypes.snap) return;
    this.#reader.push(bytes.slice());
    for (let packet = this.#reader.next(); packet !== undefined; packet = this.#reader.next())
      this.received.push({ type: packet.type, epoch: epochOf(packet.zxid) });
  }

  say(bytes: Uint8Array): void {
    if (!this.isClosed)
      this.#node.now({ kind: 'peerReceived', connection: this.#connection, bytes, start: 0, end: bytes.length });
  }

  /** Sends FOLLOWERINFO or OBSERVERINFO. */
  claim(sid: number, epoch: number, type: 'followerInfo' | 'observerInfo' = 'followerInfo'): void {
    const out = new JuteWriter(64);
    const frame = beginPacket(out, packetTypes[type], (epoch * twoTo32) as Zxid);
    writeLearnerInfo(out, { sid, protocolVersion: learnerProtocolVersion, configVersion: zxidZero });
    endPacket(out, frame);
    this.say(out.toBytes());
  }

  /** Sends ACKEPOCH as an empty server. */
  promise(): void {
    const out = new JuteWriter(64);
    const frame = beginPacket(out, packetTypes.ackEpoch, zxidZero);
    writeAckEpoch(out, 0 as Epoch);
    endPacket(out, frame);
    this.say(out.toBytes());
  }

  leave(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.#node.now({ kind: 'peerClosed', connection: this.#connection });
  }

  /** Sends the election handshake as server `sid`. */
  greet(sid: number): void {
    const out = new JuteWriter(64);
    writeInitialMessage(out, { form: 'v1', sid, addresses: [{ host: `node${sid}`, port: 3888 }] });
    this.say(out.toBytes());
  }

  notify(ballot: Ballot, config: string): void {
    const out = new JuteWriter(256);
    writeNotification(out, { ...ballot, config });
    this.say(out.toBytes());
  }
}
