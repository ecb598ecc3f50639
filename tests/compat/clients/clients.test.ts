// The clients that people already use, against a standalone server and against each role in an ensemble.

import { beforeAll, describe, test } from 'vitest';
import { Ensemble } from '../../harness/ensemble.ts';
import { Server } from '../../harness/server.ts';
import { isFull, kindUnderTest, sampled } from '../../harness/tier.ts';
import { closeAfterSuite, noAdmin } from '../suite.ts';
import { cliMt } from './c/cli.ts';
import { drive } from './driver.ts';
import { cProgram, goProgram, javaProgram, kazooProgram, withArgs } from './install.ts';
import { nodeClientTests } from './node/client.ts';
import { zkCli } from './zkcli.ts';

const programs = [
  { name: 'Java', build: javaProgram, file: 'java/JavaClient.java', checks: 18, host: '127.0.0.1:' },
  { name: 'C', build: cProgram, file: 'c/client.c', checks: 9, host: '127.0.0.1:' },
  { name: 'Go', build: goProgram, file: 'go/main.go', checks: 10 },
  { name: 'kazoo', build: kazooProgram, file: 'python/client.py', checks: 10 },
  { name: 'kazoo recipes', build: kazooProgram, file: 'python/contend.py', checks: 3 },
  { name: 'kazoo examples of the guide', build: kazooProgram, file: 'python/guide.py', checks: 12 },
];
const options = { kind: kindUnderTest, settings: noAdmin };

/** The clients share the servers: each has its own subtree. */
function clientTests(target: () => Promise<Server>): void {
  test.each(sampled(programs, 4))('$name', async ({ build, file, checks, host = '' }) => {
    const command = await build(`clients/${file}`);
    const server = await target();
    await drive(server, withArgs(command, `${host}${server.port}`), checks);
  });
  test('zkCli', async () => zkCli(await target()));
  test('cli_mt', async () => cliMt(await target()));
  describe('node-zookeeper-client', () => nodeClientTests(target));
}

describe('standalone', () => {
  let server: Server;
  closeAfterSuite(() => server);
  clientTests(async () => (server ??= await Server.start(options)));
});

describe.each(isFull ? (['follower', 'leader', 'observer'] as const) : [])('%s', (role) => {
  let ensemble: Ensemble;
  beforeAll(async () => {
    ensemble = await Ensemble.prepare(4, { ...options, observersFrom: 4, portInLine: true });
    await ensemble.start();
  });
  closeAfterSuite(() => ensemble);
  // The previous client may have restarted the leader.
  clientTests(async () => {
    const leader = await ensemble.whole();
    return { leader, follower: ensemble.others(leader)[0], observer: ensemble.member(4) }[role];
  });
});
