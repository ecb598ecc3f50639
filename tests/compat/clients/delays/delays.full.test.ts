// Real clients above a budget are slowed down or refused. They keep their connections and watches, unless they are dead.

import { Socket } from 'node:net';
import { join } from 'node:path';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { connect } from '@corral/client';
import { expect, onTestFinished, test } from 'vitest';
import { startAs } from '../../../harness/fixtures.ts';
import type { Role } from '../../../harness/fixtures.ts';
import { npmInstall, pipInstall } from '../../../harness/install.ts';
import { asset } from '../../../harness/places.ts';
import { run } from '../../../harness/process.ts';
import type { Command } from '../../../harness/server.ts';
import { until } from '../../../harness/wait.ts';
import { acl, int, openAcl, text } from '../../../harness/wire/jute.ts';
import { body, connectRequest, frame, op } from '../../../harness/wire/wire.ts';
import { cProgram, goProgram, javaProgram, kazooProgram, withArgs } from '../install.ts';

const [timeoutMs, runMs] = [4000, 12_000];

/**
 * Each load is `op,count,bytes`: `get` and `set` send all requests at once, and `wait` reads one after another. Both
 * loads of writes exceed what the sockets hold. Unhindered, each would be over in a few seconds.
 */
const loads = ['get,5000,10', 'set,12000,1000', 'set,60,500000', 'get,60,500000', 'wait,60,500000', 'wait,5000,10'];

const foreign = (command: Command) => (hosts: string) =>
  run(...withArgs(command, hosts, `${timeoutMs}`, `${runMs}`, ...loads));

async function runOurs(hosts: string, load: string): Promise<string> {
  const zk = await connect(hosts, { sessionTimeout: timeoutMs, auth: [{ scheme: 'digest', id: `ours ${load}:x` }] });
  const [kind, count, size] = load.split(',');
  const lines: string[] = [];
  let answered = 0;
  zk.on('state', () => lines.push(`${load} disconnected`));
  const value = new Uint8Array(Number(size));
  const send = (): Promise<unknown> =>
    (kind === 'set' ? zk.set(`/${size}`, value) : zk.get(`/${size}`)).then(
      () => answered++,
      () => lines.push(`${load} failed`),
    );
  const over = sleep(runMs);
  const endsAt = performance.now() + runMs;
  for (let left = Number(count); left > 0 && performance.now() < endsAt; left--) {
    if (kind === 'wait') await send();
    else void send();
    // On a busy machine, all calls in one turn would keep this process from pinging for a session timeout.
    if (left % 500 === 0) await nextTurn();
  }
  await over;
  const output = [...lines, `${load} answered ${answered}`].join('\n');
  await zk.close();
  return output;
}

const source = (file: string): string => asset('tests/compat/clients', file);
const oldKazoo = join(await pipInstall('old-kazoo', source('refusals/requirements.txt')), 'python');
const nodeHome = await npmInstall('node-zookeeper-client', ['node-zookeeper-client@1.1.3']);
const kazoo = await kazooProgram('clients/delays/delayed.py');
const go = await goProgram('clients/go/delayed/main.go');

/** It has one thread, and needs seconds to queue the writes. In one process, the later loads would lose that time. */
const runNodeClient = (hosts: string, load: string): Promise<string> =>
  run(process.execPath, [source('delays/delayed.mjs'), nodeHome, hosts, `${timeoutMs}`, `${runMs}`, load]);

/** Returns a connect string. It has three entries, because kazoo divides its timeout for a blocked write by their number. */
async function serve(role: Role, more: Record<string, string | number> = {}): Promise<string> {
  const budgets = { 'budget.perIdentity': 100, 'budget.bytesPerIdentity': 100_000 };
  const server = await startAs(role, { settings: { ...budgets, clientInputBytesMax: 128 << 20, threads: 1, ...more } });
  await using setUp = await connect(server.connectString);
  for (const size of [10, 1000, 500_000]) await setUp.create(`/${size}`, new Uint8Array(size));
  return Array(3).fill(server.connectString).join();
}

const losses = (output: string): string[] => [...new Set(output.match(/^.* (disconnected|failed|refused)$/gm))];
const answered = (output: string, load: string): number =>
  Number(new RegExp(`^${load} answered (\\d+)`, 'm').exec(output)?.[1]);
const countOf = (load: string): number => Number(load.split(',')[1]);

const eachLoad = (runLoad: (hosts: string, load: string) => Promise<string>) => async (hosts: string) =>
  (await Promise.all(loads.map((load) => runLoad(hosts, load)))).join('\n');

const clients = [
  ['Java', 'leader', foreign(await javaProgram('clients/delays/Delayed.java'))],
  ['the newest kazoo', 'standalone', foreign(kazoo)],
  ['kazoo 2.8', 'follower', foreign([oldKazoo, [source('delays/delayed.py')]])],
  ['go-zookeeper', 'follower', foreign(go)],
  ['node-zookeeper-client', 'standalone', eachLoad(runNodeClient)],
  ['Corral', 'observer', eachLoad(runOurs)],
] as const;

test.each(clients)('delayed clients of %s stay connected (%s)', async (_, role, runLoads) => {
  const output = await runLoads(await serve(role));
  expect(losses(output)).toEqual([]);
  for (const load of loads) {
    expect(answered(output, load), load).toBeGreaterThanOrEqual((2 * runMs) / timeoutMs);
    expect(answered(output, load), load).toBeLessThan(countOf(load) / 2);
  }
});

test.each(clients)('clients of %s stay connected if their backlog exceeds its memory', async (_, __, runLoads) => {
  expect(losses(await runLoads(await serve('standalone', { clientInputBytesMax: 8 << 20 })))).toEqual([]);
});

test('the C client, which does not ping while it waits, gets all answers before its session would expire', async () => {
  const [small, large] = ['get,5000,10', 'set,10,500000'];
  const program = await cProgram('clients/delays/delayed.c');
  const output = await run(...withArgs(program, await serve('follower'), '10000', '25000', small, large, loads[5]));
  expect(losses(output)).toEqual([]);
  expect([answered(output, small), answered(output, large)]).toEqual([5000, 10]);
  expect(answered(output, loads[5])).toBeLessThan(3000);
});

test.each([
  ['the newest kazoo', kazoo],
  ['go-zookeeper', go],
])('refused clients of %s stay connected, and every call ends', async (_, program) => {
  const load = 'get,1000,10';
  const hosts = await serve('standalone', { 'budget.mode': 'refuse' });
  const output = await run(...withArgs(program, hosts, `${timeoutMs}`, `${2 * timeoutMs}`, load));
  expect(losses(output)).toEqual([`${load} refused`]);
  expect(answered(output, load) + output.match(/refused$/gm)!.length).toBe(countOf(load));
});

test.each(['delay', 'refuse'])('go-zookeeper restores its watches above its budget, in the mode %s', async (mode) => {
  const budgets = { 'budget.mode': mode, 'budget.perIdentity': 1000, 'budget.bytesPerIdentity': 0 };
  const output = await run(...withArgs(go, await serve('standalone', budgets), '20000', '30000', 'watch,1000,1000'));
  expect(output).toMatch(/disconnected$[^]*fired 1000$/m);
});

test.each([
  ['small reads', 12_000, op.exists, body.pathWatch('/10')],
  ['large reads', 1000, op.getData, body.pathWatch('/500000')],
  ['large writes', 40, op.setData, body.setData('/500000', Buffer.alloc(500_000))],
])('a client that falls silent behind %s loses its session', async (_, count, opcode, request) => {
  const hosts = await serve('follower');
  await using standby = await connect(hosts);
  const socket = new Socket();
  onTestFinished(() => void socket.destroy());
  const login = frame(int(-4), int(op.auth), int(0), text('digest'), text('silent:x'));
  const create = frame(int(1), int(op.create), text('/lock'), text(''), acl(openAcl), int(1));
  socket.on('error', () => {}).connect(Number(hosts.split(':').at(-1)), '127.0.0.1');
  socket.write(Buffer.concat([connectRequest({ timeout: timeoutMs }), login, create]));
  await until(() => standby.exists('/lock'));
  for (let xid = 2; xid < count + 2; xid++) socket.write(frame(int(xid), int(opcode), request));
  // At the rate of the budget, each backlog would last for more than 25 timeouts.
  await until(async () => !(await standby.exists('/lock')), { timeoutMs: 3 * timeoutMs });
});
