// Export, import, copy, move and delete on the page Tree, and the formats of values.

import { readFileSync } from 'node:fs';
import { gunzipSync, gzipSync } from 'node:zlib';
import { expect } from 'vitest';
import { corral } from '../harness/places.ts';
import { run } from '../harness/process.ts';
import { open, test } from './fixtures.ts';
import type { Tab } from './tab.ts';

const dialog = (tab: Tab) => tab.page.getByRole('dialog');
const press = (tab: Tab, name: string) => dialog(tab).getByRole('button', { name, exact: true }).click();
const finish = (tab: Tab, name: string) => press(tab, name).then(() => dialog(tab).waitFor({ state: 'detached' }));
const upload = (tab: Tab, buffer: Buffer) =>
  tab.page.locator('input[type=file]').setInputFiles({ name: 'app.yaml', mimeType: 'text/plain', buffer });

test('an export equals that of the CLI, and imports again as Windows saves it', async ({ server, zk }) => {
  await zk.create('/app/config', 'size: 1\nname: 界\n', { parents: 'persistent' });
  await zk.create('/app/jobs/job-', Uint8Array.of(0xff), { mode: 'persistentSequential', parents: 'persistent' });
  await zk.create('/app/owner', '', { mode: 'ephemeral' });
  const tab = await open('tree?path=/app');
  await tab.button('Export').click();
  await tab.sees('Nodes in the file: 4');
  await tab.sees('Left out: 1');
  await tab.sees('/app/jobs/job-0000000000', 'dialog ol');
  await dialog(tab).getByLabel('Format').selectOption('yaml');
  await tab.screenshot('transfer-export');
  const [download] = await Promise.all([tab.page.waitForEvent('download'), finish(tab, 'Download')]);
  const text = readFileSync(await download.path(), 'utf8');
  expect(await run(process.execPath, [corral, '-s', server.connectString, 'export', '/app', '--as', 'yaml'])).toContain(
    text.trim(),
  );

  await zk.set('/app/config', 'size: 2\nname: 界\n');
  await zk.delete('/app/jobs/job-0000000000');
  await tab.visit('tree?path=/');
  await tab.button('Import').click();
  await upload(tab, Buffer.from(text.slice(0, -40)));
  await tab.sees('the export is truncated');
  await upload(tab, Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`, 'utf16le'));
  await tab.sees('Nodes in the file: 4');
  await tab.screenshot('transfer-import');
  tab.expect(/status of 409/);
  await press(tab, 'Show the plan');
  await tab.sees('/app/config with other data');
  await press(tab, 'Back');
  await dialog(tab).getByLabel('If a node exists').selectOption('overwrite');
  await press(tab, 'Show the plan');
  await tab.sees('size: 2', 'del');
  await tab.accessible();
  await tab.screenshot('transfer-plan');
  await finish(tab, 'Import');
  expect(String((await zk.get('/app/config')).data)).toBe('size: 1\nname: 界\n');
  expect([...(await zk.get('/app/jobs/job-0000000000')).data]).toEqual([0xff]);
});

test('a selection is copied, moved and deleted, each after its plan', async ({ zk }) => {
  for (const name of ['a', 'b', 'c']) await zk.create(`/from/${name}/leaf`, name, { parents: 'persistent' });
  const names = async (path: string) => (await zk.children(path)).children.toSorted();
  const tab = await open('tree?path=/from&view=children', { colorScheme: 'dark' });
  const act = async (verb: string) => {
    for (const name of ['a', 'b']) await tab.page.getByLabel(`Select ${name}`, { exact: true }).check();
    await tab.screenshot('transfer-selection');
    await tab.page.getByRole('group', { name: 'Selected children' }).getByRole('button', { name: verb }).click();
  };
  for (const verb of ['Copy', 'Move']) {
    await act(verb);
    await dialog(tab).getByLabel('New parent').fill(`/${verb}`);
    await press(tab, 'Show the plan');
    await tab.sees('create: 5');
    await finish(tab, verb);
  }
  expect(await Promise.all(['/from', '/Copy', '/Move'].map(names))).toEqual([['a', 'b', 'c'], [], ['a', 'b']]);
  await act('Delete');
  await tab.sees('delete: 4');
  await zk.create('/Move/a/late', '', { mode: 'ephemeral' });
  await dialog(tab).getByLabel('Type 2').fill('2');
  tab.expect(/status of 409/);
  await press(tab, 'Delete');
  await tab.sees('Ephemeral nodes among them: 1');
  await tab.screenshot('transfer-delete');
  expect(await dialog(tab).getByRole('button', { name: 'Delete' }).isDisabled()).toBe(true);
  await dialog(tab).getByLabel('Type 2').fill('2');
  await finish(tab, 'Delete');
  expect(await names('/Move')).toEqual([]);
});

test('a protected value replaces an open one only after a choice', async ({ zk }) => {
  const acl = [{ scheme: 'ip', id: '127.0.0.1', perms: 31 }];
  await zk.create('/prod/pw', 'the-secret', { acl, parents: 'persistent', parentsAcl: 'open' });
  await zk.create('/stage/pw', 'placeholder', { parents: 'persistent' });
  const tab = await open('tree?path=/prod');
  await tab.button('Copy').click();
  await dialog(tab).getByLabel('New path').fill('/stage');
  await dialog(tab).getByLabel('If a node exists').selectOption('overwrite');
  tab.expect(/status of 409/);
  await press(tab, 'Show the plan');
  await tab.sees('another ACL at /stage/pw');
  expect(await dialog(tab).getByRole('button', { name: 'Copy', exact: true }).isDisabled()).toBe(true);
  await tab.accessible();
  await tab.screenshot('transfer-readers');
  await dialog(tab).getByLabel('Protected values').selectOption('replaceAcls');
  await tab.sees('ip:127.0.0.1', 'dialog ol');
  await finish(tab, 'Copy');
  expect([await zk.getText('/stage/pw'), (await zk.getAcl('/stage/pw')).acl]).toEqual(['the-secret', acl]);
});

test('a subtree that keeps changing can be deleted without a plan', async ({ zk }) => {
  await zk.create('/busy/counter', '', { parents: 'persistent' });
  const tab = await open('tree?path=/busy');
  tab.expect(/status of 40[49]/);
  await tab.button('Delete').click();
  await tab.sees('delete: 2');
  await zk.set('/busy/counter', '1');
  await dialog(tab).getByLabel('Type the name').fill('busy');
  await press(tab, 'Delete');
  await press(tab, 'Delete without a plan…');
  await tab.sees('This deletes 2 nodes');
  await dialog(tab).getByLabel('Type the name').fill('busy');
  await finish(tab, 'Delete');
  expect(await zk.exists('/busy')).toBeNull();
});

test('values are highlighted, and gzip is edited unpacked', async ({ zk }) => {
  const values = {
    xml: '<!-- limits -->\n<pool size="10"><script>alert(1)</script></pool>',
    properties: '# limits\r\npool=10\r\nurl=jdbc:db\r\n',
    yaml: gzipSync('# limits\npool:\n  size: 10\n  name: "main"\n'),
  };
  const tab = await open('tree');
  for (const [name, value] of Object.entries(values)) {
    await zk.create(`/values/${name}`, value, { parents: 'persistent' });
    await tab.visit(`tree?path=/values/${name}`);
    await tab.sees('pool', 'pre [style*="--syntax-key"]');
    await tab.screenshot(`value-${name}`);
  }
  await tab.button('Edit').click();
  await tab.page.locator('.cm-line span', { hasText: 'pool' }).waitFor();
  await tab.screenshot('value-editor');
  await tab.edit('pool: 11\n');
  await tab.save();
  await dialog(tab).waitFor({ state: 'detached' });
  expect(String(gunzipSync((await zk.get('/values/yaml')).data))).toBe('pool: 11\n');
});
