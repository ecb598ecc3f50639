// A member that never answers is waited for once, is never mistaken for one that has answered, and gets another chance
// from commands that keep running. Its timeout is simulated, so that the test can count it.

import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { tunnelTo } from '../../../harness/scoped.ts';
import { superDigest } from '../../server/api/operations.ts';
import * as f from '../../server/security/fixtures.ts';
import { corralBesideServer, withAdmin } from '../corral.ts';
import type { Ran, Surroundings } from '../corral.ts';

const corral = corralBesideServer({ ...withAdmin, ...superDigest, 'admin.rateLimiterIntervalInMS': 0 });
const silent = 'silent.invalid:1';
let waits = 0;

beforeEach(() => {
  const real = fetch;
  waits = 0;
  vi.stubGlobal('fetch', (url: string, init: RequestInit) => {
    if (!url.includes(silent)) return real(url, init);
    waits++;
    return Promise.reject(new DOMException('', 'TimeoutError'));
  });
});
afterEach(() => void vi.unstubAllGlobals());

const run = (line: string, around?: Surroundings): Promise<Ran> =>
  corral([...line.split(' '), '--admin', `${silent},${new URL(corral.server.adminUrls[0]).host}`], around);

it.each([
  ['restore /gone -y', 0],
  ['history /', 0],
  ['backup run DIR', 0],
  ['snapshot save DIR', 0],
  ['watchers --by session', 3],
  ['sessions', 3],
  ['top clients', 3],
  ['config get tickTime', 1],
  ['config set logLevel=error', 1],
])('%s waits once, names the member once, and exits with %i', async (line, expected) => {
  await corral(['create', '/gone']);
  await corral(['rm', '/gone']);
  const { code, err } = await run(line.replace('DIR', f.newDir()));
  expect([waits, code], err).toEqual([1, expected]);
  // A restore also lists the member among those whose clients are unknown.
  const [own] = err.split('Unlisted clients');
  expect(own.split(`${silent}: no answer within`), err).toHaveLength(2);
});

it('a restore checks its result on the only member, although that has missed one request before', async () => {
  await corral(['create', '/late']);
  await corral(['rm', '/late']);
  const answering = fetch;
  vi.stubGlobal('fetch', (url: string, init: RequestInit) =>
    answering(url.includes('delete_watchers') ? `http://${silent}` : url, init),
  );
  const admin = await tunnelTo(corral.server.adminUrls[0]);
  const { code, err } = await corral(['restore', '/late', '-y', '--admin', admin, '--auth', 'digest:super:x']);
  expect([waits, code], err).toEqual([1, 0]);
});

it('top asks again for each screen', async () => {
  await run('top clients --count 3 --every 1ms');
  expect(waits).toBe(3);
});

it('a continuous backup asks again in each round', async () => {
  const stop = new AbortController();
  const running = run(`backup run ${f.newDir()} --follow --interval 10ms`, { interrupted: stop.signal });
  await vi.waitFor(() => expect(waits).toBeGreaterThan(2), 120_000);
  stop.abort();
  expect((await running).code).toBe(0);
});

it('the change stream asks again while no member answers', async () => {
  const stop = new AbortController();
  const line = ['changes', '/', '--no-follow', '--timeout', '5m', '--admin', silent];
  const running = corral(line, { interrupted: stop.signal });
  await vi.waitFor(() => expect(waits).toBeGreaterThan(1), 120_000);
  stop.abort();
  await running;
});
