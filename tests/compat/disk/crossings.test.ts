// Files that Apache or Corral 0.3.0 wrote across the boundaries of the aged directory open whole, for every reader.

import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { changes, connect } from '@corral/client';
import { expect, test } from 'vitest';
import { checkAged } from '../../harness/aged.ts';
import { prepareServer, startServer, step, tempDir } from '../../harness/fixtures.ts';
import { asset, root } from '../../harness/places.ts';
import { run } from '../../harness/process.ts';
import type { Server } from '../../harness/server.ts';
import { isFull, sampled } from '../../harness/tier.ts';
import { corral } from '../releases/checkout.ts';
import { noAdmin } from '../suite.ts';
import { boundary, cross, crossingOptions, hex, layouts, steps, takeSnapshot } from './crossing.ts';
import type { Layout } from './crossing.ts';

const { settings } = crossingOptions;
const nearBoundary = isFull ? [boundary - 1, boundary, boundary + 1] : [boundary];
const allLayouts = Object.keys(layouts) as Layout[];

const backupOf = (server: Server): string => join(server.dir, 'backup');
const adminOf = (server: Server): string[] => ['--admin', `127.0.0.1:${server.adminPort}`];

/** Runs a command that must succeed. */
async function command(server: Server, ...argv: string[]): Promise<string> {
  const env = { CORRAL_SERVER: server.connectString, CORRAL_CONFIG: join(server.dir, 'contexts.json') };
  const { status, output, errors } = await corral(root, [...argv, '--timeout', '60s', '-y'], env);
  expect(status, `${argv.join(' ')}: ${output}${errors}`).toBe(0);
  return output.trim();
}

/** Continues the first chain, whatever its age. */
const ship = (server: Server): Promise<string> =>
  command(server, 'backup', 'run', backupOf(server), '--snapshot-every', '10000d', ...adminOf(server));

async function checkDoctor(server: Server): Promise<void> {
  const report = await command(server, 'doctor', '--data-dir', server.dataDir, '-o', 'json');
  const { findings, starts } = JSON.parse(report) as { findings: { level: string }[]; starts: boolean };
  expect([starts, findings.filter(({ level }) => level !== 'ok')]).toEqual([true, []]);
}

async function checkHistory(server: Server, source: string[]): Promise<void> {
  const listing = await command(server, 'history', '/step', ...source, '-o', 'json');
  const { revisions, gaps } = JSON.parse(listing) as { revisions: { zxid: string }[]; gaps: unknown[] };
  const [, ...writes] = revisions.map(({ zxid }) => Number(zxid)).sort((a, b) => a - b);
  expect([writes, gaps]).toEqual([steps, []]);
  for (const zxid of nearBoundary.map(hex))
    expect(await command(server, 'get', '/step', '--at', zxid, ...source)).toBe(zxid);
}

async function checkStart(server: Server, lastStep: number): Promise<void> {
  await server.start();
  await checkAged(server.port);
  await using zk = await connect(server.connectString, { timeout: 60_000 });
  expect(await zk.getText('/step')).toBe(hex(lastStep));
}

async function checkStream(server: Server): Promise<void> {
  async function positionsAfter(after: string): Promise<Map<number, string>> {
    const positions = new Map<number, string>();
    for await (const event of changes([`http://127.0.0.1:${server.adminPort}`], '/step', { after, follow: false }))
      if (event.type === 'txn' && event.changes[0].op === 'setData') positions.set(Number(event.zxid), event.position);
    return positions;
  }
  const all = await positionsAfter('oldest');
  expect([...all.keys()]).toEqual(steps);
  for (const [zxid, position] of all)
    expect([...(await positionsAfter(position)).keys()]).toEqual(steps.filter((later) => later > zxid));
}

async function checkBackup(server: Server): Promise<void> {
  await ship(server);
  await command(server, 'backup', 'verify', backupOf(server));
  await checkHistory(server, ['--backup', backupOf(server)]);
  for (const zxid of nearBoundary) {
    const restored = await prepareServer({ settings: noAdmin });
    await command(server, 'backup', 'restore', backupOf(server), '--zxid', hex(zxid), '--data-dir', restored.dataDir);
    await checkStart(restored, zxid);
  }
}

async function checkReverts(server: Server): Promise<void> {
  await command(server, 'restore', '/step', '--at', hex(boundary), ...adminOf(server));
  expect(await command(server, 'get', '/step')).toBe(hex(boundary));
  await command(server, 'restore', '/step', '--at', hex(boundary - 1), ...adminOf(server));
  expect(await command(server, 'get', '/step')).toBe(hex(boundary - 1));
}

async function checkReaders(server: Server): Promise<void> {
  const dir = join(server.dataDir, 'version-2');
  const written = readdirSync(dir).filter((name) => /^(log|snapshot)\./.test(name));
  await step('doctor', () => checkDoctor(server));
  await step('history of the files', () => checkHistory(server, ['--data-dir', server.dataDir]));
  await step('start', () => checkStart(server, steps.at(-1)!));
  expect(readdirSync(dir), 'nothing is set aside').toEqual(expect.arrayContaining(written));
  await step('history of the server', () => checkHistory(server, adminOf(server)));
  await step('change stream', () => checkStream(server));
  await step('backup', () => checkBackup(server));
  await step('restore', () => checkReverts(server));
  if (!isFull) return;
  // Apache cannot read the ACL ids in a snapshot of 0.3.0.
  await takeSnapshot(server);
  await server.stop();
  await step('doctor afterwards', () => checkDoctor(server));
  server.kind = 'apache';
  server.settings = { ...server.settings, ...noAdmin };
  await step('Apache afterwards', () => checkStart(server, boundary - 1));
}

// Its snapshots, also that of its backup, have only the low 32 bits of each node's ACL id.
test.each(allLayouts)('Corral 0.3.0 wrote: %s', async (layout) => {
  const dir = tempDir();
  await run('tar', ['-xzf', asset('tests/compat/disk/test-data/crossings-0.3.0.tar.gz'), '-C', dir]);
  await checkReaders(await prepareServer({ settings, dir: join(dir, layout) }));
});

test.each(sampled(allLayouts))('Apache wrote: %s', async (layout) => {
  const server = await startServer(crossingOptions);
  const own = server.settings;
  await ship(server);
  await server.stop();
  server.settings = { ...own, ...noAdmin };
  await server.become('apache');
  await cross(server, layout);
  await server.stop('SIGKILL');
  [server.kind, server.settings] = ['corral', own];
  await checkReaders(server);
});
