// Misbehaving learners that send well-formed packets to the leader's quorum port. Each row runs until `place.isOver()`.
// hostile.test.ts has the assertions.

import { setTimeout as sleep } from 'node:timers/promises';
import { int, long } from '../../harness/wire/jute.ts';
import { body, op } from '../../harness/wire/wire.ts';
import type { ActPlace, Behavior, Place } from './behavior.ts';
import type { Ids } from './wire.ts';
import { PeerWire, learnerInfo, packet, packetOf, requestOf, session, zxidOf } from './wire.ts';

const megabyte = 1 << 20;
/** Ids that no configuration names. */
const unknownIds = [50, 51, 52, 53, 254, 100_000];

/** The leader's packets during a join, in order. */
const joinPackets = [packet.leaderInfo, packet.newLeader, packet.upToDate];

interface Greeting {
  readonly sid: number | bigint;
  /** Follower or observer. */
  readonly type?: number;
  /** The learner's last zxid. */
  readonly last?: bigint;
  readonly upTo?: number;
}

/** Joins like a correct learner, and stops on receiving `upTo`. Returns undefined if the leader disconnects. */
async function join({ port }: Place, greeting: Greeting): Promise<PeerWire | undefined> {
  const { sid, type = packet.observerInfo, last = 0n, upTo = packet.upToDate } = greeting;
  const wire = await PeerWire.dial(port);
  if (wire === undefined) return undefined;
  await wire.send(packetOf(type, zxidOf(0), learnerInfo(sid)));
  for (const awaited of joinPackets) {
    const received = await wire.until(awaited);
    if (received === undefined) return undefined;
    wire.epoch = received.zxid === -1n ? wire.epoch : received.zxid >> 32n;
    if (awaited === upTo) return wire;
    if (awaited === packet.leaderInfo) await wire.send(packetOf(packet.ackEpoch, last, int(0)));
    else await wire.send(packetOf(packet.ack, received.zxid));
  }
  return wire;
}

/** Replies to pings and discards other packets, until the connection closes. */
async function behave(wire: PeerWire): Promise<void> {
  for (let received = await wire.receive(); received !== undefined; received = await wire.receive()) {
    if (received.type === packet.ping) await wire.send(packetOf(packet.ping, received.zxid, Buffer.alloc(0)));
  }
}

/** Repeats `once` in `concurrency` parallel loops until the test ends. */
async function repeat(
  place: ActPlace,
  concurrency: number,
  once: (at: number, count: number) => Promise<unknown>,
): Promise<void> {
  const loop = async (at: number) => {
    for (let count = 0; !place.isOver(); count += 1) {
      await once(at, count);
      await sleep(1);
    }
  };
  await Promise.all(Array.from({ length: concurrency }, (_, at) => loop(at)));
}

type Names = (place: Place, at: number) => Greeting;
type Send = (wire: PeerWire, turn: number, place: Place) => Promise<unknown>;

/** Joins and sends repeatedly, and rejoins after each disconnect. */
const keepsSending = (names: Names, send: Send) => (place: ActPlace) =>
  repeat(place, 2, async (at, count) => {
    const wire = await join(place, names(place, at + 2 * count));
    if (wire === undefined) return void (await sleep(20));
    await wire.send(packetOf(packet.ack, zxidOf(wire.epoch)));
    void behave(wire);
    for (let turn = 0; !place.isOver() && !wire.isClosed; turn += 1) {
      await send(wire, turn, place);
      await sleep(1);
    }
    wire.end();
  });

const asObserver: Names = (_place, at) => ({ sid: unknownIds[at % unknownIds.length] });
const asFollower: Names = (_place, at) => ({ sid: unknownIds[at % unknownIds.length], type: packet.followerInfo });

/** Stalls after receiving this packet, on many connections. */
const stalls = (upTo: number) => (place: ActPlace) =>
  repeat(place, 40, async (at, count) => {
    const type = at % 2 === 0 ? packet.observerInfo : packet.followerInfo;
    const wire = await join(place, { sid: unknownIds[(at + count) % unknownIds.length], type, upTo });
    while (wire !== undefined && !wire.isClosed && !place.isOver()) await sleep(50);
    wire?.end();
  });

const names = [-1n, 0n, 2n ** 31n, 2n ** 53n, 2n ** 63n - 1n, -(2n ** 63n)];
const zxids = [-1n, 0n, 1n, zxidOf(0x1fffff, 0xffffffff), zxidOf(0x7fffffff), zxidOf(1, 0xffffffff), -(2n ** 63n)];

function touches(count: number, from = 0n): Buffer {
  const list = Buffer.alloc(count * 12);
  for (let at = 0; at < count; at += 1) {
    list.writeBigInt64BE(from + BigInt(at), at * 12);
    list.writeInt32BE(30_000, at * 12 + 8);
  }
  return list;
}

const opcodes: readonly number[] = [...Object.values(op), 0, 10, 99, -1, 0x7fffffff];
const identities: readonly (Ids | null)[] = [
  [['world', 'anyone']],
  [],
  null,
  new Array<Ids[number]>(300).fill(['digest', 'x:y']),
];
const bodies = [
  Buffer.alloc(0),
  Buffer.alloc(64, 0xff),
  body.create('/', null),
  body.create('/hostile', null, 99),
  body.create(`/${'deep/'.repeat(2000)}x`, null),
  body.setData('/nowhere', null, 0x7fffffff),
  body.multi([[op.create, Buffer.alloc(9, 0x7f)]]),
  body.createTtl('/hostile', null, 5, -1n),
  int(-5),
  int(0x7fffffff),
];

export const hostileLearners: readonly Behavior[] = [
  {
    name: 'joins with invalid server ids, and with the id of the leader',
    expectedLog: /impossible server id|two servers have this id/,
    act: (place) =>
      repeat(place, 4, async (at, count) => {
        const sid = [...names, place.leader][(at + count) % (names.length + 1)];
        const wire = await join(place, { sid, upTo: packet.leaderInfo });
        wire?.end();
      }),
  },
  {
    name: 'claims any epoch, history and configuration',
    act: (place) =>
      repeat(place, 4, async (at, count) => {
        const wire = await PeerWire.dial(place.port);
        const sid = [...place.followers, ...unknownIds][count % 5];
        const type = count % 2 === 0 ? packet.followerInfo : packet.observerInfo;
        if (wire === undefined) return void (await sleep(20));
        await wire.send(packetOf(type, zxids[(at + count) % 7], learnerInfo(sid, zxids[count % 7])));
        if (await wire.until(packet.leaderInfo))
          await wire.send(packetOf(packet.ackEpoch, zxids[(count >> 1) % 7], int([0, -1, 0x1fffff, 0x7fffffff][at])));
        await Promise.race([wire.until(packet.newLeader), sleep(20)]);
        wire.end();
      }),
  },
  {
    name: 'joins with the id of a connected follower',
    // The follower has two ticks to show that it is alive.
    actMs: 10_000,
    expectedLog: /two servers may have this id/,
    act: keepsSending(
      (place, at) => ({ sid: place.followers[at % 2], type: packet.followerInfo }),
      () => sleep(10),
    ),
  },
  { name: 'stalls after LEADERINFO', act: stalls(packet.leaderInfo) },
  { name: 'stalls before it acknowledges NEWLEADER', act: stalls(packet.newLeader) },
  { name: 'stalls after UPTODATE', act: stalls(packet.upToDate) },
  {
    name: 'acknowledges what was never proposed, other epochs, everything twice and backwards',
    act: keepsSending(asFollower, (wire, turn) => {
      const counter = [1_000_000, 0xffffffff, 5, 4, 4, 3, 1, 0][turn % 8];
      const epoch = [wire.epoch, wire.epoch + 1n, 0n, 0x1fffffn][(turn >> 3) % 4];
      return wire.send(packetOf(packet.ack, zxidOf(epoch, counter)));
    }),
  },
  {
    name: 'pings with a million unknown sessions',
    act: keepsSending(asObserver, (wire, turn) =>
      wire.send(packetOf(packet.ping, 0n, touches(1_000_000, BigInt(turn)))),
    ),
  },
  {
    name: 'pings without end',
    act: keepsSending(asObserver, (wire) =>
      wire.send(...new Array<Buffer>(1000).fill(packetOf(packet.ping, 0n, touches(3)))),
    ),
  },
  {
    name: 'revalidates unknown sessions with extreme timeouts',
    act: keepsSending(asObserver, (wire, turn) => {
      const ask = (_: unknown, at: number) =>
        packetOf(packet.revalidate, -1n, session(BigInt(turn * 500 + at), [-1, 0x7fffffff][at % 2]));
      return wire.send(...Array.from({ length: 500 }, ask));
    }),
  },
  {
    name: 'sends requests of every kind with absurd content',
    act: keepsSending(asObserver, (wire, turn) => {
      const opcode = opcodes[turn % opcodes.length];
      const at = Math.floor(turn / opcodes.length);
      const ids = identities[at % 4];
      return wire.send(requestOf({ session: 0x7700n + BigInt(at % 3), opcode, body: bodies[at % bodies.length], ids }));
    }),
  },
  {
    name: 'sends large requests faster than they are written, and does not wait for them',
    act: keepsSending(asObserver, async (wire, turn) => {
      const data = Buffer.alloc(megabyte - 1000, turn);
      await wire.send(requestOf({ session: 1n, opcode: op.setData, body: body.setData('/nowhere', data) }));
    }),
  },
  {
    name: 'asks for a sync without end',
    act: keepsSending(asObserver, (wire) => {
      const ask = requestOf({ session: 1n, opcode: op.sync, body: body.path('/') });
      return wire.send(...new Array<Buffer>(200).fill(ask));
    }),
  },
  {
    name: 'announces packets as long as they may be and sends most of them',
    act: (place) =>
      repeat(place, 24, async (at) => {
        const wire = await join(place, { sid: 1000 + at, upTo: packet.leaderInfo });
        await wire?.send(int(packet.request), long(-1n), int(60 * megabyte));
        for (let sent = 0; sent < 59 && !place.isOver(); sent += 1)
          if (!(await wire?.send(Buffer.alloc(megabyte)))) break;
        while (wire !== undefined && !wire.isClosed && !place.isOver()) await sleep(50);
        wire?.end();
      }),
  },
  {
    name: 'pings but never reads',
    isLoaded: true,
    act: (place) =>
      repeat(place, 8, async (at) => {
        const wire = await join(place, { sid: 1000 + at });
        wire?.socket.pause();
        while (wire !== undefined && !wire.isClosed && !place.isOver()) {
          await Promise.race([wire.send(packetOf(packet.ping, 0n, touches(1))), sleep(100)]);
          await sleep(50);
        }
        wire?.end();
      }),
  },
  {
    name: 'reads slowly',
    isLoaded: true,
    act: (place) =>
      repeat(place, 8, async (at) => {
        const wire = await join(place, { sid: 1000 + at });
        while (wire !== undefined && !wire.isClosed && !place.isOver()) {
          wire.socket.pause();
          await sleep(200);
          wire.socket.resume();
          await wire.send(packetOf(packet.ping, 0n, touches(1)));
          await sleep(1);
        }
        wire?.end();
      }),
  },
  {
    name: 'joins in full, leaves and comes back without end',
    act: (place) =>
      repeat(place, 8, async (at, count) => {
        const type = count % 2 === 0 ? packet.followerInfo : packet.observerInfo;
        const wire = await join(place, { sid: 1000 + at + 8 * count, type, last: count % 3 === 0 ? 0n : -1n });
        wire?.end();
      }),
  },
  {
    name: 'says that its data differs',
    act: keepsSending(asFollower, (wire, turn) => wire.send(packetOf(packet.differs, zxidOf(wire.epoch, turn)))),
  },
  {
    name: 'sends unsolicited handover replies and leader-only packets',
    act: keepsSending(asFollower, (wire, turn) => {
      const types = Object.values(packet).filter((type) => type !== packet.differs);
      return wire.send(packetOf(types[turn % types.length], zxids[turn % 7], turn % 2 === 0 ? null : Buffer.alloc(40)));
    }),
  },
];
