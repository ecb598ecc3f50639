// An independent codec for the quorum and election ports. Like harness/wire, it shares no code with Corral.

import { createServer } from 'node:net';
import type { Socket } from 'node:net';
import { Reader, bytes, int, long, text, vector } from '../../harness/wire/jute.ts';
import { ByteStream } from '../../harness/wire/stream.ts';

export const packet = {
  request: 1,
  proposal: 2,
  ack: 3,
  commit: 4,
  ping: 5,
  revalidate: 6,
  sync: 7,
  inform: 8,
  commitAndActivate: 9,
  newLeader: 10,
  followerInfo: 11,
  upToDate: 12,
  diff: 13,
  trunc: 14,
  snap: 15,
  observerInfo: 16,
  leaderInfo: 17,
  ackEpoch: 18,
  informAndActivate: 19,
  handOver: 64,
  differs: 65,
  historyId: 66,
};

export const state = { looking: 0, following: 1, leading: 2, observing: 3 };

const protocolVersion = 0x10000;
/** The last bytes of a snapshot that travels as a stream. */
const snapshotEnd = Buffer.concat([int(10), Buffer.from('BenWasHere')]);

export const zxidOf = (epoch: number | bigint, counter = 0): bigint => (BigInt(epoch) << 32n) | BigInt(counter);

/** Identities of a client. */
export type Ids = readonly (readonly [scheme: string, id: string])[];

/** One packet; `ids` are those of the client that a request is forwarded for. */
export function packetOf(type: number, zxid = -1n, data: Buffer | null = null, ids: Ids | null = null): Buffer {
  const list = ids === null ? int(-1) : vector(ids.map(([scheme, id]) => Buffer.concat([text(scheme), text(id)])));
  return Buffer.concat([int(type), long(zxid), bytes(data), list]);
}

export const learnerInfo = (sid: number | bigint, configVersion = 0n): Buffer =>
  Buffer.concat([long(sid), int(protocolVersion), long(configVersion)]);

export interface ForwardedRequest {
  readonly session: bigint;
  readonly opcode: number;
  readonly body: Buffer;
  readonly ids?: Ids | null;
}

export const requestOf = ({ session, opcode, body, ids = [['super', '']] }: ForwardedRequest): Buffer =>
  packetOf(packet.request, -1n, Buffer.concat([long(session), int(1), int(opcode), body]), ids);

export const session = (id: bigint, timeoutMs: number): Buffer => Buffer.concat([long(id), int(timeoutMs)]);

/** The initial message of an election connection. */
export function greetingOf(sid: number | bigint, address = '127.0.0.1:1'): Buffer {
  return Buffer.concat([long(-65536n), long(sid), bytes(Buffer.from(address))]);
}

export interface Vote {
  readonly state?: number;
  readonly leader: number | bigint;
  readonly zxid?: bigint;
  readonly round?: bigint;
  readonly epoch?: bigint;
  readonly config?: string;
}

/** One vote, with its length in front. */
export function voteOf(vote: Vote): Buffer {
  const { state: is = state.looking, leader, zxid = 0n, round = 1n, epoch = 0n, config = '' } = vote;
  const body = Buffer.concat([int(is), long(leader), long(zxid), long(round), long(epoch), int(2), text(config)]);
  return Buffer.concat([int(body.length), body]);
}

export interface Packet {
  readonly type: number;
  readonly zxid: bigint;
  readonly data: Buffer | null;
}

/** One end of a peer connection. It sends raw bytes, and receives packets one at a time. */
export class PeerWire extends ByteStream {
  /** The epoch that the leader has announced. */
  epoch = 0n;

  /** Resolves with undefined if the connection fails. */
  static dial(port: number): Promise<PeerWire | undefined> {
    return PeerWire.open(port).catch(() => undefined);
  }

  /** The next packet; undefined when the other end has closed. The stream after a SNAP packet is skipped. */
  async receive(): Promise<Packet | undefined> {
    let found: Packet | undefined;
    await this.wait(() => (found = this.#packet()) !== undefined);
    if (found?.type === packet.snap && (await this.wait(() => this.buffer.includes(snapshotEnd))) === 'ready')
      this.shift(this.buffer.indexOf(snapshotEnd) + snapshotEnd.length);
    return found;
  }

  #packet(): Packet | undefined {
    const reader = new Reader(this.buffer);
    try {
      const [type, zxid, data] = [reader.int(), reader.long(), reader.bytes()];
      reader.vector((r) => [r.text(), r.text()]);
      if (reader.at > this.size) return undefined;
      const received = { type, zxid, data: data === null ? null : Buffer.from(data) };
      this.shift(reader.at);
      return received;
    } catch (error) {
      if (error instanceof RangeError) return undefined; // not all of it is here
      throw error;
    }
  }

  /** Reads exactly this many bytes; undefined when the other end has closed. */
  async take(count: number): Promise<Buffer | undefined> {
    return (await this.wait(() => this.size >= count)) === 'ready' ? this.shift(count) : undefined;
  }

  /** Reads the initial message of an election connection. */
  async receiveInitialMessage(): Promise<Buffer | undefined> {
    const head = await this.take(20);
    return head && (await this.take(head.readInt32BE(16)));
  }

  /** The next vote that comes on a connection of an election port. */
  async receiveVote(): Promise<{ state: number; round: bigint } | undefined> {
    const length = await this.take(4);
    const vote = length && (await this.take(length.readInt32BE(0)));
    return vote && { state: vote.readInt32BE(0), round: vote.readBigInt64BE(20) };
  }

  /** Skips packets until one has this type; undefined if the connection closes first. */
  async until(type: number): Promise<Packet | undefined> {
    for (;;) {
      const received = await this.receive();
      if (received === undefined || received.type === type) return received;
    }
  }
}

export interface Listener {
  close(): Promise<void>;
}

/** Listens on a port of a member, and gives each connection to `talk`. */
export async function listen(port: number, talk: (wire: PeerWire) => Promise<void>): Promise<Listener> {
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    sockets.add(socket);
    socket.once('close', () => sockets.delete(socket));
    void talk(new PeerWire(socket));
  });
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(port, '127.0.0.1', resolve);
  });
  return {
    close: () => {
      for (const socket of sockets) socket.destroy();
      return new Promise((resolve) => server.close(() => resolve()));
    },
  };
}
