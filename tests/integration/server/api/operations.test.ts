import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import type { RouteOutput } from '@corral/api';
import { RestoredState, SnapshotReader, watchKinds } from '@corral/core';
import { Pace } from '@corral/member';
import { usersFileLine } from '@corral/security';
import { Purger } from '@corral/storage';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { watchesPage } from '../../../../packages/admin/src/api/operations/watches.ts';
import { tempDir } from '../../../harness/scoped.ts';
import { until } from '../../../harness/wait.ts';
import { TestEnsemble } from '../serving-ensemble.ts';
import { WireClient, openAcl } from '../wire.ts';
import { HttpClient, apiServer, apiSettings, ownerOf } from './http.ts';
import { asSuper, closedAcl, createAll, flipByte, superDigest } from './operations.ts';

const total = (values: readonly number[]): number => values.reduce((sum, value) => sum + value, 0);

describe('a standalone server', () => {
  it('shows the findings of the doctor as alerts, without writing anything', async () => {
    await using server = await apiServer();
    await createAll(await server.wire(), ['/heavy'], 'x'.repeat(600_000));
    const { alerts, ensemble, zxid, nodes } = await server.http.call('GET /overview');
    expect(alerts.map(({ check, level, text }) => `${check} ${level}: ${text}`)).toEqual([
      'members ok: 1/1 servers answer',
      'agreement ok: no server lags far behind the highest zxid',
      ...alerts.filter(({ check }) => check === 'latency').map(({ text }) => `latency warning: ${text}`),
      'crowds warning: /heavy holds 600 kB',
      'access warning: any client may create and delete nodes at /',
    ]);
    expect(alerts.filter(({ kind }) => kind === undefined)).toEqual([]);
    expect(alerts.at(-2)).toMatchObject({ kind: 'heavy', values: { path: '/heavy', size: '600 kB' } });
    expect(ensemble).toMatchObject({ members: [{ role: 'standalone', isSelf: true }], quorum: null, version: null });
    expect([zxid, nodes]).toEqual(['0x2', 5]);
    expect((await server.http.problem('POST /reconfig/preview', { body: { leaving: [1] } })).code).toBe('Conflict');
    expect((await server.http.problem('GET /decisions/{zxid}', { params: { zxid } })).code).toBe('NotFound');
  });

  it('samples its load every second, for the range and for the stream', async () => {
    await using server = await apiServer({ forceSync: 'yes' });
    using events = await server.http.events('metrics');
    await events.until(({ event }) => event === 'ready');
    await createAll(await server.wire(), ['/a', '/b']);
    await events.until(({ data }) => total((data['opsPerSecond'] ?? []) as number[]) > 0);
    await until(async () => total((await server.http.call('GET /metrics')).fsyncs.flat()) >= 2);
    expect(await server.http.call('GET /metrics', { query: { range: '24h' } })).toMatchObject({ stepMs: 60_000 });
  });
});

describe('GET /watches', () => {
  it('counts by path, by session and by kind, the most first, page by page', async () => {
    await using server = await apiServer();
    const [one, two] = [await server.wire(), await server.wire()];
    await createAll(one, ['/a', '/a/b', '/c']);
    for (const path of ['/a', '/a/b', '/c']) await one.call('exists', { path, watch: true });
    await two.call('getChildren', { path: '/c', watch: true });
    await two.call('addWatch', { path: '/c', mode: 1 });
    const first = await server.http.call('GET /watches', { query: { limit: 2 } });
    expect(first).toMatchObject({ total: 3, watches: 5, hidden: 0 });
    expect(first.items).toMatchObject([
      { key: '/c', count: 3, kinds: { data: 1, child: 1, persistent: 0, recursive: 1 } },
      { key: '/a', count: 1 },
    ]);
    const second = await server.http.call('GET /watches', { query: { limit: 2, cursor: first.next! } });
    expect(second).toMatchObject({ items: [{ key: '/a/b' }], next: null });
    const session = `0x${two.sessionId.toString(16)}`;
    const counts = async (query: object) =>
      (await server.http.call('GET /watches', { query })).items.map(({ key, count }) => `${key} ${count}`);
    expect(await counts({ by: 'session', path: '/c' })).toEqual([`${session} 2`, `0x${one.sessionId.toString(16)} 1`]);
    expect(await counts({ session, kind: 'child' })).toEqual(['/c 1']);
    expect(await counts({ path: '/a', exact: true })).toEqual(['/a 1']);
    expect((await server.http.problem('GET /watches', { query: { cursor: 'nonsense' } })).code).toBe('BadRequest');
  });

  it('can pause after every few of a million watches, and ends although clients keep setting them again', async () => {
    await using server = await apiServer();
    const view = server.server.host.engine.inspect();
    const { watches } = view;
    for (let i = 0; i < 1_000_000; i++) watches.add(`/w${i}`, 1000 + (i % 10), watchKinds.data);
    watches.add('/w77', 2000, watchKinds.child);
    // A clock that is always late: the scan pauses wherever it looks at it.
    const pace = new Pace();
    using clock = vi.spyOn(performance, 'now');
    clock.mockReturnValue(1);
    const steps = watchesPage(view, { seesName: () => true }, { by: 'path', exact: false, limit: 20 }, pace);
    let [pauses, step] = [0, steps.next()];
    for (; step.done !== true; step = steps.next()) pauses++;
    expect(pauses).toBeGreaterThan(10_000);
    expect(step.value).toMatchObject({ total: 1_000_000, watches: 1_000_001 });
    expect(step.value.items.slice(0, 3).map(({ key }) => key)).toEqual(['/w77', '/w0', '/w1']);

    const small = { ...view, watches: new (watches.constructor as new () => typeof watches)() };
    for (let i = 0; i < 200; i++) small.watches.add(`/w${i}`, 1, watchKinds.data);
    const busy = watchesPage(small, { seesName: () => true }, { by: 'path', exact: false, limit: 20 }, pace);
    for (let round = 0; busy.next().done !== true; round++) {
      expect(round).toBeLessThan(100);
      for (let i = 0; i < 200; i++) {
        small.watches.remove(`/w${i}`, 1, watchKinds.data);
        small.watches.add(`/w${i}`, 1, watchKinds.data);
      }
    }
  });
});

describe('GET /storage', () => {
  it('lists the files with the plan that a purge has, and finds damage in them', async () => {
    await using server = await apiServer({ snapCount: 20, 'history.retainHours': 0 });
    const client = await server.wire();
    const dir = join(server.server.config.dataDir, 'version-2');
    for (let i = 0; i < 100; i++) {
      await createAll(client, [`/n${i}`], 'payload');
      await server.server.host.settle();
    }
    const first = await server.http.call('GET /storage', { query: { limit: 4 } });
    const rest = await server.http.call('GET /storage', { query: { cursor: first.next! } });
    const files = [...first.files, ...rest.files];
    expect(files).toHaveLength(first.total);
    const planned = await new Purger({ snapDir: dir, logDir: dir, keep: 3 }).plan();
    expect(planned.length).toBeGreaterThan(0);
    expect(files.flatMap(({ name, purgeable }) => (purgeable ? join(dir, name) : [])).sort()).toEqual(
      planned.toSorted(),
    );

    const verify = (name: string) => server.http.call('GET /storage/verify', { query: { name } });
    for (const { name } of files) expect(await verify(name)).toMatchObject({ name, sound: true });
    const [, log, otherLog] = files.filter(({ kind }) => kind === 'log');
    const snapshot = files.find(({ kind }) => kind === 'snapshot')!;
    flipByte(join(dir, snapshot.name), 'payload');
    flipByte(join(dir, log.name), 'payload');
    flipByte(join(dir, otherLog.name), 'ZKLG', 16 + 8); // the length of the first record
    for (const { name } of [snapshot, log, otherLog]) expect(await verify(name)).toMatchObject({ sound: false });
    for (const name of ['../version-2/log.1', '/etc/passwd', 'log.ffff'])
      expect((await server.http.problem('GET /storage/verify', { query: { name } })).code).toBe('NotFound');
  });

  it('gives a backup to an administrator who may read everything, and not twice in a row', async () => {
    await using server = await apiServer(superDigest);
    const client = await server.wire();
    expect((await server.http.call('GET /storage')).backupRefusal).toContain("needs the superuser's login");
    expect((await server.owner.call('GET /storage')).backupRefusal).toBeNull();
    await client.call('create', { path: '/vault', data: null, acl: closedAcl, flags: 0 });
    expect((await server.owner.problem('GET /storage/backup')).code).toBe('Forbidden');
    const response = await asSuper(server.http).open('GET', '/api/v1/storage/backup');
    expect(response.headers['content-disposition']).toBe('attachment; filename="snapshot.2"');
    const state = new RestoredState(server.server.host.options);
    const reader = new SnapshotReader(state);
    reader.push(await buffer(response));
    reader.finish();
    expect(state.tree.find('/vault')).toBeGreaterThan(0);
    expect((await asSuper(server.http).problem('GET /storage/backup')).code).toBe('TooManyRequests');
  });
});

describe('GET /access', () => {
  it('lists the subtrees that everyone may change, each once', async () => {
    await using server = await apiServer(superDigest);
    const client = await server.wire();
    await createAll(client, ['/app', '/app/open', '/app/open/a', '/app/open/b', '/app/lone']);
    const withPerms = (path: string, perms: number) =>
      client.call('setACL', { path, acl: [{ ...openAcl[0], perms }], version: -1 });
    await withPerms('/app', 1);
    await withPerms('/app/lone', 3);
    expect(await server.http.call('GET /access/open-nodes')).toMatchObject({
      items: [
        { path: '/', perms: 'cdrwa', below: 2 },
        { path: '/app/open', perms: 'cdrwa', below: 2 },
        { path: '/app/lone', perms: 'rw', below: 0 },
      ],
      open: 7,
    });
  });

  it('lists the SASL users, also those that are not connected', async () => {
    const dir = tempDir();
    writeFileSync(join(dir, 'users'), usersFileLine({ username: 'carol', password: 'hunter2' }), { mode: 0o600 });
    await using server = await apiServer({ 'sasl.usersFile': join(dir, 'users') });
    const { items } = await server.http.call('GET /access/identities');
    expect(items).toEqual([{ scheme: 'sasl', id: 'carol', connections: 0 }]);
  });

  it('lists identities, logins and the newest audit events, without a password, hash, cookie or token', async () => {
    const token = 'a-token-of-some-length';
    await using server = await apiServer({ 'audit.enable': true, 'audit.file': '/dev/null', 'console.token': token });
    const client = await server.wire();
    for (const auth of ['ann:hunter2', 'hunter2'])
      await client.call('auth', { type: 0, scheme: 'digest', auth: Buffer.from(auth) });
    await createAll(client, Array.from({ length: 1100 }, (_, i) => `/n${i}`)); // prettier-ignore
    await server.http.call('POST /login', { body: { scheme: 'digest', user: 'bob', password: 'hunter2' } });
    const identities = await server.http.call('GET /access/identities');
    const logins = await server.http.send('GET /access/logins');
    const audit = await server.http.call('GET /access/audit', { query: { limit: 2 } });
    expect(identities.items).toContainEqual({ scheme: 'digest', id: 'ann', connections: 1 });
    expect(JSON.parse(logins.text)).toEqual({
      items: [{ identities: [{ scheme: 'digest', id: 'bob' }], endsAt: expect.any(Number), isSelf: false }],
      tokens: ['admin'],
      total: 1,
      next: null,
    });
    expect(audit).toMatchObject({
      total: 1000,
      items: [{ operation: 'api.login' }, { path: '/n1099', result: 'success' }],
    });
    expect(JSON.stringify([identities, audit])).not.toMatch(/hunter2|="/);
  });

  it('names the kind of a token wherever its caller appears', async () => {
    const token = 'a-token-of-some-length';
    await using server = await apiServer({ 'audit.enable': true, 'audit.file': '/dev/null', 'console.token': token });
    const http = server.http.with({ authorization: `Bearer ${token}` });
    await http.call('POST /node', { query: { path: '/a' }, body: {} });
    const { items: events } = await http.call('GET /access/audit');
    expect(events.find(({ path }) => path === '/a')?.users).toContain('token:admin');
    expect((await http.call('GET /sessions')).sessions).toMatchObject([{ identities: ['token:admin'] }]);
    expect((await http.call('GET /access/identities')).items).toContainEqual({
      scheme: 'token',
      id: 'admin',
      connections: 1,
    });
  });
});

describe('a member of an ensemble', () => {
  it('shows members and decisions, previews a change, and applies it for a caller who may', async () => {
    const ensemble = await TestEnsemble.start({
      ...apiSettings,
      ...superDigest,
      reconfigEnabled: true,
      preAllocSize: 64,
    });
    onTestFinished(() => ensemble.stop());
    const [leader, follower] = [ensemble.one('leader'), ensemble.one('follower')];
    const [atLeader, http] = [leader, follower].map(({ adminUrls }) => new HttpClient(adminUrls[0]));
    const rolesOf = ({ members }: RouteOutput<'GET /servers'>) => members.map(({ role }) => role).sort();
    const servers = await http.call('GET /servers');
    expect(rolesOf(servers)).toEqual(['follower', 'follower', 'leader', 'observer']);
    expect(servers.quorum).toEqual({ voters: 3, up: 3, size: 2, survives: 1, unchecked: 0 });
    expect((await atLeader.call('GET /health')).state).toBe('healthy');

    await createAll(await WireClient.open(follower.port), ['/a']);
    const [{ zxid }] = (await http.call('GET /txns', { query: { path: '/a' } })).txns;
    const decision = await atLeader.call('GET /decisions/{zxid}', { params: { zxid } });
    expect(decision).toMatchObject({ proposed: { by: servers.leader }, decided: { at: expect.any(Number) } });
    expect(decision.accepted.length).toBeGreaterThanOrEqual(2);

    const owner = ownerOf(follower);
    const grown = await owner.call('POST /reconfig/preview', {
      body: { joining: ['server.5=127.0.0.1:1:2;127.0.0.1:3'] },
    });
    expect(grown).toMatchObject({ before: { quorum: 2, survives: 1 }, after: { voters: [1, 2, 3, 5], quorum: 3 } });
    expect(grown.warnings.join()).toMatch(/4 voters survive no more failures than 3.*server 5 does not answer/);
    for (const body of [{ leaving: [9] }, { leaving: [1, 2, 3] }, { joining: ['zk4:2181'] }])
      expect((await http.problem('POST /reconfig/preview', { body })).code).toBe('BadArguments');

    const body = { leaving: [4], version: grown.version };
    expect((await owner.problem('POST /reconfig', { body })).code).toBe('NoAuth');
    const stale = { ...body, version: '0xffffffffffffffff' };
    expect((await asSuper(http).problem('POST /reconfig', { body: stale })).code).toBe('BadVersion');
    const { version } = await asSuper(http).call('POST /reconfig', { body });
    expect(await http.call('GET /servers')).toMatchObject({ version, members: [{ id: 1 }, { id: 2 }, { id: 3 }] });

    await follower.stop();
    await until(async () => (await atLeader.call('GET /servers')).quorum?.survives === 0);
    const { state, events } = await atLeader.call('GET /health');
    expect(state).toBe('degraded');
    expect(events.map(({ kind }) => kind)).toEqual(expect.arrayContaining(['leaderFound', 'removed', 'memberDown']));
    const { alerts } = await atLeader.call('GET /overview');
    expect(alerts).toContainEqual(
      expect.objectContaining({ level: 'problem', kind: 'absent', text: expect.stringContaining('unreachable') }),
    );
  });
});
