// Corral and Apache take turns on one data directory, and each turn ends with kill -9. The next server must have the same
// tree: paths, data, ACLs and every Stat field.

import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ages, checkAged, overrunSequence, passBoundaries } from '../../harness/aged.ts';
import { startServer, step } from '../../harness/fixtures.ts';
import { kindUnderTest, sampled } from '../../harness/tier.ts';
import { compareTrees, readTree } from '../../harness/tree.ts';
import { until } from '../../harness/wait.ts';
import { Wire, body, op } from '../../harness/wire/wire.ts';
import { noAdmin } from '../suite.ts';
import { addMore, fill } from './exchange.ts';

const settings = {
  ...noAdmin,
  // Apache cannot check keyed passwords.
  'session.passwords': 'apache',
  snapCount: 200,
  preAllocSize: 64,
  'znode.container.checkIntervalMs': 600_000,
};

const variants = [
  { writer: kindUnderTest, reader: 'apache' },
  { writer: 'apache', reader: kindUnderTest },
].flatMap((turns) => ages(400).map((age) => ({ ...turns, ...age })));

test.each(sampled(variants, 2))('$writer writes, $reader reads, and back: $age', async ({ writer, reader, agedTo }) => {
  const isAged = agedTo !== undefined;
  // A snapshot in the first turn would spare the reader the log across the boundary.
  const server = await startServer({
    kind: writer,
    agedTo,
    settings: { ...settings, ...(isAged && { snapCount: 100_000 }) },
  });
  server.settings = { ...server.settings, ...settings };
  server.credential = 'ann:secret';
  if (isAged) {
    await passBoundaries(server.port);
    await overrunSequence(server.port, 8);
  }
  const session = await fill(server.port);
  const files = () => readdirSync(join(server.dataDir, 'version-2'));
  for (const pattern of [/^snapshot\.(?!0$)/, /^log\./]) await until(() => files().some((file) => pattern.test(file)));

  const switchTo = async (kind: string): Promise<Wire> => {
    const before = await readTree(server);
    expect(before.size).toBeGreaterThan(500);
    await server.stop('SIGKILL');
    await server.become(kind);
    compareTrees(before, await readTree(server), `the tree of ${kind}`);
    if (isAged) await checkAged(server.port);
    const wire = await Wire.open(server.port, session);
    expect(wire.sessionId).toBe(session.sessionId);
    return wire;
  };
  for (const kind of [reader, writer]) {
    const wire = await switchTo(kind);
    const path = (await wire.call(op.create2, body.create('/eph/more-', Buffer.from('x'), 3))).text()!;
    expect((await wire.call(op.exists, body.pathWatch(path))).stat().ephemeralOwner).toBe(session.sessionId);
    wire.drop();
    await addMore(server.port, kind);
  }
  await step('closing the session removes its ephemerals', async () => {
    await (await switchTo(reader)).close();
    expect([...(await readTree(server, '/eph')).keys()]).toEqual(['/eph']);
  });
});
