// Mutated conversations on the quorum and election ports, under load. No write, session or server may be lost.

import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import type { Ensemble } from '../../harness/ensemble.ts';
import { step } from '../../harness/fixtures.ts';
import { Random } from '../../harness/random.ts';
import { isFull, seed, sized } from '../../harness/tier.ts';
import { sameTree } from '../../harness/tree.ts';
import { until } from '../../harness/wait.ts';
import { Wire, body, op } from '../../harness/wire/wire.ts';
import { Workload, endpointsOf } from '../../harness/workload/workload.ts';
import { leakCheck, megabyte } from '../bystander.ts';
import { secured } from '../secured.ts';
import { sendMessages } from './attacker.ts';
import { serving, startTarget } from './target.ts';

const messages = sized('FUZZ_MESSAGES', { ci: 400, full: 10_000 });

/** Freezes a follower while large values are written at full speed, for longer than syncLimit. */
async function stallFollower(ensemble: Ensemble): Promise<void> {
  const leader = await ensemble.whole();
  const [follower] = ensemble.others(leader);
  const [leaderMark, followerMark] = [leader, follower].map((member) => member.logText(0).length);
  const dropped = new RegExp(
    `"sid":${follower.sid},"address":"[^"]*","reason":"(timed out in state|no ACK within|send backlog exceeds)`,
  );
  let isOver = false;
  const write = async (path: string) => {
    const wire = await Wire.open(leader.port);
    await wire.call(op.create, body.create(path, null));
    while (!isOver) await wire.call(op.setData, body.setData(path, Buffer.alloc(200_000, wire.xid)));
    await wire.close();
  };
  await follower.freeze();
  const stall = sleep(12_000).finally(() => (isOver = true));
  await Promise.all([stall, ...[0, 1, 2, 3].map((at) => write(`/large${at}`))]);
  await until(() => dropped.test(leader.logText(leaderMark)));
  follower.thaw();
  await until(() => follower.logText(followerMark).includes('following: established'));
  // Under this load, a server grows to 700 MB before it collects garbage. Queues add to that.
  expect(leader.usage().rss).toBeLessThan(900 * megabyte);
}

const variants = [
  { name: 'plain', count: messages, isSecure: false },
  { name: 'behind TLS, with SASL', count: Math.round(messages * 0.3), isSecure: true },
];

test.each(isFull ? variants : variants.slice(0, 1))('$count messages: $name', async ({ count, isSecure }) => {
  const security = isSecure ? await secured() : undefined;
  const ensemble = await startTarget({ maxSessionTimeout: 300_000, ...security?.settings });
  const { members } = ensemble;
  const reach = async (port: number) => (await security?.tunnel(port)) ?? port;
  const targets = await Promise.all(
    members.map(async ({ ports }) => ({ leader: await reach(ports.leader), election: await reach(ports.election) })),
  );
  const workload = new Workload(endpointsOf(members), { clients: 3, rate: 100 });
  onTestFinished(() => workload.close());
  await workload.start();

  const send = async (wanted: number, from: number) => {
    const sender = (at: number) => sendMessages(targets, new Random(from * 1000 + at), wanted / 6);
    await Promise.all([0, 1, 2, 3, 4, 5].map(sender));
    await serving(ensemble);
  };
  await send(count / 10, seed);
  const expectNoLeak = leakCheck(members, 20);
  await Promise.all([send(count, seed + 1), workload.progress(500)]);
  await expectNoLeak();
  if (isFull) await step('a stalled follower costs the leader bounded memory', () => stallFollower(ensemble));
  await serving(ensemble);
  await workload.verify();
  // Elsewhere, the recorded requests may have created unreadable nodes.
  await sameTree(members, workload.checker.root);
});
