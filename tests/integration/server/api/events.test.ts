// The event stream: content, resumption and slow readers.

import { createHash } from 'node:crypto';
import { originOf } from '@corral/core';
import { describe, expect, it } from 'vitest';
import type { Call } from '../../../../packages/admin/src/api/context/call.ts';
import { feeds } from '../../../../packages/admin/src/api/events/feeds.ts';
import { localTree } from '../../../../packages/admin/src/api/operations/local-tree.ts';
import { Listings } from '../../../../packages/admin/src/api/tree/listings.ts';
import { EventStream } from '../../../../packages/admin/src/api/events/stream.ts';
import { ChangeLog, changeLimits } from '../../../../packages/admin/src/api/session/change-log.ts';
import { Session } from '../../../../packages/admin/src/api/session/session.ts';
import { TestEnsemble } from '../serving-ensemble.ts';
import { bothBackends } from './backends.ts';
import { HttpClient, apiServer, apiSettings, createAll, problemIn } from './http.ts';
import type { Events, ServerEvent } from './http.ts';
import { eventually, until } from '../../../harness/wait.ts';

const both = await bothBackends();
const [{ server, http, wire }] = both;

const is = (name: string) => (event: ServerEvent) => event.event === name;
const changesIn = (events: readonly ServerEvent[]): string[] =>
  events
    .flatMap(({ data }) => (data.changes ?? []) as { type: string; path: string }[])
    .map(({ type, path }) => `${type} ${path}`);
const upTo = async (events: Events, last: string): Promise<string[]> =>
  changesIn(await events.until((event) => changesIn([event]).includes(last)));

async function ready(topics: string, client = http): Promise<Events> {
  const events = await client.events(topics);
  await events.until(is('ready'));
  return events;
}

describe.concurrent('a stream', () => {
  it.each(both)('reports the changes of a node, with the zxid as the id: $backend', async ({ http, wire }) => {
    using events = await ready('tree:/a%2Cb', http);
    const { zxid } = await http.call('POST /node', { query: { path: '/a,b' }, body: {} });
    const event = (await events.next())!;
    expect(event).toMatchObject({ event: 'tree', data: { path: '/a,b', changes: [{ type: 'created', zxid }] } });
    expect(Number(event.id)).toBeGreaterThanOrEqual(Number(zxid));
    await createAll(wire, ['/a,b/c', '/a,b/c/d']);
    await wire.set('/a,b', '');
    expect(await upTo(events, 'dataChanged /a,b')).toEqual(['childrenChanged /a,b', 'dataChanged /a,b']);
  });

  it('puts a burst of changes into few events', async () => {
    await wire.create('/hot', '');
    using events = await ready('subtree:/hot');
    await Promise.all(Array.from({ length: 500 }, () => wire.set('/hot', '')));
    await createAll(wire, ['/hotter', '/hot/end']);
    const changes = await upTo(events, 'created /hot/end');
    expect(new Set(changes)).toEqual(new Set(['dataChanged /hot', 'created /hot/end']));
    expect(changes.length).toBeLessThan(100);
  });

  it('says nothing of nodes that its caller may not read', async () => {
    using events = await ready('subtree:/quiet');
    await wire.create('/quiet', '');
    const acl = [{ scheme: 'ip', id: '192.0.2.1', perms: 'r' }];
    await http.call('POST /node', { query: { path: '/quiet/secret' }, body: { acl } });
    await wire.create('/quiet/end', '');
    expect(await upTo(events, 'created /quiet/end')).toEqual(['created /quiet', 'created /quiet/end']);
  });

  it('resumes after the last event, or sends a reset', async () => {
    using first = await ready('subtree:/r');
    await wire.create('/r', '');
    const resuming = http.with({ 'last-event-id': (await first.next())!.id! });
    first[Symbol.dispose]();
    await createAll(wire, ['/r/1', '/r/1/2']);
    const opening = async (client: HttpClient, topics: string): Promise<ServerEvent[]> => {
      using events = await client.events(topics);
      return await events.until(is('ready'));
    };
    expect(changesIn(await opening(resuming, 'subtree:/r'))).toEqual(['created /r/1', 'created /r/1/2']);
    // These paths had no watch.
    expect(changesIn(await opening(resuming, 'tree:/r'))).toEqual(['childrenChanged /r']);
    const gap = [{ event: 'reset', data: { reason: 'gap' } }, { event: 'ready' }];
    expect(await opening(resuming, 'subtree:/r/1')).toMatchObject(gap);
    expect(await opening(http.with({ 'last-event-id': '0xffffffffff' }), 'tree:/r')).toMatchObject(gap);
  });

  it('ends with the login that opened it', async () => {
    const login = await http.send('POST /login', { body: { scheme: 'digest', user: 'a', password: 'b' } });
    const cookie = login.headers['set-cookie']![0].split(';')[0];
    const browser = http.with({ cookie, 'x-csrf-token': JSON.parse(login.text).csrfToken });
    using events = await ready('tree:/nothing', browser);
    await browser.call('POST /logout');
    expect(await events.next()).toBeUndefined();
  });

  it('survives a leader change and a lost connection, and so does the session', async () => {
    const ensemble = await TestEnsemble.start({ ...apiSettings, preAllocSize: 64, maxSessionTimeout: 600_000 });
    try {
      const observer = ensemble.one('observer');
      const client = new HttpClient(observer.adminUrls[0]);
      using events = await ready('tree:/after', client);
      const connection = () => [...observer.server.host.engine.inspect().connections.values()].at(0);
      const [before, id] = [connection(), connection()!.session!.id];
      const syncs = async (): Promise<boolean> => (await client.send('POST /sync')).status === 200;
      // Without a hand-over.
      const leader = ensemble.one('leader');
      leader.server.host.ports!.close();
      await leader.stop();
      await until(syncs);
      expect(connection()).toBe(before);
      // Without a quorum, the member gives up its clients.
      const follower = ensemble.one('follower');
      await follower.stop();
      await until(() => connection() !== before);
      await ensemble.restart(follower);
      await until(syncs);
      await client.call('POST /node', { query: { path: '/after' }, body: {} });
      await events.until(is('tree'));
      expect(connection()!.session!.id).toBe(id);
    } finally {
      await ensemble.stop();
    }
  });
});

describe('the memory for streams', () => {
  it('does not grow for a reader that does not read: it gets a reset', async () => {
    // A socket would take megabytes first, so this reader sits right at the stream.
    const { facts, host } = server.server;
    const parts = { facts, host, listener: { adopt: () => ({ id: 9999, release: () => undefined }) } };
    const session = new Session(parts, originOf('127.0.0.1'), () => undefined);
    const stop = new AbortController();
    let steps = 0;
    const caller = { can: () => (steps++, { read: true }) };
    const call = { ...parts, session, caller, signal: stop.signal } as unknown as Call;
    const subscribe: Call['subscribe'] = (topic, path) => feeds[topic](path, call);
    const stream = new EventStream({ ...call, subscribe, tree: localTree(call, new Listings()) });
    const running = stream.run([{ text: '', name: 'subtree', path: '/slow' }], undefined);
    const { output } = stream;
    await until(() => String(output.read()).includes('event: ready'));
    await wire.create('/slow', '');
    let made = 0;
    const burst = async (count: number): Promise<void> => {
      await createAll(
        wire,
        Array.from({ length: count }, () => `/slow/${made++}`),
      );
      const before = steps;
      await until(() => steps > before);
    };
    while (!output.writableNeedDrain) await burst(900);
    const buffered = output.writableLength + output.readableLength;
    await burst(2 * changeLimits.countMax);
    expect(output.writableLength + output.readableLength).toBe(buffered);
    let text = '';
    output.on('data', (chunk) => (text += String(chunk)));
    await until(() => text.includes('event: reset'));
    expect(text).toContain('"reason":"slow"');
    await wire.create('/slow/again', '');
    await until(() => text.includes('/slow/again'));
    stop.abort();
    await running;
    session.close();
  });

  it('is bounded by the log of changes, which knows what it has dropped', () => {
    const log = new ChangeLog();
    for (let zxid = 1; zxid <= 100 * changeLimits.countMax; zxid++) log.record(1, `/${zxid}`, zxid);
    const kept = log.between(0, Infinity, () => true);
    expect(kept.length).toBeLessThanOrEqual(2000);
    expect(kept[0].zxid).toBe(log.droppedUpTo + 1);
    log.record(1, 'x'.repeat(changeLimits.charactersMax), 1e6);
    expect([log.between(0, Infinity, () => true), log.droppedUpTo]).toEqual([[], 1e6]);
  });

  it('is bounded by the number of its topics', async () => {
    const topics = (count: number): string => Array.from({ length: count }, (_, i) => `tree:/${i}`).join();
    expect((await http.problem('GET /events', { query: { topics: topics(101) } })).detail).toMatch(/at most 100/);
    (await ready(topics(100)))[Symbol.dispose]();
  });

  it('leaves streams for other callers, and for administrators when all others have theirs', async () => {
    const digestOf = (user: string): string => `${user}:${createHash('sha1').update(`${user}:x`).digest('base64')}`;
    const levels = { ann: 'read', bob: 'read', eve: 'read', ops: 'admin', root: 'admin' };
    const users = Object.entries(levels).map(([user, level]) => `${level} digest:${digestOf(user)}`);
    await using own = await apiServer({ 'console.users': users.join(';') });
    // Otherwise every script on this machine is an administrator.
    const acl = [{ perms: 1, id: { scheme: 'world', id: 'anyone' } }];
    await (await own.wire()).call('setACL', { path: '/', acl, version: -1 });
    const as = (user: string): HttpClient => own.http.with({ authorization: `digest ${user}:x` });
    const fill = (client: HttpClient) => Promise.all(Array.from({ length: 16 }, () => ready('tree:/', client)));
    const refusal = async (client: HttpClient): Promise<unknown> => {
      const problem = problemIn(await client.send('GET /events', { query: { topics: 'tree:/' } }));
      expect(problem.status).toBe(429);
      return problem.detail;
    };
    const streams = await fill(own.http);
    expect(await refusal(own.http)).toMatch(/this caller has 16/);
    expect(await refusal(as('invented'))).toMatch(/this caller has 16/);
    streams.push(...(await fill(as('ann'))), ...(await fill(as('bob'))));
    expect(await refusal(as('eve'))).toMatch(/48 event streams .* administrators/);
    streams.push(...(await fill(as('ops'))));
    expect(await refusal(as('root'))).toMatch(/64 event streams/);
    for (const stream of streams) stream[Symbol.dispose]();
    const again = await eventually(() => own.http.events('tree:/'));
    again[Symbol.dispose]();
  });
});
