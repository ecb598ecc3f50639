// Hostile input at the ports between members: garbage, forged names, absurd numbers, peers that stop
// halfway. Each costs its connection and a line in the log. No data is lost, and the ensemble keeps serving.

import { once } from 'node:events';
import { readdirSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { beginPacket, endPacket, packetTypes, writeLeaderInfo, writePacket } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';
import { freePorts } from '../../harness/ports.ts';
import { Ensemble } from '../../harness/ensemble.ts';
import { prepareEnsemble, prepareServer, startEnsemble } from '../../harness/fixtures.ts';
import type { Server } from '../../harness/server.ts';
import { until } from '../../harness/wait.ts';
import { clientAt, failedStart, quick } from './members.ts';
import { ackEpoch, bytesOf, greeting, learnerInfo, vote } from './peer-packets.ts';

let ensemble: Ensemble;
let leader: Server;
const rawPeers: Socket[] = [];

/** A raw connection from a non-member. Incoming data is discarded by default. */
async function rawPeer(port: number): Promise<Socket> {
  const socket = connect(port, '127.0.0.1');
  socket.on('error', () => socket.destroy());
  rawPeers.push(socket);
  await once(socket, 'connect');
  return socket;
}

async function isHungUp(socket: Socket): Promise<void> {
  socket.resume();
  await until(() => socket.destroyed || socket.readableEnded);
}

let writes = 0;

/** Expects that every member accepts writes and has all earlier ones, and that the leader is unchanged. */
async function expectStillServing(): Promise<void> {
  for (const member of ensemble.running) {
    const client = await clientAt(member);
    expect(await client.create(`/w${writes}`, String(writes))).toMatchObject({ err: 0 });
    writes++;
    await client.sync();
    for (let at = 0; at < writes; at++) expect(await client.text(`/w${at}`)).toBe(String(at));
    client.socket.destroy();
  }
  expect(await leader.mode()).toBe('leader');
}

/** Waits for a line, not looking at what was printed before position `from`. */
const hasLogged = (member: Server, pattern: RegExp, from = 0): Promise<boolean> =>
  until(() => pattern.test(member.logText().slice(from)));

beforeAll(async () => {
  ensemble = await Ensemble.prepare(3, quick());
  await ensemble.start();
  leader = await ensemble.whole();
});

afterEach(() => {
  for (const socket of rawPeers.splice(0)) socket.destroy();
});

afterAll(async () => {
  await ensemble.close();
});

describe('the election port', () => {
  it('closes a connection with an invalid initial message, and logs why', async () => {
    const http = await rawPeer(leader.ports.election);
    http.write('GET / HTTP/1.1\r\nHost: x\r\n\r\n');
    await isHungUp(http);
    await hasLogged(leader, /election connection with 127\.0\.0\.1:\d+ is closed/);
    for (const bytes of [Buffer.alloc(64, 0xff), Buffer.from('ffffffffffff00000000000000000002ffffffff', 'hex')]) {
      const socket = await rawPeer(leader.ports.election);
      socket.write(bytes);
      await isHungUp(socket);
    }
    await expectStillServing();
  });

  it('logs a duplicate id if a peer claims the id of this server', async () => {
    const member = ensemble.others(leader)[0];
    const socket = await rawPeer(member.ports.election);
    socket.write(greeting(member.sid));
    await isHungUp(socket);
    await hasLogged(member, /two servers have one id \(file myid\)/);
    await expectStillServing();
  });

  it('lets no forged vote and no absurd round start an election', async () => {
    for (const { ports } of ensemble.members) {
      for (const sid of [1, 2, 3, 77]) {
        const socket = await rawPeer(ports.election);
        socket.write(greeting(sid));
        for (const state of ['looking', 'leading', 'following', 'observing'] as const)
          for (const round of [-1, 1, 2 ** 52])
            socket.write(vote({ state, round, leader: sid, zxid: (200 * 2 ** 32) as Zxid, peerEpoch: 200 }));
        // A length prefix without its notification.
        socket.write(Buffer.from('7fffffff', 'hex'));
      }
    }
    await sleep(500);
    await ensemble.whole();
    await expectStillServing();
  });
});

describe("the leader's port", () => {
  it("rejects malformed or out-of-order packets, an old protocol version and the leader's own id", async () => {
    const cases: [Uint8Array, RegExp][] = [
      [Buffer.from('GET / HTTP/1.1\r\nHost: x\r\n\r\n'), /connection to a learner closed/],
      [ackEpoch(1), /unexpected ackEpoch/],
      [learnerInfo(packetTypes.followerInfo, leader.sid), /two servers have this id/],
      [learnerInfo(packetTypes.followerInfo, 2, { protocolVersion: 1 }), /protocol version 1 is no longer supported/],
      [bytesOf((out) => writePacket(out, packetTypes.followerInfo, 0 as Zxid)), /handshake of a learner needs/],
    ];
    for (const [bytes, line] of cases) {
      const socket = await rawPeer(leader.ports.leader);
      socket.write(bytes);
      await isHungUp(socket);
      await hasLogged(leader, line);
    }
    await expectStillServing();
  });

  it('does not follow a learner that claims an epoch far ahead, or a longer history', async () => {
    for (const epoch of [3000, 2 ** 20]) {
      const socket = await rawPeer(leader.ports.leader);
      socket.write(learnerInfo(packetTypes.followerInfo, 78, { epoch }));
      socket.write(ackEpoch(2 ** 50));
    }
    await sleep(300);
    await expectStillServing();
  });

  it('rejects a peer that claims the id of a live follower', async () => {
    const member = ensemble.others(leader)[0];
    const from = leader.logText().length;
    const ends = member.logText().length;
    const socket = await rawPeer(leader.ports.leader);
    const closed = once(socket, 'close');
    socket.write(learnerInfo(packetTypes.followerInfo, member.sid));
    socket.resume();
    await hasLogged(leader, /already has a live connection from [^ ]*: two servers may have this id/, from);
    await closed;
    expect(await member.mode()).toBe('follower');
    expect(member.logText().slice(ends)).not.toMatch(/following ends/);
    await expectStillServing();
  });
});

describe('members that do not agree', () => {
  it('a second server with an id that is taken does no harm, and the others say so', async () => {
    const [taken, other] = ensemble.others(leader);
    const twin = (await prepareEnsemble(3, quick())).member(taken.sid);
    twin.lines = taken.lines.with(taken.sid - 1, twin.lines[taken.sid - 1]);
    await twin.launch();
    for (const member of [leader, other])
      await hasLogged(
        member,
        /announces election port \d+, but is configured here with \d+: two servers may have this id/,
      );
    await twin.stop('SIGKILL');
    await ensemble.whole();
    leader = await ensemble.whole();
    await expectStillServing();
  });

  it('a server with a different member list is logged, and the others keep serving', async () => {
    const odd = ensemble.others(leader)[0];
    const [port, otherPort] = await freePorts(2);
    await odd.stop('SIGTERM');
    odd.lines = leader.lines.with(leader.sid - 1, `server.9=127.0.0.1:${port}:${otherPort}`);
    await odd.launch();
    await hasLogged(odd, /which is not a voter|a line server\.\d+ may be missing/);
    expect(await odd.mode()).toBeNull();
    await odd.stop('SIGKILL');
    await expectStillServing();
    odd.lines = leader.lines;
    await odd.launch();
    await ensemble.whole();
    await expectStillServing();
  });

  it('a dynamic configuration with an error is refused at the start, with file, line and reason', async () => {
    const dynamicConfigFile = join(ensemble.dir, 'zoo.cfg.dynamic');
    writeFileSync(dynamicConfigFile, 'server.1=127.0.0.1:1:2\nserver.2=127.0.0.1:no:4\n');
    const member = await prepareServer(quick({ dynamicConfigFile }));
    expect(await failedStart(member)).toMatch(/zoo\.cfg\.dynamic:2.*server\.2/s);
    expect(member.child?.exitCode).toBe(2);
  });
});

// The test plays member 2: elected by member 1, it sends half a snapshot and disconnects.
it('a leader that stops in the middle of a snapshot leaves its learner as it was', async () => {
  const two = await startEnsemble(2, quick());
  const [member, played] = two.members;
  const client = await clientAt(member);
  expect(await client.create('/kept', 'value')).toMatchObject({ err: 0 });
  client.socket.destroy();
  await Promise.all(two.members.map((each) => each.stop('SIGTERM')));
  const files = (): string[] => readdirSync(join(member.dir, 'data', 'version-2')).sort();
  const before = files();
  let sent = 0;
  const fake = createServer((socket) => {
    socket.on('error', () => socket.destroy());
    socket.once('data', () => {
      socket.write(
        bytesOf((out) => {
          const at = beginPacket(out, packetTypes.leaderInfo, (5 * 2 ** 32) as Zxid);
          writeLeaderInfo(out);
          endPacket(out, at);
        }),
      );
      socket.once('data', () => {
        const snap = bytesOf((out) => writePacket(out, packetTypes.snap, (4 * 2 ** 32 + 9) as Zxid));
        socket.end(Buffer.concat([snap, Buffer.from('5a4b534e00000002ffffffffffffffff00000001', 'hex')]));
        sent++;
      });
    });
  }).listen(played.ports.leader, '127.0.0.1');
  await member.launch();
  await hasLogged(member, /clients are served when/);
  const election = await rawPeer(member.ports.election);
  election.resume();
  election.write(greeting(2));
  for (let round = 1; round < 4; round++)
    election.write(vote({ leader: 2, zxid: (4 * 2 ** 32 + 9) as Zxid, peerEpoch: 4, round }));
  await until(() => sent > 0);
  await hasLogged(member, /following ends: the leader \(server 2\) closed the connection \(synchronisation\)/);
  expect(files().filter((name) => !before.includes(name))).toEqual([]);
  election.destroy();
  fake.close();
  await once(fake, 'close');
  await played.launch();
  await two.whole();
  const again = await clientAt(member);
  expect(await again.text('/kept')).toBe('value');
  again.socket.destroy();
});
