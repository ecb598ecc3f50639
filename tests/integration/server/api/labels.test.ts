// The labels of clients: in the API, on disk, in a backup and on other members.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from '@corral/client';
import { SessionLabels } from '@corral/member';
import { lock } from '@corral/recipes';
import { labelsInDirectory } from '@corral/storage';
import { expect, it, onTestFinished, vi } from 'vitest';
import { readCatalog } from '../../../../packages/cli/src/commands/backup/catalog.ts';
import { labelsInBackup } from '../../../../packages/cli/src/commands/backup/labels.ts';
import { openStore } from '../../../../packages/cli/src/commands/backup/location.ts';
import { eventually } from '../../../harness/wait.ts';
import { Scene } from '../../cli/backups.ts';
import { HttpClient, apiServer } from './http.ts';
import { apiMembers } from './members.ts';

const clientsOf = async (http: HttpClient, path: string) =>
  (await http.call('GET /txns', { query: { path } })).txns.map(({ client }) => client);

it('labels each write with the name, address and identities of its time, and keeps no secret', async () => {
  const scene = await Scene.begin();
  const address = `127.0.0.1:${scene.server!.port}`;
  const zk = await connect(address, { name: '账单/1 %' });
  await zk.create('/a', '');
  await scene.ship();
  const { mzxid } = await zk.set('/a', '');
  await zk.addAuth('digest', 'bob:secret');
  await zk.addAuth('digest', 'only-a-secret');
  await zk.addAuth('digest', '\u001b[2J:secret');
  await zk.set('/a', '');
  const { id } = zk.session!;
  await zk.close();
  await scene.client.set('/a', '');
  await scene.corral(['set', '/a', 'x', '-s', address]);
  await scene.ship();
  await scene.stop();
  await scene.start({ 'console.mode': 'write' });
  const http = new HttpClient(scene.server!.adminUrls[0]);
  await http.call('DELETE /node', { query: { path: '/a' } });
  const named = { name: '账单/1 %', address: expect.stringMatching(/^127\.0\.0\.1:\d+$/), identities: [] };
  expect(await clientsOf(http, '/a')).toMatchObject([
    named,
    named,
    { ...named, identities: ['digest:bob', 'digest:', 'digest:?[2J'] },
    { ...named, name: null },
    { name: expect.stringMatching(/.@./) },
    { name: 'http-api', address: '127.0.0.1' },
  ]);
  const snapDir = join(scene.dataDir, 'version-2');
  expect(readFileSync(join(snapDir, 'clients.0'), 'utf8')).not.toMatch(/secret|=/);
  const catalog = await readCatalog(await openStore(scene.location, {}));
  for (const labels of [labelsInDirectory(snapDir), labelsInBackup(catalog, catalog.chains[0].history)])
    expect(await labels.labelAt(id, Number(mzxid))).toEqual(named);
});

it('appends the labels of many writers in batches, and loses none', async () => {
  const scene = await Scene.begin();
  const flushes = vi.spyOn(SessionLabels.prototype, 'flush');
  onTestFinished(() => flushes.mockRestore());
  const [startedAt, names] = [performance.now(), Array.from({ length: 100 }, (_, at) => `app-${at}`)];
  for (const name of names) {
    await using zk = await connect(`127.0.0.1:${scene.server!.port}`, { name });
    await zk.set('/', '');
  }
  expect(flushes).toHaveBeenCalled();
  expect(flushes.mock.calls.length).toBeLessThan(22 + (performance.now() - startedAt) / 50);
  const stored = () => readFileSync(join(scene.dataDir, 'version-2', 'clients.0'), 'utf8');
  await eventually(() => expect(stored().match(/app-\d+/g)).toEqual(names));
});

it('copies labels to all members, also to one that joins later, and keeps them when their member is down', async () => {
  const start = await apiMembers();
  const members = await Promise.all([start(1), start(2)]);
  for (const [at, { port }] of members.entries()) {
    await using zk = await connect(`127.0.0.1:${port}`, { name: `app-${at}`, timeout: 60_000 });
    await zk.put('/a', '');
  }
  const late = await start(3);
  await using reader = await connect(`127.0.0.1:${members[0].port}`);
  await using writer = await connect(`127.0.0.1:${members[0].port}`, { name: 'app-2' });
  await eventually(() => expect(late.server.facts.labels.labelOf(reader.session!.id)?.name).toBeNull());
  await writer.set('/a', '');
  const { txns } = await members[0].http.call('GET /txns', { query: { path: '/a' } });
  await members[0].stop();
  for (const { server } of [members[1], late])
    await eventually(async () => {
      const labels = txns.map(({ session, zxid }) => server.facts.labels.labelAt(BigInt(session), Number(zxid)));
      expect((await Promise.all(labels)).map((label) => label?.name)).toEqual(['app-0', 'app-1', 'app-2']);
    });
});

it.each([
  ['the text of the labels', (labels, zxid) => labels.textFrom(zxid)],
  ['a missing label', (labels, zxid) => labels.labelAt(1n, zxid).then(() => labels.labelAt(2n, zxid))],
])('has each other member send its batch once, before it reads %s', async (_, read) => {
  const start = await apiMembers();
  const members = await Promise.all([start(1), start(2), start(3)]);
  await eventually(() => expect(members.filter(({ server }) => !server.facts.serving().serving)).toEqual([]));
  const labels = members.map(({ server }) => server.facts.labels as SessionLabels);
  // A short anonymous session makes transactions, and no label.
  await (await connect(`127.0.0.1:${members[0].port}`)).close();
  const zxid = members[0].server.facts.lastZxid();
  await eventually(() => expect(members.map(({ server }) => server.facts.lastZxid())).toEqual([zxid, zxid, zxid]));
  const flushes = labels.map((each) => vi.spyOn(each, 'flush'));
  for (const reader of labels) {
    for (const flush of flushes) flush.mockClear();
    await read(reader, zxid);
    const expected = labels.map((each) => (each === reader ? 0 : 1));
    await eventually(() => expect(flushes.map(({ mock }) => mock.calls.length)).toEqual(expected));
  }
});

it('shows the name in the lists of sessions and of lock holders', async () => {
  const scene = await Scene.begin({ '4lw.commands.whitelist': 'cons' });
  const address = `127.0.0.1:${scene.server!.port}`;
  await using zk = await connect(address, { name: 'billing-1' });
  await lock(zk, '/lock').acquire();
  for (const args of [['sessions'], ['sessions', '--admin', scene.admin], ['lock', '/lock', '--list']])
    expect((await scene.corral([...args, '-s', address])).out).toContain('billing-1');
});

it('tells a named client that the server requires authentication', async () => {
  await using server = await apiServer({ 'enforce.auth.enabled': true, 'enforce.auth.schemes': 'digest' });
  await using zk = await connect(`127.0.0.1:${server.port}`, { name: 'app' });
  await expect(zk.create('/a', '')).rejects.toMatchObject({ code: 'SessionClosedRequireAuth' });
});

it.each(['', 'a\nb', 'x'.repeat(129), '\ud800', 7])('refuses the name %j', async (name) => {
  await using server = await apiServer({});
  await expect(connect(`127.0.0.1:${server.port}`, { name: name as string })).rejects.toThrow('1 to 128 printable');
});
