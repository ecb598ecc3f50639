// A member that has no leader: what its client port answers. The words are checked through the socket.

import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { startServer } from '../../../packages/server/src/lifecycle/start-server.ts';
import type { RunningServer } from '../../../packages/server/src/lifecycle/start-server.ts';
import { freePorts } from '../../harness/ports.ts';
import { WireClient } from './wire.ts';

let dir: string;
let member: RunningServer;
let other: RunningServer | undefined;
let start: (sid: number) => Promise<RunningServer>;

beforeEach(async () => {
  dir = mkdtempSync(join(tmpdir(), 'corral-looking-'));
  const ports = await freePorts(9);
  const lines = [1, 2, 3].map((sid) => [
    `server.${sid}`,
    `127.0.0.1:${ports[3 * sid - 3]}:${ports[3 * sid - 2]};127.0.0.1:${ports[3 * sid - 1]}`,
  ]);
  start = async (sid) => {
    const dataDir = join(dir, String(sid));
    mkdirSync(dataDir);
    for (const [name, text] of Object.entries({ myid: String(sid), initialize: '' }))
      writeFileSync(join(dataDir, name), text);
    return startServer({
      dataDir,
      tickTime: 200,
      initLimit: 50,
      syncLimit: 25,
      '4lw.commands.whitelist': '*',
      'admin.enableServer': true,
      'admin.serverPort': 0,
      ...(Object.fromEntries(lines) as Record<string, string>),
    });
  };
  member = await start(1);
});

afterEach(async () => {
  await Promise.all([member.stop(), other?.stop()]);
  other = undefined;
  rmSync(dir, { recursive: true, force: true });
});

async function ask(word: string): Promise<string> {
  const socket = connect(member.port, '127.0.0.1');
  let answer = '';
  socket.on('data', (chunk: Buffer) => (answer += chunk.toString()));
  socket.write(word);
  await once(socket, 'close');
  return answer;
}

const notServing = 'This ZooKeeper instance is not currently serving requests';

/** Expects the responses of a ZooKeeper server without a leader. */
async function answersAsWithoutLeader(): Promise<void> {
  const words = 'conf cons crst dirs dump hash mntr srst srvr stat wchc wchp wchs'.split(' ');
  for (const word of words) expect(await ask(word), word).toBe(`${notServing}\n`);
  expect(await ask('ruok')).toBe('imok');
  expect(await ask('isro')).toBe('null');
  expect(await ask('envi')).toMatch(/^Environment:\nzookeeper\.version=/);
  expect(await ask('gtmk')).toMatch(/^\d+$/);
  const [admin] = member.adminUrls;
  const names = [...(await (await fetch(`${admin}/commands`)).text()).matchAll(/commands\/(\w+)/g)].map(
    ([, name]) => name,
  );
  const answering: string[] = [];
  for (const name of names) {
    const { command, error } = (await (await fetch(`${admin}/commands/${name}`)).json()) as Record<string, unknown>;
    expect(command).toBe(name);
    if (error !== notServing) answering.push(name);
  }
  expect(answering.join(' ')).toBe(
    'accept_config decision end_session environment get_trace_mask initialize restore_vote session set_budgets set_settings set_trace_mask settings system_properties vote zabstate',
  );
  expect([(await fetch(`${admin}/livez`)).status, (await fetch(`${admin}/readyz`)).status]).toEqual([200, 503]);
}

it('every word and every command is answered while a member looks for a leader', answersAsWithoutLeader);

it('the same holds after the member loses its quorum', async () => {
  const { facts } = member.server;
  other = await start(2);
  while (!facts.serving().serving) await sleep(20);
  expect(await ask('srvr')).toMatch(/^Mode: (leader|follower)$/m);
  await other.stop();
  while (facts.serving().serving) await sleep(20);
  await answersAsWithoutLeader();
});

it('a client is disconnected on its first packet', async () => {
  await expect(WireClient.open(member.port)).rejects.toThrow(/closed/);
});
