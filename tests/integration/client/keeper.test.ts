// The client gives the same results with and without ClickHouse Keeper's extensions on the server.

import { once } from 'node:events';
import { connect } from 'node:net';
import { perms } from '@corral/client';
import { startServer } from '@corral/testing';
import { describe, expect, onTestFinished, test } from 'vitest';
import { int, long } from '../../harness/wire/jute.ts';
import { connectRequest, frame, op } from '../../harness/wire/wire.ts';

describe.each([true, false])('keeper.extensions=%s', (isOn) => {
  async function setUp(options = {}) {
    const server = await startServer({ config: { 'keeper.extensions': isOn, 'jute.maxbuffer': 4000 } });
    const root = await server.connect(options);
    onTestFinished(() => root.close().then(() => server.close()));
    for (const path of ['/app', '/app/t', '/app/t/a', '/app/t/a/x', '/app/t/b']) await root.create(path, path);
    return { server, zk: root.scope('/app') };
  }
  const only = (allowed: number) => [{ scheme: 'world', id: 'anyone', perms: allowed }];

  test('deleteTree counts the nodes, and takes one transaction where it can', async () => {
    const { zk } = await setUp();
    const before = zk.lastZxid;
    expect([await zk.deleteTree('/t'), zk.lastZxid - before]).toEqual([4, isOn ? 1n : 4n]);
    expect(await zk.deleteTree('/t')).toBe(0);
  });

  test("multiRead works after a first read that selects Keeper's form", async () => {
    const { zk } = await setUp();
    await zk.childrenWithData('/t');
    const results = await zk.multiRead().get('/no').children('/t/b').commit();
    expect(results).toMatchObject([{ error: { code: 'NoNode' } }, { value: [] }]);
  });

  test('two concurrent calls of deleteTree count each node once', async () => {
    const { zk } = await setUp();
    const [first, second] = await Promise.all([zk.deleteTree('/t'), zk.deleteTree('/t')]);
    expect(first + second).toBe(4);
  });

  test.each(['beforeApply', 'afterApply'] as const)('deleteTree survives a disconnect %s', async (when) => {
    const { server, zk } = await setUp();
    server.faults.inject({ op: 'write', when, do: 'disconnect' });
    expect([await zk.deleteTree('/t'), await zk.exists('/t')]).toEqual([4, null]);
  });

  test('deleteTree deletes a read-only leaf, and more than fits a transaction', async () => {
    const { zk } = await setUp();
    await zk.setAcl('/t/a/x', 'readOnly');
    for (const letter of 'xyz') await zk.create(`/t/${letter.repeat(2000)}`, '');
    expect([await zk.deleteTree('/t/a'), await zk.deleteTree('/t')]).toEqual([2, 5]);
  });

  test('childrenWithData returns what get returns', async () => {
    const { server, zk } = await setUp();
    const { hits } = server.faults.inject({ op: 'get', path: '/app/*', times: 2, do: () => undefined });
    const listed = await zk.childrenWithData('/t');
    expect(hits).toHaveLength(isOn ? 0 : 2);
    expect(Object.fromEntries(listed)).toEqual({ a: await zk.get('/t/a'), b: await zk.get('/t/b') });
  });

  test('childrenWithData reads more than fits a reply', async () => {
    const { zk } = await setUp({ maxReplyBytes: 4000 });
    for (const path of ['/t/a', '/t/b']) await zk.set(path, 'x'.repeat(3000));
    expect((await zk.childrenWithData('/t')).size).toBe(2);
  });

  test('a linearizable childrenWithData syncs once', async () => {
    const { server, zk } = await setUp();
    const { hits } = server.faults.inject({ op: 'sync', times: 9, do: () => undefined });
    expect([(await zk.childrenWithData('/t', { consistency: 'linearizable' })).size, hits.length]).toEqual([2, 1]);
  });

  test('errors name the same node', async () => {
    const { zk } = await setUp();
    await expect(zk.childrenWithData('/no')).rejects.toMatchObject({ code: 'NoNode', path: '/no' });
    await zk.setAcl('/t/a', only(perms.read));
    await expect(zk.deleteTree('/t')).rejects.toMatchObject({ code: 'NoAuth', path: '/t/a/x' });
    await zk.setAcl('/t/b', only(perms.write));
    await expect(zk.childrenWithData('/t')).rejects.toMatchObject({ code: 'NoAuth', path: '/t/b' });
  });
});

test('a stored copy of the feature flags is ignored', async () => {
  await using server = await startServer();
  await using zk = await server.connect();
  await zk.create('/keeper/feature_flags', Uint8Array.of(0xff, 0xff), { parents: 'persistent' });
  const { hits } = server.faults.inject({ op: 'listWithData', do: () => undefined });
  expect([(await zk.childrenWithData('/keeper')).size, hits]).toEqual([1, []]);
});

test("the test kit passes on ClickHouse's handshake for 64-bit xids", async () => {
  await using server = await startServer({ config: { 'keeper.extensions': true } });
  const [host, port] = (await server.listen()).split(':');
  const socket = connect({ host, port: Number(port) });
  socket.write(Buffer.concat([int(45), int(11), Buffer.of(0), connectRequest().subarray(8)]));
  expect(((await once(socket, 'data'))[0] as Buffer).readInt32BE(4)).toBe(11);
  socket.write(frame(long(1n << 40n), int(op.close)));
  expect(((await once(socket, 'data'))[0] as Buffer).readBigInt64BE(4)).toBe(1n << 40n);
  socket.destroy();
});
