// multiRead.maxResponseBytes means the same in Corral and in ZooKeeper 3.10.

import { describe, expect, test } from 'vitest';
import { startServer } from '../../harness/fixtures.ts';
import { Wire, body, op } from '../../harness/wire/wire.ts';
import type { Part } from '../../harness/wire/wire.ts';
import { noAdmin } from '../suite.ts';

const badArguments = -8;
const get = (path: string): Part => [op.getData, body.pathWatch(path)];
const list = (path: string): Part => [op.getChildren, body.pathWatch(path)];

describe.each(['corral', 'apache310'])('%s', (kind) => {
  /** Creates nodes with this many bytes of data, and returns a function that gives the code of a multiRead. */
  async function reader(limit: number | undefined, sizes: Record<string, number>) {
    const server = await startServer({ kind, settings: { ...noAdmin, 'multiRead.maxResponseBytes': limit } });
    const wire = await Wire.open(server.port, { timeout: 40_000 });
    for (const [path, size] of Object.entries(sizes)) await wire.call(op.create, body.create(path, Buffer.alloc(size)));
    return async (...parts: Part[]) => (await wire.request(op.multiRead, body.multi(parts))).err;
  }
  const sixtyFourMebibytes = Array<Part>(128).fill(get('/half'));

  test('counts data, and four bytes and the name of each child', async () => {
    const read = await reader(1000, { '/a': 990, '/a/sixsix': 0, '/one': 1 });
    const exact = [get('/a'), list('/a'), get('/a/sixsix'), list('/one'), get('/missing')];
    expect([await read(...exact), await read(...exact, get('/one'))]).toEqual([0, badArguments]);
  });

  test('allows 64 MiB by default', async () => {
    const read = await reader(undefined, { '/half': 1 << 19, '/one': 1 });
    expect(await read(...sixtyFourMebibytes)).toBe(0);
    expect(await read(...sixtyFourMebibytes, get('/one'))).toBe(badArguments);
  });

  test.each([0, -1])('has no limit at %d', async (limit) => {
    const read = await reader(limit, { '/half': 1 << 19, '/one': 1 });
    expect(await read(...sixtyFourMebibytes, get('/one'))).toBe(0);
  });
});
