// The shipped timeouts in real time: they end a long silence, and a short one costs nothing. These tests mostly wait, so
// they overlap.

import { setTimeout as sleep } from 'node:timers/promises';
import { loadSettings } from '@corral/config';
import { packetTypes } from '@corral/protocol';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { CorralServer } from '../../../packages/server/src/server.ts';
import { Ensemble } from '../../harness/ensemble.ts';
import { shippedTimeouts } from '../../harness/server.ts';
import type { Server } from '../../harness/server.ts';
import { until } from '../../harness/wait.ts';
import { ByteStream } from '../../harness/wire/stream.ts';
import { clientAt, create, quick, textAt } from '../server/members.ts';
import { ackEpoch, learnerInfo } from '../server/peer-packets.ts';
import { keptLog, newDir } from '../server/security/fixtures.ts';
import { WireClient } from '../server/wire.ts';
import { isFull } from '../../harness/tier.ts';

let ensemble: Ensemble;
let leader: Server;

beforeAll(async () => {
  // The tests share one leader, which its followers would otherwise replace in the short pause.
  ensemble = await Ensemble.prepare(3, quick({ 'leader.silenceMs': 0 }));
  await ensemble.start();
  leader = await ensemble.whole();
});
afterAll(() => ensemble.close());

const hasDropped = (sid: number): boolean =>
  new RegExp(`"sid":${sid},"address":"[^"]*","reason":"(timed out in state|no ACK within|send backlog exceeds)`).test(
    leader.logText(),
  );

async function write(path: string, times: number, bytes: number): Promise<void> {
  const client = await clientAt(ensemble.others(leader)[1]);
  await client.create(path, '');
  for (let at = 0; at < times; at++) expect(await client.set(path, 'x'.repeat(bytes))).toMatchObject({ err: 0 });
  client.socket.destroy();
}

test.runIf(isFull).concurrent('a learner that stops reading is disconnected, and delays no commit', async () => {
  const peer = await ByteStream.open(leader.ports.leader);
  await peer.send(learnerInfo(packetTypes.observerInfo, 79));
  await peer.wait(() => peer.size > 0);
  peer.socket.pause();
  await peer.send(ackEpoch(0));
  await until(() => leader.logText().includes('"sid":79,"kind":"'));
  await write('/unread', 20, 500_000);
  await until(() => hasDropped(79));
  peer.end();
  await create(leader, '/after-learner');
  expect(leader.logText()).not.toContain('leading ends');
});

test.concurrent('a member keeps its clients in a short pause; after a long one it is dropped, and rejoins', async () => {
  const [follower] = ensemble.others(leader);
  const client = await clientAt(follower);
  for (const member of [leader, follower]) {
    await member.freeze();
    const written = client.create(`/pause-${member.sid}`, '');
    await sleep(3000);
    member.thaw();
    expect(await written).toMatchObject({ err: 0 });
  }
  expect(hasDropped(follower.sid)).toBe(false);

  await follower.freeze();
  await write('/missed', 50, 100_000);
  await until(() => hasDropped(follower.sid));
  await write('/missed', 1, 1);
  const mark = follower.logText(0).length;
  follower.thaw();
  // Right after resuming, it still reports its old role.
  await until(() => follower.logText(mark).includes('following: established'));
  expect(await ensemble.whole()).toBe(leader);
  expect(await textAt(follower, '/missed')).toBe('x');
  await create(follower, '/after-pause');
});

test.concurrent('startup time does not count toward session timeouts', async ({ onTestFinished }) => {
  const loaded = loadSettings({ ...shippedTimeouts, clientPortAddress: '127.0.0.1', clientPort: 0, dataDir: newDir() });
  const { logger } = await keptLog();
  const first = await CorralServer.start(loaded, logger);
  const client = await WireClient.open(first.port, undefined, { timeoutMs: 6000 });
  await first.stop();
  const second = await CorralServer.start(loaded, logger, { beforeServing: () => sleep(12_000) });
  onTestFinished(() => second.stop());
  expect((await WireClient.open(second.port, client)).sessionId).toBe(client.sessionId);
});
