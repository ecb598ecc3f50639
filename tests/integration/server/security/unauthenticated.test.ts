// Attacks on the ports between members that only credentials can stop. Each one succeeds against an open ensemble, which
// shows that it is a real one.

import type { FlatSettings } from '@corral/config';
import * as wire from '@corral/protocol';
import type { Epoch, PacketName, SessionId, Zxid } from '@corral/protocol';
import { describe, expect, it, onTestFinished } from 'vitest';
import { until } from '../../../harness/wait.ts';
import { prepareEnsemble } from '../../../harness/fixtures.ts';
import { embedded } from '../serving-ensemble.ts';
import { idle, started } from './fixtures.ts';
import { Peer, memberSasl, memberTls } from './peers.ts';

type Words = (out: wire.JuteWriter) => void;

/** Starts some of three voters. The attacks go to the leader, or to the only server. */
async function victimAmong(sids: readonly number[], settings: FlatSettings) {
  const ensemble = await prepareEnsemble(3);
  const engines = [];
  for (const member of sids.map((sid) => ensemble.member(sid))) {
    member.isNew();
    const { server } = await started({ ...embedded(member), ...settings });
    onTestFinished(() => server.stop());
    engines.push(server.host.engine);
  }
  const engine = engines.at(-1)!;
  if (sids.length > 1) await until(() => engine.isServing);
  const { leader: quorum, election } = ensemble.member(sids.at(-1)!).ports;
  return { ensemble, engine, zab: engine.zab!, quorum, election };
}

/** True if the attack succeeds before the member hangs up. */
async function succeeds(
  port: number,
  words: readonly Words[],
  isDone: (received: string) => boolean,
): Promise<boolean> {
  const out = new wire.JuteWriter();
  for (const write of words) write(out);
  let received = '';
  const socket = (await idle(port, out.toBytes())).on('data', (bytes) => (received += bytes.toString('latin1')));
  onTestFinished(() => void socket.destroy());
  await until(() => socket.destroyed || isDone(received));
  return isDone(received);
}

const packet =
  (name: PacketName, zxid: number, body?: Words): Words =>
  (out) => {
    const frame = wire.beginPacket(out, wire.packetTypes[name], zxid as Zxid);
    body?.(out);
    wire.endPacket(out, frame);
  };

const claims = (sid: number, epoch: number): Words =>
  packet('followerInfo', epoch * 2 ** 32, (out) =>
    wire.writeLearnerInfo(out, { sid, protocolVersion: wire.learnerProtocolVersion, configVersion: wire.zxidZero }),
  );

const joins = (sid: number, epoch: number): Words[] => [
  claims(sid, 0),
  packet('ackEpoch', wire.zxidNone, (out) => wire.writeAckEpoch(out, 0 as Epoch)),
  packet('ack', epoch * 2 ** 32),
];

const votes = (sid: number, config: string): Words[] => [
  (out) => wire.writeInitialMessage(out, { form: 'v1', sid, addresses: [{ host: '127.0.0.1', port: 1 }] }),
  (out) =>
    wire.writeNotification(out, { state: 'looking', leader: sid, zxid: wire.zxidZero, round: 1, peerEpoch: 0, config }),
];

describe.each([
  { name: 'an open ensemble', settings: {}, isOpen: true },
  { name: 'members with TLS', settings: memberTls, isOpen: false },
  { name: 'members with SASL', settings: memberSasl, isOpen: false },
])('against $name, an unauthenticated peer', ({ settings, isOpen }) => {
  const can = isOpen ? 'can' : 'cannot';

  it(`${can} read the whole tree`, async () => {
    const { zab, quorum } = await victimAmong([1, 2], settings);
    expect(
      await succeeds(quorum, joins(3, zab.local.epochs.current), (received) => received.includes('/zookeeper/quota')),
    ).toBe(isOpen);
  });

  it(`${can} forge a request`, async () => {
    const { engine, zab, quorum } = await victimAmong([1, 2], settings);
    const session = 77n as SessionId;
    const forged = packet('request', -1, (out) => {
      out.long(session);
      for (const field of [0, wire.opcodes.createSession, 300_000]) out.int(field);
    });
    const words = [...joins(3, zab.local.epochs.current), forged];
    expect(await succeeds(quorum, words, () => engine.inspect().sessions.get(session) !== undefined)).toBe(isOpen);
  });

  it(`${can} acknowledge in the name of a voter that is down`, async () => {
    const { zab, quorum } = await victimAmong([1, 2], settings);
    const learners = () => (zab.role?.kind === 'leading' ? [...zab.role.learners.values()] : []);
    expect(
      await succeeds(quorum, joins(3, zab.local.epochs.current), () =>
        learners().some(({ sid, hasHistory }) => sid === 3 && hasHistory),
      ),
    ).toBe(isOpen);
  });

  it(`${can} claim a far later epoch`, async () => {
    const { quorum } = await victimAmong([1, 2], settings);
    expect(await succeeds(quorum, [claims(3, 65_000)], (received) => received !== '')).toBe(isOpen);
  });

  it(`${can} win an election`, async () => {
    const { zab, election } = await victimAmong([1], settings);
    expect(
      await succeeds(
        election,
        votes(3, zab.local.quorums.committed.text),
        () => zab.leaderSid === 3 || zab.local.stats.elections > 1,
      ),
    ).toBe(isOpen);
  });

  it(`${can} plant a configuration from the address of a voter that is down`, async () => {
    const { zab, ensemble } = await victimAmong([3], { ...settings, reconfigEnabled: true });
    const config = zab.local.quorums.committed.text.replace(/version=.*/, 'server.4=127.0.0.1:1:2\nversion=100000005');
    const out = new wire.JuteWriter();
    votes(1, config)[1](out);
    using impostor = new Peer({}, (connection) => connection.send(out.toBytes()));
    await impostor.network.listen('election', '127.0.0.1', ensemble.member(1).ports.election);
    await until(() => zab.local.quorums.knows(4) || impostor.ended + impostor.failures.length > 0);
    expect(zab.local.quorums.knows(4)).toBe(isOpen);
  });
});
