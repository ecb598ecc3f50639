// Events that existing alerts look for in the log and the metrics.

import { expect, it, vi } from 'vitest';
import { Logger } from '@corral/platform';
import { apiServer } from './api/http.ts';

it.each(['maxClientCnxns', 'maxCnxns'])('clients beyond %s leave one warning', async (limit) => {
  using warn = vi.spyOn(Logger.prototype, 'warn');
  await using server = await apiServer({ [limit]: 1 });
  await server.wire();
  for (let i = 0; i < 3; i++) await server.wire().catch(() => undefined);
  expect(warn.mock.calls.filter(([, message]) => message === 'connection refused').map(([facts]) => facts)).toEqual([
    { address: '127.0.0.1', reason: expect.stringContaining(limit) },
  ]);
});

it('the command snapshot counts in snapshottime', async () => {
  await using server = await apiServer();
  const count = async (): Promise<number> =>
    JSON.parse((await server.http.raw('GET', '/commands/mntr')).text).cnt_snapshottime;
  const before = await count();
  await server.owner.raw('GET', '/commands/snapshot');
  expect(await count()).toBe(before + 1);
});
