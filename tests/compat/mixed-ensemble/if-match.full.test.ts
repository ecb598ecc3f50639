// The czxid of If-Match follows the request's record. A Corral leader checks it, and an Apache leader must ignore it.

import { connect } from '@corral/client';
import { expect, test } from 'vitest';
import { startEnsemble } from '../../harness/fixtures.ts';

test.each([
  ['apache', 0],
  ['corral', 50],
])('If-Match works through a follower of %s', async (kind, races) => {
  const ensemble = await startEnsemble(['corral', kind], { settings: { 'console.mode': 'write' } });
  const [follower, leader] = ensemble.members;
  expect(await ensemble.whole()).toBe(leader);
  await using zk = await connect(leader.connectString);
  const send = (method: string, route: string, path: string, tag: string, body?: object) =>
    fetch(`http://127.0.0.1:${follower.adminPort}/api/v1/${route}?path=${path}`, {
      method,
      headers: { 'if-match': `"${tag}"`, ...(body && { 'content-type': 'application/json' }) },
      ...(body && { body: JSON.stringify(body) }),
    }).then(({ status }) => status);
  const create = async (path: string): Promise<string> => {
    await zk.create(path, '');
    return `0x${(await zk.exists(path))!.czxid.toString(16)}`;
  };
  const czxid = await create('/a');
  expect([
    await send('PUT', 'node', '/a', '0-0x1', { data: '' }),
    await send('PUT', 'node', '/a', `0-${czxid}`, { data: '' }),
    await send('PUT', 'acl', '/a', `0-${czxid}`, { acl: [{ scheme: 'world', id: 'anyone', perms: 'r' }] }),
    await send('DELETE', 'node', '/a', `1-${czxid}`),
  ]).toEqual([412, 200, 200, 200]);
  for (let race = 0; race < races; race++) {
    const path = `/n${race}`;
    const stale = send('PUT', 'node', path, `0-${await create(path)}`, { data: 'stale' });
    // Moves the replacement across the steps of the request.
    for (let delay = race % 10; delay > 0; delay--) await zk.exists(path);
    await Promise.all([stale, zk.multi().delete(path).create(path, '').commit()]);
    await zk.sync(path);
    expect(await zk.exists(path)).toMatchObject({ version: 0 });
  }
});
