// Real child processes. Only the lookups inside this process are replaced.

import { expect, it, onTestFinished } from 'vitest';
import type { NameAnswer } from '@corral/protocol';
import { LookupPool } from '../../../packages/protocol/src/names/lookup-pool.ts';
import { mockLookup } from '../server/net/mock-lookup.ts';

function setUp() {
  const local = mockLookup(() => 'local');
  const pool = new LookupPool(process);
  onTestFinished(() => pool.abandon());
  const ask = async (name: string): Promise<readonly string[]> =>
    (await new Promise<NameAnswer>((done) => pool.lookup(name, done))).addresses;
  return { pool, local, ask };
}

it('starts no process while lookups are fast', async () => {
  const { ask } = setUp();
  expect(await Promise.all(['a', 'b', 'c'].map(ask))).toEqual([['local'], ['local'], ['local']]);
});

it('uses one thread of this process, and answers other names while that hangs', async () => {
  const { ask, local } = setUp();
  void ask('slow');
  const hosts = Array.from({ length: 40 }, (_, i) => `127.0.0.${i}`);
  expect((await Promise.all(hosts.map(ask))).flat()).toEqual(hosts);
  expect(await ask('localhost')).toContain('127.0.0.1');
  expect(local).toEqual(['slow']);
});

it.each([[['/no/such/program']], [['false']], [undefined]])('answers without a child process: %j', async (command) => {
  const { ask, pool } = setUp();
  pool.command = command;
  void ask('slow');
  expect(await ask('a')).toEqual(['local']);
});

it('has reaped its child when it is abandoned, so that an exit leaves no zombie', async () => {
  const { ask, pool } = setUp();
  pool.isIsolated = true;
  pool.command = [
    process.execPath,
    '-e',
    "process.on('message', (name) => process.send({ name, addresses: [process.pid] }))",
  ];
  const [pid] = await ask('a');
  await new Promise<void>((done) => pool.abandon(done));
  expect(() => process.kill(Number(pid), 0)).toThrow('ESRCH');
});
