// The admin command shed_connections, with real clients.

import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { fetchAsOwner } from '../../../harness/admin-socket.ts';
import { until } from '../../../harness/wait.ts';
import * as f from '../security/fixtures.ts';
import { WireClient } from '../wire.ts';

async function shed(
  { adminUrl, server }: f.Started,
  body: string | null,
  headers: Record<string, string> = {},
  { isOwner = true } = {},
): Promise<object> {
  const init = { method: 'POST', headers, body };
  const response = await (isOwner
    ? fetchAsOwner(server.config.dataDir, '/commands/shed', init)
    : fetch(`${adminUrl}/commands/shed`, init));
  const text = await response.text();
  return { status: response.status, ...(text.startsWith('{') && (JSON.parse(text) as object)) };
}

it.each([0, 1])(
  'closes a share of plain and TLS connections and keeps their sessions, with threads=%d',
  async (threads) => {
    const audit = f.fileWith('');
    await using running = await f.started({
      ...f.adminPort,
      ...f.securePort,
      threads,
      maxClientCnxns: 0,
      'audit.enable': true,
      'audit.file': audit,
    });
    const open = (at: number) =>
      at < 4 ? running.client(f.alice) : WireClient.open(running.server.port, undefined, { timeoutMs: 300_000 });
    const clients = await Promise.all(Array.from({ length: 160 }, (_, at) => open(at)));
    const headers = { 'content-type': 'application/json' };
    for (const [percentage, closed, left] of [
      [0, 0, 160],
      [25, 40, 120],
      ['100', 120, 0],
      [50, 0, 0],
    ]) {
      expect(await shed(running, JSON.stringify({ percentage }), headers)).toEqual({
        status: 200,
        connections_shed: closed,
        percentage_requested: Number(percentage),
        command: 'shed_connections',
        error: null,
      });
      await until(() => clients.filter(({ socket }) => !socket.destroyed).length === left);
    }
    expect(running.server.facts.gauges().global_sessions).toBe(160);
    const detail = 'an operator closed 25% of the client connections: 40';
    await until(() => running.log().includes(detail) && readFileSync(audit, 'utf8').includes(detail));
  },
);

it('closes nothing for a bad request or an unauthorized caller', async () => {
  await using running = await f.started(f.adminPort);
  const client = await running.client();
  const all = '{"percentage":100}';
  const bodies = {
    'body is required': [null, ''],
    'Invalid JSON': ['percentage=100', '{'],
    'Missing required field': ['{}', 'null', '100'],
    'between 0 and 100': ['101', '-1', '0.5', 'null', 'true', '[100]', '"all"'].map(
      (value) => `{"percentage":${value}}`,
    ),
    'the limit is 16384': [all.padEnd(200_000)],
  };
  for (const [error, texts] of Object.entries(bodies))
    for (const text of texts)
      expect(await shed(running, text)).toMatchObject({ status: 400, error: expect.stringContaining(error) as string });
  expect(await shed(running, all, {}, { isOwner: false })).toMatchObject({ status: 401 });
  expect(await shed(running, all, { authorization: 'ip' }, { isOwner: false })).toMatchObject({ status: 403 });
  expect(await shed(running, all, { authorization: 'ip', origin: 'http://other.example' })).toMatchObject({
    status: 403,
  });
  expect((await client.set('/', '')).err).toBe(0);
});
