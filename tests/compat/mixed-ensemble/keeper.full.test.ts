// ClickHouse Keeper's writes beside Apache: as a follower, as the leader, and on the data directory afterwards.

import { expect, test } from 'vitest';
import { startEnsemble, startServer } from '../../harness/fixtures.ts';
import type { Server } from '../../harness/server.ts';
import { readTree, sameTree } from '../../harness/tree.ts';
import { Wire, body, keeperOp, op } from '../../harness/wire/wire.ts';
import type { Part } from '../../harness/wire/wire.ts';

const settings = { 'keeper.extensions': true };
const remaining = ['/k', '/k/alone', '/k/multi'];

const writesBelow = (top: string): Part[] => [
  [keeperOp.checkNotExists, body.pathVersion(top)],
  ...['', '', '/a', '/a/b', '/c'].map((name): Part => [keeperOp.createIfNotExists, body.create(top + name, null)]),
  [keeperOp.createIfNotExists, body.create(`${top}/a/ephemeral`, null, 1)],
  [keeperOp.checkStat, Buffer.concat([body.pathVersion(top), Buffer.alloc(68, 0xff)])],
  ...['/a', '/c', '/no/parent'].map((name): Part => [keeperOp.tryRemove, body.pathVersion(top + name)]),
  ...['/a', '/a'].map((name): Part => [keeperOp.removeRecursive, body.pathVersion(top + name)]),
];

/** Sends every write alone, in a multi, and in a multi that fails. */
async function writeAll({ port }: Server): Promise<void> {
  const wire = await Wire.open(port);
  await wire.call(op.create, body.create('/k', null));
  for (const part of writesBelow('/k/alone')) await wire.call(...part);
  await wire.call(op.multi, body.multi(writesBelow('/k/multi')));
  await wire.call(op.multi, body.multi([...writesBelow('/k/failed'), ...writesBelow('/k/multi')]));
  await wire.close();
}

test('Apache starts on a log with every extended write', async () => {
  const server = await startServer({ settings });
  await writeAll(server);
  const written = await readTree(server, '/k');
  expect([...written.keys()].sort()).toEqual(remaining);
  await server.stop('SIGKILL');
  server.kind = 'apache';
  await server.start();
  expect(await readTree(server, '/k')).toEqual(written);
  expect(server.logText()).not.toMatch(/digests are not matching|digest mismatch/i);
});

test('an Apache follower applies them', async () => {
  const ensemble = await startEnsemble(['apache', 'corral', 'corral'], { settings });
  const [apache, follower] = ensemble.others(await ensemble.whole());
  await writeAll(follower);
  expect([...(await sameTree(ensemble.members, '/k')).keys()].sort()).toEqual(remaining);
  expect(apache.logText()).not.toMatch(/digests are not matching|digest mismatch/i);
});

test('under an Apache leader they are neither advertised nor forwarded', async () => {
  const ensemble = await startEnsemble(['corral', 'apache'], { settings });
  const [follower, leader] = ensemble.members;
  expect(await ensemble.whole()).toBe(leader);
  for (const part of [...writesBelow('/k'), [op.multi, body.multi(writesBelow('/k'))] as const]) {
    const wire = await Wire.open(follower.port);
    expect((await wire.call(op.getData, body.pathWatch('/keeper/feature_flags'))).bytes()?.toString('hex')).toBe(
      'c422',
    );
    expect((await wire.request(...part)).err).toBe(-6);
    await wire.closed;
  }
  expect((await sameTree(ensemble.members)).has('/k')).toBe(false);
  expect(follower.logText()).toContain('keeper.extensions=true on this server and on the leader');
});
