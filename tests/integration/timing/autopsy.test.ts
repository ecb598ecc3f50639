// `corral session why` and `corral config` with real server and client processes. The verdict must identify which
// process was suspended or killed.

import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import type { SessionEnd, SessionView, Verdict } from '@corral/api';
import { formatSessionId } from '@corral/protocol';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { WireClient } from '../server/wire.ts';
import { fetchAsOwner } from '../../harness/admin-socket.ts';
import { Ensemble } from '../../harness/ensemble.ts';
import type { Server } from '../../harness/server.ts';
import { until } from '../../harness/wait.ts';
import { clientAt, quick } from '../server/members.ts';
import { runLine } from '../cli/corral.ts';
import { isFull } from '../../harness/tier.ts';

const timeoutMs = 4000;
const clientUrl = new URL('../../../packages/client/dist/index.js', import.meta.url).href;

let ensemble: Ensemble;
let leader: Server;
const clients: ChildProcess[] = [];

beforeAll(async () => {
  const settings = { 'admin.enableServer': true, 'admin.serverPort': 0 };
  ensemble = await Ensemble.prepare(3, quick(settings));
  await ensemble.start();
  leader = await ensemble.whole();
});

afterAll(async () => {
  for (const client of clients) client.kill('SIGKILL');
  await ensemble.close();
});

const adminOf = (member: Server): string => /"urls":\["http:\/\/([^"]+)"/.exec(member.logText())![1];

async function corral(...args: string[]): Promise<string> {
  const admin = ['--admin', ensemble.members.map(adminOf).join(), '--timeout', '300s'];
  const { code, out, err } = await runLine([...args, ...admin], {}, { CORRAL_CONFIG: `${ensemble.dir}/contexts.json` });
  expect(code, err).toBe(0);
  return out;
}

const why = async (id: string) =>
  JSON.parse(await corral('session', 'why', id, '-o', 'json')) as {
    verdict: Verdict;
    end: SessionEnd;
    views: SessionView[];
    unheard: unknown[];
  };

/** A process that holds an ephemeral node, and knows of one server only. */
async function clientOf({ port }: Server, path: string): Promise<{ child: ChildProcess; id: string }> {
  const program = `
    const { connect } = await import(${JSON.stringify(clientUrl)});
    const client = await connect('127.0.0.1:${port}', { sessionTimeout: ${timeoutMs} });
    await client.create('${path}', '', { mode: 'ephemeral' });
    console.log(String(client.session.id));`;
  const child = spawn(process.execPath, ['--input-type=module', '-e', program], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  clients.push(child);
  const [printed] = (await Promise.race([once(child.stdout, 'data'), once(child, 'exit')])) as [Buffer | number];
  if (!Buffer.isBuffer(printed)) throw new Error('the client ended before it had a session');
  return { child, id: formatSessionId(BigInt(printed.toString())) };
}

async function untilEnded(id: string, members: readonly Server[]): Promise<void> {
  for (const member of members)
    await until(async () => {
      const response = await fetch(`http://${adminOf(member)}/commands/session?id=${id}`);
      return ((await response.json()) as { view: SessionView }).view.session?.end?.how === 'expired';
    });
}

it('distinguishes a suspended client from a suspended server', async () => {
  const [healthy, stopped] = ensemble.others(leader);
  const [paused, deserted] = await Promise.all([clientOf(healthy, '/paused'), clientOf(stopped, '/deserted')]);
  paused.child.kill('SIGSTOP');
  stopped.child!.kill('SIGSTOP');
  for (const { id } of [paused, deserted]) await untilEnded(id, [leader, healthy]);
  stopped.child!.kill('SIGCONT');
  await untilEnded(deserted.id, [stopped]);

  const [ofPaused, ofDeserted, text] = await Promise.all([
    why(paused.id),
    why(deserted.id),
    corral('session', 'why', deserted.id),
  ]);
  expect([ofPaused.unheard, ofDeserted.unheard]).toEqual([[], []]);
  expect(ofPaused).toMatchObject({
    verdict: { cause: 'client', reason: 'silent', server: healthy.sid },
    end: { decidedBy: leader.sid, lastServer: healthy.sid },
  });
  expect(ofPaused.end.silenceMs).toBeGreaterThanOrEqual(timeoutMs);
  expect(ofDeserted.verdict).toMatchObject({ cause: 'server', reason: 'stalled', server: stopped.sid });
  expect(text).toMatch(new RegExp(`server ${stopped.sid} stalled for .*expired by leader ${leader.sid} after`, 's'));
  expect(text).toMatch(/^lost \/deserted/m);
  expect(text).toMatch(/\nverdict: The server stalled: .*\n$/);
});

it('follows a client from server to server, until an operator ends its session', async () => {
  const route = [...ensemble.others(leader), leader];
  let client = await clientAt(route[0], { timeoutMs: 120_000 });
  for (const member of route.slice(1)) {
    client.socket.destroy();
    client = await WireClient.open(member.port, client, { timeoutMs: 120_000 });
  }
  const id = formatSessionId(client.sessionId);
  const closed = once(client.socket, 'close');
  await corral('session', 'end', id, '-y');
  await closed;
  const text = await corral('session', 'why', id);
  expect([...text.matchAll(/connected to server (\d)/g)].map(([, sid]) => Number(sid))).toEqual(
    route.map(({ sid }) => sid),
  );
  expect(text).toContain('verdict: An operator ended the session.');
});

it('changes the log level of every member, and shows where one differs', async () => {
  expect((await corral('config', 'set', 'logLevel=debug', 'maxClientCnxns=77')).match(/info -> debug/g)).toHaveLength(
    3,
  );
  await fetchAsOwner(leader.dataDir, '/commands/set_settings?maxClientCnxns=5', { method: 'POST' });
  const { between } = JSON.parse(await corral('config', 'diff', '-o', 'json')) as { between: { key: string }[] };
  expect(between.map(({ key }) => key)).toEqual(['clientPort', 'dataDir', 'dataLogDir', 'maxClientCnxns']);
  const client = await clientAt(leader);
  (await WireClient.open(leader.port, client)).socket.destroy();
  await until(() => leader.logText().includes('"level":"debug"') && leader.logText().includes('session moved here'));
});

it.runIf(isFull)('names the election when the leader is killed under a client that knows no other server', async () => {
  const { id } = await clientOf(leader, '/orphan');
  await leader.stop('SIGKILL');
  const next = await ensemble.whole();
  await untilEnded(id, [next]);
  const { verdict, end, views, unheard } = await why(id);
  expect([verdict.cause, end.decidedBy, views.length, unheard.length]).toEqual(['election', next.sid, 2, 1]);
});
