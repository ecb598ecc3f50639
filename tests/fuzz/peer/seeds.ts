// Recorded conversations between members, as material for damaged ones: the messages of the dialling side, one list for
// each connection.

import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../harness/places.ts';
import type { Random } from '../../harness/random.ts';
import { integers } from '../client/mutate.ts';

const directory = join(root, 'packages', 'protocol', 'test-data', 'transcripts');

/** The ports of a member. */
type Port = 'election' | 'leader';
/** A line of a transcript: one message on one connection. */
interface Row {
  readonly conn: number;
  readonly port: Port;
  readonly dir: '>' | '<';
  readonly hex: string;
}
type Conversation = readonly Buffer[];
/** Offset of the sender's id in the first message. */
const idAt = { election: 8, leader: 16 };
/** Ids that no configuration names. */
const unknownIds = [50, 51, 52, 253];

function conversations(): Record<Port, Conversation[]> {
  const found: Record<Port, Conversation[]> = { election: [], leader: [] };
  for (const name of readdirSync(directory).filter((each) => each.endsWith('.jsonl'))) {
    const lines = readFileSync(join(directory, name), 'utf8').split('\n').filter(Boolean);
    const connections = new Map<string, { port: Port; messages: Buffer[] }>();
    for (const line of lines) {
      const { conn, port, dir, hex } = JSON.parse(line) as Row;
      if (dir !== '>') continue;
      const key = `${port} ${conn}`;
      const connection = connections.get(key) ?? { port, messages: [] };
      connections.set(key, connection);
      connection.messages.push(Buffer.from(hex, 'hex'));
    }
    for (const { port, messages } of connections.values()) found[port].push(messages);
  }
  return found;
}

export class PeerSeeds {
  readonly random: Random;
  readonly recorded: Readonly<Record<Port, readonly Conversation[]>>;

  constructor(random: Random) {
    this.random = random;
    this.recorded = conversations();
  }

  /** A recorded conversation for this port, with random corruption. Most get a server id that is not configured. */
  conversation(port: Port): Buffer[] {
    const { random } = this;
    const messages = random.pick(this.recorded[port]).map((message) => Buffer.from(message));
    if (random.chance(0.9) && messages[0].length >= idAt[port] + 8)
      messages[0].writeBigInt64BE(BigInt(random.pick(unknownIds)), idAt[port]);
    const kept = messages.slice(0, 1 + random.below(40));
    const at = random.below(kept.length);
    return kept.map((message, index) => (index < at || random.chance(0.6) ? message : this.damaged(message, port)));
  }

  damaged(message: Buffer, port: Port): Buffer {
    const { random } = this;
    return random.pick(damages)(random, message, random.pick(random.pick(this.recorded[port])));
  }
}

const spot = (random: Random, bytes: Buffer, width = 1) => random.below(Math.max(1, bytes.length - width + 1));

const damages: readonly ((random: Random, bytes: Buffer, other: Buffer) => Buffer)[] = [
  (random, bytes) => {
    for (let count = 1 + random.below(6); count > 0; count -= 1) bytes[spot(random, bytes)] ^= 1 << random.below(8);
    return bytes;
  },
  (random, bytes) => {
    if (bytes.length >= 4) bytes.writeInt32BE(random.pick(integers), spot(random, bytes, 4));
    return bytes;
  },
  (random, bytes) => {
    if (bytes.length >= 8) bytes.writeBigInt64BE(random.pick(longs), spot(random, bytes, 8));
    return bytes;
  },
  (random, bytes) => bytes.subarray(0, spot(random, bytes)),
  (_random, bytes) => Buffer.concat([bytes, bytes]),
  (random, bytes) => Buffer.concat([bytes, random.bytes(1 + random.below(300))]),
  (random, bytes, other) =>
    Buffer.concat([bytes.subarray(0, spot(random, bytes)), other.subarray(spot(random, other))]),
  (random) => random.bytes(1 + random.below(2000)),
  (_random, _bytes, other) => other,
];

const longs = [-1n, 0n, 1n, 2n ** 31n, 2n ** 32n, 2n ** 53n, 2n ** 62n, 2n ** 63n - 1n, -(2n ** 63n), -2n];
