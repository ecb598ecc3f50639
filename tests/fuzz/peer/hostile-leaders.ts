// Malicious leaders that speak the protocol correctly. `serve` continues after a valid discovery phase; `lead` replaces it.
// Afterwards the other members must form an ensemble without it, with all their data.

import { setTimeout as sleep } from 'node:timers/promises';
import { int, long, text } from '../../harness/wire/jute.ts';
import { packet, packetOf, zxidOf } from './wire.ts';
import type { PeerWire } from './wire.ts';
import { announce } from './fake-leader.ts';
import type { Announced, FakeLeaderOptions } from './fake-leader.ts';

const megabyte = 1 << 20;
const openAcl = Buffer.concat([int(1), int(31), text('world'), text('anyone')]);

export interface HostileLeader {
  readonly name: string;
  readonly lead: FakeLeaderOptions['lead'];
}

type Serve = (wire: PeerWire, facts: Announced) => Promise<unknown>;

/** A transaction that creates a node, as leaders log and propose it. */
const creation = (zxid: bigint, path: string) =>
  Buffer.concat([
    long(1n),
    int(1),
    long(zxid),
    long(0n),
    int(1),
    text(path),
    int(-1),
    openAcl,
    Buffer.from([0]),
    int(1),
  ]);

const proposal = (zxid: bigint, data = creation(zxid, `/forged${zxid}`)) => packetOf(packet.proposal, zxid, data);
const behaves = (name: string, serve: Serve): HostileLeader => ({
  name,
  lead: async (wire, { accepted }) => serve(wire, await announce(wire, accepted)),
});
/** Sends these packets after a valid discovery phase, and waits for the learner to disconnect. */
const sends = (name: string, parts: (facts: Announced) => readonly Buffer[]) =>
  behaves(name, async (wire, facts) => {
    await wire.send(...parts(facts));
    await Promise.race([wire.closed, sleep(1500)]);
  });
const announces = (name: string, epochOf: () => bigint): HostileLeader => ({
  name,
  lead: async (wire) => {
    await wire.send(packetOf(packet.leaderInfo, epochOf(), int(0x10000)));
    await Promise.race([wire.closed, sleep(1500)]);
  },
});
const stalls = (wire: PeerWire) => Promise.race([wire.closed, sleep(4000)]);

export const hostileLeaders: readonly HostileLeader[] = [
  announces('announces an epoch that was over long ago', () => 0n),
  announces('announces the last epoch there is', () => zxidOf(0x1fffff)),
  announces('announces an epoch that no zxid can hold', () => zxidOf(0x7fffffff)),
  { name: 'announces nothing', lead: stalls },
  behaves('stalls instead of sending its history', stalls),
  sends('truncates committed transactions', () => [packetOf(packet.trunc, 0n)]),
  sends('truncates to a zxid that never existed', ({ epoch }) => [packetOf(packet.trunc, zxidOf(epoch + 7n, 12345))]),
  sends('sends a snapshot that is cut', ({ epoch }) => [packetOf(packet.snap, zxidOf(epoch)), int(1), long(1n)]),
  sends('sends a snapshot that lies about its lengths', ({ epoch }) => [
    packetOf(packet.snap, zxidOf(epoch)),
    int(0x7fffffff),
    Buffer.alloc(megabyte, 0x7f),
  ]),
  sends('sends a snapshot of nonsense', ({ epoch }) => [
    packetOf(packet.snap, zxidOf(epoch)),
    Buffer.alloc(megabyte, 3),
  ]),
  sends('sends a snapshot older than the last commit', () => [
    packetOf(packet.snap, 1n),
    int(0),
    int(0),
    text('/'),
    text('BenWasHere'),
  ]),
  sends('proposes with a gap', ({ epoch, last }) => [packetOf(packet.diff, last + 9n), proposal(zxidOf(epoch, 9))]),
  sends('proposes old zxids', ({ last }) => [packetOf(packet.diff, last), proposal(last - 1n), proposal(3n)]),
  sends('proposes nonsense', ({ epoch, last }) => [
    packetOf(packet.diff, last),
    proposal(zxidOf(epoch, 1), Buffer.alloc(200, 0x11)),
  ]),
  sends('proposes one transaction under the number of another', ({ epoch, last }) => [
    packetOf(packet.diff, last),
    proposal(zxidOf(epoch, 1), creation(zxidOf(epoch, 2), '/forged')),
  ]),
  sends('commits what it has not proposed', ({ epoch, last }) => [
    packetOf(packet.diff, last),
    packetOf(packet.commit, zxidOf(epoch, 5)),
  ]),
  sends('sends UPTODATE before synchronizing', () => [packetOf(packet.upToDate)]),
  sends('sends NEWLEADER before synchronizing', ({ epoch }) => [packetOf(packet.newLeader, zxidOf(epoch))]),
  sends('has an absurd configuration', ({ epoch, last }) => [
    packetOf(packet.diff, last),
    packetOf(packet.newLeader, zxidOf(epoch), Buffer.from('server.1=127.0.0.1:1:2\nversion=ffffffffff')),
  ]),
  sends('claims that the history id of the learner differs', () => [
    packetOf(packet.historyId, 12345n, Buffer.from([2])),
  ]),
  behaves('sends packets without end', async (wire, { epoch, last }) => {
    await wire.send(packetOf(packet.diff, last), int(packet.proposal), long(zxidOf(epoch, 1)), int(250 * megabyte));
    for (let sent = 0; sent < 249 && (await wire.send(Buffer.alloc(megabyte))); sent += 1);
    await Promise.race([wire.closed, sleep(1000)]);
  }),
  behaves('hands over to an unknown server at once', async (wire, { last }) => {
    await wire.send(packetOf(packet.diff, last), packetOf(packet.handOver, -1n, long(77n)), packetOf(packet.sync));
    await Promise.race([wire.closed, sleep(1000)]);
  }),
];
