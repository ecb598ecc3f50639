// Misbehaving voters that send well-formed messages to the election ports of all members.

import { setTimeout as sleep } from 'node:timers/promises';
import type { ActPlace, Behavior, Place } from './behavior.ts';
import type { Vote } from './wire.ts';
import { PeerWire, greetingOf, state, voteOf, zxidOf } from './wire.ts';

const idleConnections = 100;
const rounds = [0n, 1n, 50n, 2n ** 40n, 2n ** 53n, 2n ** 63n - 1n, -1n];
const reaches = [zxidOf(0x1fffff, 0xffffffff), zxidOf(0x7fffffff), -1n, 0n, zxidOf(2, 1)];

/** Repeats `once` on new connections, `concurrency` at a time for each member, until the test ends. */
async function atEach(
  place: ActPlace,
  concurrency: number,
  once: (wire: PeerWire, at: number, count: number) => Promise<unknown>,
): Promise<void> {
  const loop = async (port: number, at: number) => {
    for (let count = 0; !place.isOver(); count += 1) {
      const wire = await PeerWire.dial(port);
      if (wire !== undefined) await once(wire, at, count);
      wire?.end();
      await sleep(2);
    }
  };
  const places = place.electionPorts.flatMap((port) =>
    Array.from({ length: concurrency }, (_, at) => [port, at] as const),
  );
  await Promise.all(places.map(([port, at]) => loop(port, at)));
}

const configOf = (place: Place, version: string) =>
  [...place.sids.map((sid) => `server.${sid}=127.0.0.1:1:${sid + 1}:participant`), `version=${version}`].join('\n');

type Ballot = (place: Place, turn: number) => Vote;

/** Connects with one of these server ids and sends votes repeatedly. */
const votes = (names: (place: Place) => readonly number[], ballot: Ballot) => (place: ActPlace) =>
  atEach(place, 2, async (wire, at, count) => {
    const sids = names(place);
    await wire.send(greetingOf(sids[(at + count) % sids.length]));
    for (let turn = 0; turn < 50 && !wire.isClosed && !place.isOver(); turn += 1) {
      await wire.send(voteOf(ballot(place, turn + count)));
      await sleep(2);
    }
  });

const unknownIds = () => [50, 51, 1000];
const members = ({ sids }: Place) => sids;

const absurd: Ballot = (place, turn) => ({
  state: turn % 4,
  leader: [...place.sids, 77, -1, 2n ** 60n][turn % (place.sids.length + 3)],
  zxid: reaches[turn % 5],
  round: rounds[turn % 7],
  epoch: [0x1fffffn, 0x7fffffffn, 0n, -1n][turn % 4],
});

export const hostileVoters: readonly Behavior[] = [
  {
    name: 'connects with arbitrary server ids and addresses',
    act: (place) =>
      atEach(place, 3, async (wire, at, count) => {
        const name = [...place.sids, 0, -1, 2n ** 62n, 77][count % (place.sids.length + 4)];
        const address = ['127.0.0.1:1', '[::1]:99999', 'nowhere.invalid:1', `127.0.0.1:${place.port}`][
          at + (count % 2)
        ];
        await wire.send(greetingOf(name, address));
        await Promise.race([wire.closed, sleep(20)]);
      }),
  },
  { name: 'votes with absurd epochs and rounds under unknown server ids', act: votes(unknownIds, absurd) },
  { name: 'votes with absurd epochs and rounds in the name of members', act: votes(members, absurd) },
  {
    name: 'announces a newer configuration with its own addresses',
    act: votes(members, (place, turn) => ({
      leader: place.sids[turn % 3],
      zxid: zxidOf(1, 1),
      config: configOf(place, (0x100000000 + turn).toString(16)),
    })),
  },
  {
    name: 'asks who leads without end, and does not read the answers',
    act: (place) =>
      atEach(place, 4, async (wire, at) => {
        wire.socket.pause();
        await wire.send(greetingOf(60 + at));
        const vote = voteOf({ state: state.looking, leader: 60 + at, config: configOf(place, '0') });
        const many = Buffer.concat(new Array<Buffer>(500).fill(vote));
        while (!place.isOver() && !wire.isClosed && wire.socket.writable) {
          if (wire.socket.writableLength > 0) await sleep(5);
          else wire.socket.write(many);
        }
      }),
  },
  {
    name: `holds ${idleConnections} idle connections at every port of every member`,
    act: async (place) => {
      const ports = [...place.electionPorts, ...place.quorumPorts];
      const hold = async (port: number) => {
        while (!place.isOver()) {
          const wire = await PeerWire.dial(port);
          while (wire !== undefined && !wire.isClosed && !place.isOver()) await sleep(50);
          wire?.end();
          await sleep(20);
        }
      };
      await Promise.all(ports.flatMap((port) => Array.from({ length: idleConnections }, () => hold(port))));
    },
  },
];
