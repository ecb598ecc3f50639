// X509AuthenticationProvider.superUser.<any>, on each path that knows the single setting.

import { expect, test } from 'vitest';
import { LiveSettings, loadSettings } from '@corral/config';
import * as f from './fixtures.ts';
import { disguisePeers, opened, statusOf, superuser, withHeader } from './remote-admin.ts';

disguisePeers();

const key = 'X509AuthenticationProvider.superUser';
const further = { [`${key}.ann`]: String.raw`CN=Lee\, Ann`, [`${key}.backup.job`]: 'CN=backup' };

test('each whole subject is a superuser on both ports, and no part of one is', async () => {
  await using server = await f.started({ ...opened, ...further, [`${key}.two`]: 'CN=alice,O=Acme' });
  const rightsOf = async (holder: f.Holder) => [
    (await (await server.client(holder)).set('/zookeeper/config', '')).err,
    await statusOf(server, withHeader(holder, 'x509'), 'GET /commands/txn_log'),
    await statusOf(server, holder, 'GET /api/v1/sessions'),
  ];
  const all = await rightsOf(superuser);
  expect(all).toEqual([0, 200, 200]);
  for (const name of ['Lee, Ann', 'backup']) expect(await rightsOf(await f.holder(name)), name).toEqual(all);
  for (const name of ['Lee', 'alice']) expect(await rightsOf(await f.holder(name)), name).toEqual([-102, 403, 403]);
});

test('the further keys suffice, and one without a subject is reported by its name', () => {
  const others = Object.fromEntries(Object.entries(opened).filter(([name]) => name !== key));
  const loaded = loadSettings({ ...others, ...further, [`${key}.bob`]: 'bob', dataDir: f.newDir() });
  expect(loaded.notices.join()).not.toContain('no certificate is the superuser');
  expect(loaded.ignored).toContainEqual({ key: `${key}.bob`, reason: expect.stringContaining('subject') as string });
});

test('the settings show the subjects in one order, so that members can be compared', () => {
  const shown = (entries: [string, string][]) =>
    new LiveSettings(loadSettings({ ...Object.fromEntries(entries), clientPort: 0, dataDir: f.newDir() }))
      .list()
      .find((row) => row.key === `${key}.*`)!.value;
  for (const entries of [Object.entries(further), Object.entries(further).reverse()])
    expect(shown(entries)).toBe(String.raw`CN=Lee\, Ann; CN=backup`);
});
