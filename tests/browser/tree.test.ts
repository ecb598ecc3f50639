// The page Tree: live changes, the views of data, writing, conflicts, and what hostile clients store.

import { gzipSync } from 'node:zlib';
import { assert, expect } from 'vitest';
import { corral } from '../harness/places.ts';
import { run } from '../harness/process.ts';
import { eventually } from '../harness/wait.ts';
import { open, test } from './fixtures.ts';
import type { Tab } from './tab.ts';
import { isFull } from '../harness/tier.ts';

const field = (tab: Tab, name: string) => tab.page.getByRole('dialog').getByRole('textbox', { name, exact: true });
const press = (tab: Tab, name: string) => tab.page.getByRole('dialog').getByRole('button', { name }).click();
const closed = (tab: Tab) => tab.page.getByRole('dialog').waitFor({ state: 'detached' });

test('a write by the CLI appears without any help of a clock', async ({ server, zk }) => {
  const cli = (...words: string[]) => run(process.execPath, [corral, '--server', server.connectString, ...words]);
  await zk.create('/live', 'old');
  // No timer that is longer than a second ever fires, so only the event stream can bring the change.
  const prepare = ({ page }: Tab) =>
    page.addInitScript(`for (const name of ['setTimeout', 'setInterval']) {
        const real = window[name];
        window[name] = (work, ms) => (ms > 1000 ? 0 : real(work, ms));
      }`);
  const tab = await open('tree?path=/live', { prepare });
  await cli('set', '/live', 'from the CLI');
  await tab.sees('from the CLI', 'pre');
  await zk.create('/live/child');
  await tab.sees('child', '[role=tree]');
  await zk.delete('/live/child');
  await tab.page.getByRole('treeitem', { name: 'child' }).waitFor({ state: 'detached' });
});

test.runIf(isFull)('data is shown in the format that fits, beside watchers and quota', async ({ zk }) => {
  const shown = {
    json: ['{"id":12345678901234567890,"tags":["a",null],"more":{}}', '12345678901234567890'],
    properties: ['# pool\nsize=10\nurl = jdbc:db', 'jdbc:db'],
    hex: [Uint8Array.of(0xff, 0, 0x41), 'ff 00 41'],
    gzip: [gzipSync('packed words'), 'packed words'],
    bomb: [gzipSync(Buffer.alloc(64 << 20, 'x')), 'It unpacks to more than 1.0 MB'],
    long: ['y'.repeat(500_000), 'Showing the first 16.4 kB of 500 kB'],
  } as const;
  const tab = await open('tree');
  for (const [name, [content, text]] of Object.entries(shown)) {
    await zk.create(`/formats/${name}`, content, { parents: 'persistent' });
    await tab.visit(`tree?path=/formats/${name}`);
    await tab.sees(text, '.panel');
  }
  await tab.visit('tree?path=/formats/json');
  await tab.screenshot('tree-json');
  await zk.get('/formats/json', { watch: () => {} });
  await tab.visit('tree?path=/formats/json&view=watchers');
  await tab.page.getByRole('cell', { name: 'Data', exact: true }).waitFor();
  await zk.create('/zookeeper/quota/formats/zookeeper_limits', 'count=4321,bytes=-1', { parents: 'persistent' });
  await zk.create('/zookeeper/quota/formats/zookeeper_stats', 'count=0,bytes=0');
  await tab.visit('tree?path=/formats/json&view=quota');
  await tab.sees('4,321');
});

test('the editor formats JSON, locates an error, and shows a diff before it saves', async ({ zk }) => {
  await zk.create('/config', '{"id":12345678901234567890,"replicas":3}');
  const tab = await open('tree?path=/config');
  expect(await tab.page.locator('.switch a').allInnerTexts()).toEqual(['JSON', 'Text', 'Hex']);
  await tab.button('Edit').click();
  const draft = await tab.draft();
  await tab.edit(draft.replace(': 3', ': 5,,'));
  await tab.sees('Invalid JSON at line 3, column 17.');
  await tab.page.locator('.cm-lintRange-error').waitFor();
  await tab.accessible();
  await tab.button('Review changes').click();
  await tab.button('Save invalid JSON').waitFor();
  await tab.button('Back').click();
  await tab.edit('{"id":12345678901234567890,   "replicas":5}');
  await tab.button('Format').click();
  await eventually(async () => expect(await tab.draft()).toBe(draft.replace(': 3', ': 5')));
  await tab.button('Review changes').click();
  await tab.sees('"replicas": 3', 'del');
  expect(await tab.page.locator('ins').allInnerTexts()).toEqual(['  "replicas": 5']);
  await tab.button('Save').click();
  await closed(tab);
  expect(await zk.getText('/config')).toBe('{"id":12345678901234567890,"replicas":5}');
});

test.runIf(isFull)(
  'two tabs that edit one node meet in the conflict dialog, and a merge keeps both changes',
  async ({ zk }) => {
    await zk.create('/both', 'host=a\r\nport=1\r\nuser=u\r\nmode=fast');
    const [first, second] = [await open('tree?path=/both'), await open('tree?path=/both')];
    for (const tab of [first, second]) await tab.button('Edit').click();
    await first.edit('host=b\nport=1\nuser=u\nmode=safe');
    await second.edit('host=a\nport=1\nuser=u\nmode=slow');
    await first.save();
    await closed(first);
    await second.save();
    await second.sees('Someone else changed this node');
    expect(await second.page.locator('.diff ins').allInnerTexts()).toEqual(['host=b', 'mode=safe', 'mode=slow']);
    expect((await zk.exists('/both'))!.version).toEqual(1);
    await second.accessible();
    await second.screenshot('tree-conflict');
    await press(second, 'Merge and review');
    await second.sees('Resolve the parts');
    const draft = await second.draft();
    await second.edit(draft.replace(/<{7}[^]*/, 'mode=slow'));
    await second.save();
    await closed(second);
    expect(await zk.getText('/both')).toEqual('host=b\r\nport=1\r\nuser=u\r\nmode=slow');
  },
);

test('a write between the last look and the save is a conflict too', async ({ zk }) => {
  await zk.create('/race', 'base');
  const tab = await open('tree?path=/race');
  tab.expect(/status of 412/);
  await tab.page.route('**/api/v1/node?*', async (route) => {
    if (route.request().method() === 'PUT' && (await zk.getText('/race')) === 'base') await zk.set('/race', 'faster');
    await route.continue();
  });
  await tab.button('Edit').click();
  await tab.edit('slower');
  await tab.save();
  await tab.sees('faster', '.diff');
  await press(tab, 'Overwrite with mine');
  await closed(tab);
  expect(await zk.getText('/race')).toEqual('slower');
});

test('a node is created and gets an ACL; a subtree goes only after its name is typed', async ({ zk }) => {
  const tab = await open('tree');
  await tab.button('New child').click();
  await field(tab, 'Name').fill('made');
  await field(tab, 'Data').fill('by hand');
  await press(tab, 'Create');
  await tab.sees('by hand', 'pre');
  await tab.visit('tree?path=/made&view=acl');
  await tab.button('Edit the ACL').click();
  await tab.page.locator('textarea').fill('nonsense');
  await press(tab, 'Save');
  await tab.sees('is not of the form');
  await tab.page.locator('textarea').fill('world:anyone:cdr');
  await press(tab, 'Save');
  await closed(tab);
  expect((await zk.getAcl('/made')).acl).toEqual([{ scheme: 'world', id: 'anyone', perms: 13 }]);

  await Promise.all(Array.from({ length: 300 }, (_, n) => zk.create(`/made/n${n}`)));
  await zk.create('/made/n7/deep');
  await tab.page.reload();
  await tab.button('Delete').click();
  await tab.sees('delete: 302');
  assert(await tab.page.locator('button.danger').isDisabled(), 'Delete is enabled before the name is typed');
  await field(tab, 'Type the name of the node to confirm').fill('made');
  await tab.accessible();
  tab.expect(/status of 404/);
  await press(tab, 'Delete');
  await closed(tab);
  expect(await zk.exists('/made')).toEqual(null);
});

test('hostile names and data are text on every page that shows them', async ({ zk }) => {
  const name = '<img src=x onerror=alert(1)>\u202egnp.exe#?&%2C,';
  const path = `/hostile/${name}`;
  await zk.create(path, '<script>alert(2)</script>\u001b[31m\u200b', { parents: 'persistent' });
  await zk.create(`${path}/lock-0000000001`, '<b>\u202e', { mode: 'ephemeral' });
  const tab = await open('tree?path=/hostile');
  await tab.page.getByRole('treeitem', { name: 'gnp.exe' }).click();
  await tab.sees('<script>alert(2)</script>\\u001b[31m\\u200b');
  await tab.screenshot('tree-hostile');
  await tab.button('Edit').click();
  await tab.page.locator('.cm-specialChar').nth(1).waitFor();
  await press(tab, 'Cancel');
  await zk.set(path, '<script>changed\u0007</script>');
  await tab.sees('changed\\u0007');
  const line = `console?line=ls+-R+/hostile`;
  for (const view of [
    'tree?path=/hostile&view=children',
    'search?text=script',
    'space?path=/hostile',
    'recipes',
    line,
  ]) {
    await tab.visit(view);
    if (view === line) await tab.page.getByRole('textbox', { name: 'Command' }).press('Enter');
    await tab.sees('<img src=x onerror=alert(1)>\\u202egnp.exe', 'main');
    expect(await tab.page.locator('main :is(img, script)').count(), `elements on ${view}`).toEqual(0);
    assert(!(await tab.page.locator('main').innerHTML()).includes('\u202e'), `an override is at work on ${view}`);
  }
});
