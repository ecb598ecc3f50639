// Measures how Kerberos logins affect the other sessions and the memory of a server: npm run bench -- kerberos. Quiet
// periods alternate with new sessions without and with a login. Another process opens them.
//
//   --logins N   logins in all rounds together (10000)
//   --rate N     logins per second (167, or 10,000 a minute)
//   --rounds N   repetitions of the three periods (10)

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '@corral/client';
import { Kdc, helperOf } from '../../tests/harness/kdc.ts';
import { program } from '../../tests/harness/places.ts';
import { Server } from '../../tests/harness/server.ts';
import { optionsOf } from './common/options.ts';
import { Samples, quantile, timed } from './common/samples.ts';
import { scratchDir } from './common/scratch.ts';

const { logins, rate, rounds } = optionsOf(import.meta.url, { logins: 10_000, rate: 167, rounds: 10 });
const perRound = Math.ceil(logins / rounds);
const quietMs = 1500;

const kdc = await Kdc.start();
const settings = kdc.jaas({ Server: await kdc.add('zookeeper/localhost') });
const server = await Server.start({ dir: scratchDir(), settings });
const helper = await helperOf(server.pid!);
const args = [program('bench/suites/kerberos-logins.ts'), `localhost:${server.port}`, (await kdc.add('alice')).keytab];
// Real clients run on other machines, so these get only the CPU time that is left.
const load = spawn('chrt', ['--idle', '0', process.execPath, ...args], {
  env: { ...process.env, ...kdc.env },
  stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
});
load.once('exit', () => process.exit(1));
const client = await connect(server.connectString);
await client.create('/probe', '');
const samples = new Samples<number>();

async function openSessions(logsIn: boolean, pace = { count: perRound, rate }): Promise<void> {
  load.send({ ...pace, logsIn });
  await once(load, 'message');
}

async function probe(period: string, work: Promise<void>): Promise<void> {
  const state = { isDone: false };
  void work.then(() => (state.isDone = true));
  while (!state.isDone) {
    samples.add(`read ${period}`, await timed(() => client.exists('/probe')));
    samples.add(`write ${period}`, await timed(() => client.set('/probe', '')));
    await sleep(2);
  }
}

const megabytes = (bytes: number): string => `${(bytes / 2 ** 20).toFixed(1)} MB`;

// V8 optimizes the login path only after thousands of logins.
await probe('warm-up', openSessions(true, { count: 2 * logins, rate: 10 * rate }));
for (let round = 1; round <= rounds; round++) {
  await probe('quiet', sleep(quietMs));
  await probe('plain', openSessions(false));
  const achieved = Math.round((1000 * perRound) / (await timed(() => probe('busy', openSessions(true)))));
  const memory = `server ${megabytes(server.usage().rss)}, helper ${megabytes(helper.rss())}`;
  console.log(`${round * perRound} logins, ${achieved} a second: ${memory}`);
}
for (const operation of ['read', 'write']) {
  const [quiet, plain, busy] = ['quiet', 'plain', 'busy'].map((period) =>
    quantile(samples.get(`${operation} ${period}`)!, 0.99),
  );
  const times = `${quiet.toFixed(2)} ms when quiet, ${plain.toFixed(2)} with plain sessions, ${busy.toFixed(2)} with logins`;
  console.log(`p99 of a ${operation}: ${times}; logins to quiet ${(busy / quiet).toFixed(2)} (goal: at most 2)`);
  if (busy > 2 * quiet) process.exitCode = 1;
}
await kdc.close();
