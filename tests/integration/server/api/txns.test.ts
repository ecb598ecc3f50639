import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { RouteInput, Txn } from '@corral/api';
import { describe, expect, it } from 'vitest';
import type { WireClient } from '../wire.ts';
import { apiServer } from './http.ts';
import type { ApiServer, HttpClient, ServerEvent } from './http.ts';
import { asSuper, closedAcl, createAll, flipByte, superDigest, multi } from './operations.ts';

type Query = NonNullable<RouteInput<'GET /txns'>['query']>;

async function allTxns(http: HttpClient, query: Query = {}): Promise<Txn[]> {
  const txns: Txn[] = [];
  for (let { from } = query; ;) {
    const page = await http.call('GET /txns', { query: { ...query, from } });
    txns.push(...page.txns);
    if (page.next === null) return txns;
    from = page.next;
  }
}

const summaries = (txns: readonly Txn[]): string[] =>
  txns.flatMap(({ changes }) =>
    changes.map(({ op, path, value }) => [op, path ?? '?', value?.data ?? ''].join(' ').trim()),
  );
const txnsIn = (events: readonly ServerEvent[]): Txn[] => events.flatMap(({ data }) => (data['txns'] ?? []) as Txn[]);
const remove = (client: WireClient, path: string) => client.call('delete', { path, version: -1 });
const secretly = (client: WireClient, path: string, data: string) =>
  client.call('create', { path, data: Buffer.from(data), acl: closedAcl, flags: 0 });

describe('GET /txns', () => {
  it('returns the history of a node, even after its deletion', async () => {
    await using server = await apiServer();
    const client = await server.wire();
    await createAll(client, ['/a', '/a/b', '/ab']);
    await client.set('/a/b', 'two');
    await client.create('/a/b', 'again');
    await multi(client, [['delete', '/a/b'], ['delete', '/a']]); // prettier-ignore
    const history = await allTxns(server.http, { path: '/a/b', exact: true, order: 'newest' });
    expect(summaries(history)).toEqual(['delete /a/b', 'setData /a/b two', 'create /a/b']);
    expect(history[0]).toMatchObject({ kind: 'multi', changesTotal: 2, session: `0x${client.sessionId.toString(16)}` });
    expect(summaries(await allTxns(server.http, { path: '/a', kind: 'create' }))).toEqual(['create /a', 'create /a/b']);
    expect(await allTxns(server.http, { kind: 'error' })).toMatchObject([{ error: 'NodeExists', changes: [] }]);
    expect(await allTxns(server.http, { session: '0x1' })).toEqual([]);
  });

  it('pages through many logs in both orders, without a gap or a repetition', async () => {
    await using server = await apiServer({ snapCount: 500 });
    const client = await server.wire();
    for (let round = 0; round < 10; round++)
      await createAll(client, Array.from({ length: 200 }, (_, i) => `/n${round}-${i}`), 'x'.repeat(400)); // prettier-ignore
    expect((await server.http.call('GET /storage')).logs.files).toBeGreaterThan(2);
    const zxids = Array.from({ length: 2001 }, (_, i) => i + 1);
    const numbers = async (query: Query) => (await allTxns(server.http, query)).map(({ zxid }) => Number(zxid));
    expect(await numbers({ limit: 333 })).toEqual(zxids);
    expect(await numbers({ limit: 500, order: 'newest' })).toEqual(zxids.toReversed());
    expect(await numbers({ from: '0x7cf' })).toEqual([1999, 2000, 2001]);
    expect(await numbers({ from: '0xffffffffffffffff' })).toEqual([]);
  });

  it('searches a bounded part of the logs for each request, and cuts large values between characters', async () => {
    await using server = await apiServer();
    const client = await server.wire();
    await createAll(client, ['/needle', '/hay']);
    for (let i = 0; i < 36; i++) await client.set('/hay', '界'.repeat(333_333));
    const first = await server.http.call('GET /txns', { query: { path: '/needle', order: 'newest' } });
    expect(first).toMatchObject({ txns: [], next: expect.any(String), oldest: '0x1' });
    expect(summaries(await allTxns(server.http, { path: '/needle', order: 'newest' }))).toEqual(['create /needle']);
    const { txns } = await server.http.call('GET /txns', { query: { order: 'newest', limit: 1 } });
    expect(txns[0].changes[0].value).toMatchObject({ data: '界'.repeat(341), encoding: 'utf8', bytes: 999_999 });
  });

  it('counts all parts of a large transaction, and finds the last one', async () => {
    await using server = await apiServer();
    const client = await server.wire();
    await multi(client, Array.from({ length: 5000 }, (_, i) => ['create', `/n${i}`, `value ${i}`])); // prettier-ignore
    const [all] = await allTxns(server.http, { kind: 'multi' });
    expect([all.changes.length, all.changesTotal]).toEqual([20, 5000]);
    const found = await allTxns(server.http, { path: '/n4999' });
    expect([summaries(found), found[0].changesTotal]).toEqual([['create /n4999 value 4999'], 5000]);
  });

  it('refuses to show a record whose checksum is wrong', async () => {
    await using server = await apiServer();
    await createAll(await server.wire(), ['/a', '/b'], 'payload');
    const dir = join(server.server.config.dataDir, 'version-2');
    const log = readdirSync(dir).find((name) => name.startsWith('log.') && statSync(join(dir, name)).size > 0)!;
    flipByte(join(dir, log), 'payload');
    expect(await server.http.problem('GET /txns')).toMatchObject({
      status: 409,
      detail: expect.stringMatching(/a gap after .*log.1 is damaged.*corral doctor/) as string,
    });
    const { txns, gaps } = await server.http.call('GET /txns', { query: { kind: 'create', skipDamaged: true } });
    expect(summaries(txns)).toEqual(['create /b payload']);
    expect(gaps.map(({ reason }) => reason).join()).toMatch(/^log.1 is damaged at offset \d+$/);
  });
});

describe('the topic txn', () => {
  it('resumes after the last event id', async () => {
    await using server = await apiServer();
    const client = await server.wire();
    await createAll(client, ['/a']);
    using first = await server.http.events('txn');
    await first.until(({ event }) => event === 'ready');
    await client.set('/a', 'one');
    const seen = await first.until(({ event }) => event === 'txn');
    expect(summaries(txnsIn(seen))).toEqual(['setData /a one']);
    await createAll(client, ['/other', '/a/b']);
    using second = await server.http.with({ 'last-event-id': seen.at(-1)!.id! }).events('txn:/a');
    expect(summaries(txnsIn(await second.until(({ event }) => event === 'ready')))).toEqual(['create /a/b']);
  });

  it('sends the newest of a flood, and names the range that it leaves out', async () => {
    await using server = await apiServer();
    await createAll(await server.wire(), Array.from({ length: 1000 }, (_, i) => `/n${i}`)); // prettier-ignore
    using events = await server.http.with({ 'last-event-id': '0x1' }).events('txn');
    const [event] = await events.until(({ event: name }) => name === 'txn');
    expect(txnsIn([event]).map(({ zxid }) => Number(zxid))).toEqual(Array.from({ length: 100 }, (_, i) => 902 + i));
    expect(event.data['skipped']).toEqual({ after: '0x1', before: `0x${(902).toString(16)}` });
  });
});

describe('a caller who wants to learn secrets from the past', () => {
  /** All output of the inspection routes for this caller. */
  async function loot(http: HttpClient): Promise<string> {
    using events = await http.with({ 'last-event-id': '0x0' }).events('txn');
    const answers = [
      await events.until(({ event }) => event === 'ready'),
      await allTxns(http),
      await http.call('GET /watches'),
      await http.call('GET /load'),
      await http.call('GET /load/view'),
      await http.call('GET /access/audit'),
      await http.call('GET /access/open-nodes'),
      await http.call('GET /overview'),
    ];
    return JSON.stringify(answers);
  }

  async function withOwner(settings = {}): Promise<[ApiServer, WireClient]> {
    const audit = { 'audit.enable': true, 'audit.file': '/dev/null' };
    const server = await apiServer({ ...superDigest, ...audit, ...settings });
    const owner = await server.wire();
    await owner.call('auth', { type: 0, scheme: 'digest', auth: Buffer.from('super:x') });
    return [server, owner];
  }

  const setAcl = (client: WireClient, path: string, perms: number) =>
    client.call('setACL', { path, acl: [{ perms, id: { scheme: 'world', id: 'anyone' } }], version: -1 });

  const attempts: Record<string, (owner: WireClient) => Promise<unknown>> = {
    'in a closed node': async (owner) => {
      await secretly(owner, '/vault', 'SECRET one');
      await owner.set('/vault', 'SECRET two');
    },
    'in open nodes below a closed one': async (owner) => {
      await secretly(owner, '/vault', '');
      await createAll(owner, ['/vault/SECRET', '/vault/SECRET/deep']);
      await owner.set('/vault/SECRET', 'x'.repeat(600_000));
      await owner.create('/vault/SECRET', 'fails');
      await owner.call('exists', { path: '/vault/SECRET/deep', watch: true });
      await owner.call('exists', { path: '/vault/SECRET-missing', watch: true });
    },
    'that were deleted, by making an open node in their place': async (owner) => {
      await secretly(owner, '/vault', 'SECRET');
      await owner.set('/vault', 'SECRET');
      await createAll(owner, ['/vault/SECRET']);
      await remove(owner, '/vault/SECRET');
      await remove(owner, '/vault');
      await createAll(owner, ['/vault']);
    },
    'that one multi replaced by an open node': async (owner) => {
      await secretly(owner, '/vault', '');
      await createAll(owner, ['/vault/SECRET']);
      await multi(owner, [['setData', '/vault', 'SECRET'], ['delete', '/vault/SECRET'], ['delete', '/vault'], ['create', '/vault']]); // prettier-ignore
    },
    'that were wiped before their node was opened': async (owner) => {
      await secretly(owner, '/vault', 'SECRET');
      await owner.set('/vault', 'SECRET');
      await createAll(owner, ['/vault/SECRET']);
      await remove(owner, '/vault/SECRET');
      await owner.set('/vault', 'harmless');
      await setAcl(owner, '/vault', 31);
    },
    'that were open once': async (owner) => {
      await createAll(owner, ['/vault', '/vault/SECRET'], 'SECRET');
      await setAcl(owner, '/vault', 0);
    },
    'in the ephemeral nodes of a session that has ended': async (owner) => {
      await secretly(owner, '/vault', '');
      await owner.create('/vault/SECRET', '', 1);
      await owner.call('closeSession', {});
    },
  };

  it.each(Object.keys(attempts))('finds none %s, although the super user does', async (name) => {
    const [started, owner] = await withOwner();
    await using server = started;
    await createAll(owner, ['/public'], 'for all');
    await attempts[name](owner);
    const got = await loot(server.http);
    expect(got).toContain('for all');
    expect(got).not.toContain('SECRET');
    expect(await loot(asSuper(server.http))).toContain('SECRET');
    // Nor does a filter confirm a guess.
    expect(await allTxns(server.http, { path: '/vault/SECRET' })).toEqual([]);
    expect(await server.http.call('GET /watches', { query: { path: '/vault/SECRET' } })).toMatchObject({ total: 0 });
  });

  it('cannot infer from `next` whether the path of a filter occurs in a secret', async () => {
    const [started, owner] = await withOwner();
    await using server = started;
    // Each fills a slice, so that a page of one ends where its slice does.
    const guesses = ['/right', '/wrong'];
    await createAll(owner, guesses, 'x'.repeat(70_000));
    await secretly(owner, '/vault', 'postgres://right:password@host');
    for (const path of guesses) {
      const { txns, next } = await server.http.call('GET /txns', { query: { path, limit: 1 } });
      expect(Number(next) - Number(txns[0].zxid)).toBe(1);
    }
  });

  it('gets no backup that holds a hash which getACL hides', async () => {
    const [started, owner] = await withOwner();
    await using server = started;
    const acl = [
      { perms: 1, id: { scheme: 'world', id: 'anyone' } },
      { perms: 31, id: { scheme: 'digest', id: 'ann:HASH' } },
    ];
    expect((await owner.call('create', { path: '/notice', data: null, acl, flags: 0 })).err).toBe(0);
    expect((await server.http.problem('GET /storage/backup')).code).toBe('Forbidden');
    expect((await asSuper(server.http).call('GET /storage')).backupRefusal).toBeNull();
  });

  it('finds no masked value, not even as the super user, and gets no backup', async () => {
    const [started, owner] = await withOwner({ 'console.mask': '/keys/**' });
    await using server = started;
    await createAll(owner, ['/keys']);
    await createAll(owner, ['/keys/a'], 'SECRET');
    await multi(owner, [['setData', '/keys/a', 'SECRET']]);
    const got = await loot(asSuper(server.http));
    expect(got).toContain('"masked":true');
    expect(got).not.toContain('SECRET');
    expect((await asSuper(server.http).problem('GET /storage/backup')).detail).toContain('console.mask');
  });

  it.each(['changed', 'deleted'])('finds nothing that access rules hid before they were %s', async (how) => {
    const [started, owner] = await withOwner({ 'console.token': 'a-token-of-some-length' });
    await using server = started;
    const rules = (vault: string): string =>
      JSON.stringify({ enabled: true, roles: { all: { members: ['world'], rules: { '/': 'r', '/vault': vault } } } });
    await owner.create('/zookeeper/access', rules(''));
    await createAll(owner, ['/vault', '/vault/SECRET'], 'SECRET');
    await owner.set('/vault', 'SECRET');
    await remove(owner, '/vault/SECRET');
    await owner.set('/vault', 'harmless');
    await (how === 'changed' ? owner.set('/zookeeper/access', rules('r')) : remove(owner, '/zookeeper/access'));
    await createAll(owner, ['/later'], 'for all');
    await owner.set('/later', 'overwritten');
    const got = await loot(server.http.with({ authorization: 'Bearer a-token-of-some-length' }));
    expect(got).toMatch(/harmless.*for all/);
    expect(got).not.toContain('SECRET');
    expect(await loot(asSuper(server.http))).toContain('SECRET');
  });

  it('finds nothing that access rules hide, and no former rules after they are deleted', async () => {
    const [started, owner] = await withOwner({ 'console.token': 'a-token-of-some-length' });
    await using server = started;
    await createAll(owner, ['/public'], 'for all');
    await createAll(owner, ['/vault', '/vault/SECRET'], 'SECRET');
    await owner.call('exists', { path: '/vault/SECRET', watch: true });
    const roles = {
      all: { members: ['world'], rules: { '/': 'r', '/vault': '' } },
      ops: { members: [`digest:ann:${'HASH'.repeat(6)}abc=`], rules: { '/': 'cdrwa' } },
    };
    expect((await owner.create('/zookeeper/access', JSON.stringify({ enabled: true, roles }))).err).toBe(0);
    for (const name of [
      'GET /txns',
      'GET /watches',
      'GET /load',
      'GET /load/view',
      'GET /storage',
      'GET /access/audit',
      'GET /access/logins',
    ] as const)
      expect((await server.http.problem(name)).code).toBe('Forbidden');
    // A token may inspect, but no rule names it.
    const inspector = server.http.with({ authorization: 'Bearer a-token-of-some-length' });
    const got = await loot(inspector);
    expect(got).toContain('for all');
    expect(got).not.toMatch(/SECRET|HASH/);
    expect((await inspector.problem('GET /access/rules')).code).toBe('NoAuth');
    expect((await inspector.problem('GET /storage/backup')).code).toBe('Forbidden');
    expect(await asSuper(server.http).call('GET /access/rules')).toMatchObject({
      enabled: true,
      items: [{ role: 'all' }, { role: 'ops', members: ['digest:ann'], rules: [{ path: '/', perms: 'cdrwa' }] }],
    });
    expect((await remove(owner, '/zookeeper/access')).err).toBe(0);
    expect(await loot(server.http)).not.toContain('HASH');
  });
});
