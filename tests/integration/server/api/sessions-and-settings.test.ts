// The routes about sessions and settings: their answers, who may call them, and what the audit log says.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatSessionId } from '@corral/protocol';
import { expect, it } from 'vitest';
import { suiteDir } from '../../../harness/scoped.ts';
import { apiServer, problemIn } from './http.ts';

const dir = suiteDir();

const auditedIn = (name: string) => ({ 'audit.enable': true, 'audit.format': 'json', 'audit.file': join(dir, name) });
const audited = (name: string, operation: string): unknown[] =>
  readFileSync(join(dir, name), 'utf8')
    .split('\n')
    .filter((line) => line.includes(`"operation":"${operation}"`))
    .map((line) => JSON.parse(line) as unknown);

it('lists sessions in pages, ends one, and says why it ended', async () => {
  await using server = await apiServer(auditedIn('sessions'));
  const http = server.owner;
  const clients = [await server.wire(), await server.wire(), await server.wire()];
  const ids = clients.map(({ sessionId }) => formatSessionId(sessionId));
  await clients[0].create('/e', '', 1);
  const first = await http.call('GET /sessions', { query: { limit: 2 } });
  expect(first).toMatchObject({ server: 0, role: 'standalone', total: 3, sessions: [{ id: ids[2] }, { id: ids[1] }] });
  expect(await http.call('GET /sessions', { query: { limit: 2, cursor: first.next! } })).toMatchObject({
    sessions: [{ id: ids[0], ephemerals: 1, address: `127.0.0.1:${clients[0].socket.localPort!}` }],
    next: null,
  });

  const params = { id: ids[0] };
  await http.call('DELETE /sessions/{id}', { params });
  expect(await clients[1].text('/e')).toBeUndefined();
  expect((await http.call('GET /sessions/{id}', { params })).verdict.cause).toBe('operator');
  expect(await http.call('GET /sessions', { query: { state: 'ended', filter: 'operator' } })).toMatchObject({
    total: 1,
  });
  expect((await http.problem('DELETE /sessions/{id}', { params })).code).toBe('NotFound');
  const detail = `session ${ids[0]}`;
  expect(audited('sessions', 'api.endSession')).toMatchObject([
    { result: 'success', detail },
    { result: 'failure', detail },
  ]);
});

it('refuses malformed ids, cursors and limits, and knows no session that never was', async () => {
  await using server = await apiServer();
  const codes = [];
  for (const path of ['/1', `/0x${'f'.repeat(17)}`, '?cursor=x', '?cursor=-1', '?limit=501', '?state=all', '/0x0'])
    codes.push(problemIn(await server.http.raw('GET', `/api/v1/sessions${path}`)).code);
  expect(codes).toEqual([...Array<string>(6).fill('BadRequest'), 'NotFound']);
});

it('changes settings all together or not at all, and audits the change', async () => {
  await using server = await apiServer({
    ...auditedIn('settings'),
    'DigestAuthenticationProvider.superDigest': 'a:hidden',
  });
  const http = server.owner;
  const refused = await http.problem('POST /config', { body: { values: { maxClientCnxns: '1', tickTime: '5' } } });
  expect(refused).toMatchObject({ code: 'BadArguments', detail: expect.stringContaining('tickTime: needs a restart') });
  await server.wire();
  await server.wire();
  await http.call('POST /config', { body: { values: { maxClientCnxns: '2' } } });
  await expect(server.wire()).rejects.toThrow();
  const { settings } = await http.call('GET /config');
  expect(settings.filter(({ value, started }) => value !== started)).toMatchObject([
    { key: 'maxClientCnxns', value: '2' },
  ]);
  expect(JSON.stringify(settings)).not.toContain('a:hidden');
  expect(audited('settings', 'api.changeSettings')).toMatchObject([
    { result: 'failure' },
    { result: 'success', detail: 'maxClientCnxns: 60 -> 2' },
  ]);
});

it('a read-only console may look, but changes nothing', async () => {
  await using server = await apiServer({ 'console.mode': 'read' });
  const params = { id: formatSessionId((await server.wire()).sessionId) };
  expect((await server.http.problem('DELETE /sessions/{id}', { params })).code).toBe('Forbidden');
  expect((await server.http.problem('POST /config', { body: { values: { snapCount: '5' } } })).code).toBe('Forbidden');
  expect((await server.http.call('GET /sessions/{id}', { params })).verdict.cause).toBe('alive');
});

it('a caller from elsewhere sees no session and no setting without an identity', async () => {
  await using server = await apiServer();
  const untrusted = server.http.with({ 'x-forwarded-for': '192.0.2.1' });
  for (const path of [
    '/api/v1/sessions',
    '/api/v1/sessions/0x1',
    '/api/v1/config',
    '/commands/session?id=0x1',
    '/commands/settings',
  ])
    expect([401, 403], path).toContain((await untrusted.raw('GET', path)).status);
});
