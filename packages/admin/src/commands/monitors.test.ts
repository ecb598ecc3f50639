// The methods and host names that health checks and metrics collectors use.

import type { InjectOptions } from 'fastify';
import { expect, it, onTestFinished } from 'vitest';
import { fakeStatus } from '../../../member/src/status/testing/fake-status.ts';
import { buildAdminApp, buildMetricsApp } from './admin-server.ts';
import { commands } from './commands.ts';
import { privileged } from './snapshot-commands.ts';

async function open(facts = fakeStatus(), build = buildAdminApp) {
  const logged: unknown[] = [];
  const app = await build(facts, { warn: (fields) => logged.push(fields) });
  onTestFinished(() => app.close());
  const statuses = (urls: readonly string[], options: InjectOptions): Promise<number[]> =>
    Promise.all(urls.map(async (url) => (await app.inject({ url, ...options })).statusCode));
  const expectAll = async (urls: readonly string[], options: InjectOptions, status: number): Promise<void> =>
    expect(await statuses(urls, options)).toEqual(urls.map(() => status));
  return { app, logged, expectAll };
}

const probes = ['/livez', '/readyz', '/health', '/commands/ruok'];
const monitoring = ['/', '/commands', '/metrics', '/metrics/', '/commands/mntr', '/readyz?verbose'];
const guarded = ['/commands/cons', '/commands/%63ons', '/commands/srst', '/commands/snap'];
const host = 'zookeeper:8080';

it.each(['HEAD', 'OPTIONS'] as const)('%s works as a health check', async (method) => {
  const { expectAll } = await open();
  await expectAll([...probes, ...monitoring], { method, headers: { host } }, 200);
  await expectAll(['/missing'], { method }, 404);
  await (await open(fakeStatus(), buildMetricsApp)).expectAll(['/metrics', '/metrics/'], { method }, 200);
  const loading = await open(fakeStatus([], { serving: () => ({ serving: false, reason: 'loading' }) }));
  await loading.expectAll(['/readyz'], { method }, 503);
});

it('HEAD and OPTIONS run no command that has a side effect', async () => {
  const facts = fakeStatus();
  const { expectAll } = await open(facts);
  const urls = [...privileged, ...commands.filter(({ guard }) => guard === 'changes')].map(
    ({ name }) => `/commands/${name}?traceMask=1`,
  );
  const headers = { authorization: 'digest super:secret' };
  await expectAll(urls, { method: 'HEAD', headers }, 405);
  await expectAll(urls, { method: 'OPTIONS', headers }, 200);
  expect([facts.calls, facts.traceMask()]).toEqual([[], 306n]);
  await expectAll(['/commands/cons'], { method: 'HEAD', remoteAddress: '192.0.2.1' }, 401);
});

it('OPTIONS lists the methods, and grants no preflight', async () => {
  const { app, expectAll } = await open();
  const { headers } = await app.inject({ method: 'OPTIONS', url: '/metrics' });
  expect(headers.allow).toBe('GET, HEAD, OPTIONS');
  expect(Object.keys(headers).join()).not.toContain('access-control');
  await expectAll([...probes, ...monitoring], { method: 'OPTIONS', headers: { origin: 'http://other.test' } }, 403);
});

it.each([
  { 'user-agent': 'curl/8.5.0' },
  { 'user-agent': 'Wget/1.21', 'accept-encoding': 'identity' },
  { 'user-agent': 'Prometheus/3.1.0', 'accept-encoding': 'gzip', 'x-forwarded-proto': 'http' },
])('%j may monitor under any host name', async (own) => {
  const { expectAll } = await open();
  await expectAll([...probes, ...monitoring], { headers: { host, ...own } }, 200);
  await expectAll(guarded, { headers: { host, ...own } }, 403);
});

it.each([
  { 'accept-encoding': 'gzip, deflate' },
  { 'accept-encoding': 'identity', range: 'bytes=0-' },
  { 'accept-encoding': 'identity', range: '' },
  { 'accept-encoding': 'gzip', 'accept-language': '' },
])('%j may be a page, and reaches only the probes under an unknown name', async (own) => {
  const { expectAll, logged } = await open();
  const headers = { host, 'user-agent': 'curl/8.5.0', ...own };
  await expectAll(probes, { headers }, 200);
  await expectAll([...monitoring, ...guarded], { headers }, 403);
  await expectAll(['/readyz?verbose'], { method: 'OPTIONS', headers }, 403);
  expect(logged).toMatchObject([{ host, address: '127.0.0.1', reason: expect.stringContaining('admin.allowedHosts') }]);
});

it.each([{ 'sec-fetch-site': 'same-origin' }, { 'user-agent': 'Mozilla/5.0' }])(
  '%j reaches nothing under an unknown name',
  async (own) => {
    await (await open()).expectAll([...probes, ...monitoring, ...guarded], { headers: { host, ...own } }, 403);
  },
);
