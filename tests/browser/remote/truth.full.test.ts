// `corral console` on Apache ZooKeeper shows current data, finds what it shows, and saves no guessed encoding.

import { connect, perms } from '@corral/client';
import { services } from '@corral/recipes';
import { expect, test } from 'vitest';
import { startServer, step } from '../../harness/fixtures.ts';
import { startConsole } from './console.ts';

test('an operator on call can trust the pages', async () => {
  const server = await startServer({ kind: 'apache', settings: { 'admin.enableServer': false } });
  await using zk = await connect(server.connectString, { sessionTimeout: 40_000 });
  const create = (path: string, data: string | Uint8Array) => zk.create(path, data, { parents: 'persistent' });
  const join = (path: string, name: string) =>
    zk.create(path, name, { mode: 'ephemeralSequential', parents: 'persistent' });
  const prefixes = ['/r/lock/x__lock__', '/r/leader/latch-', '/r/rw/x__WRIT__', '/r/permits/leases/lease-'];
  for (const prefix of prefixes) await join(prefix, 'first');
  const tab = await (await startConsole(['-s', server.connectString, '--write'])).open('recipes');
  const { page } = tab;
  tab.expect(/status of (403|404)|ERR_/);

  await step('holders change without a scan', async () => {
    await tab.hasRows(4);
    await page.route('**/search?*', () => undefined);
    for (const prefix of prefixes)
      await join(prefix, `second${prefix.length}`).then(() => zk.delete(`${prefix}0000000000`));
    await expect
      .poll(() => page.getByRole('row', { name: /(holds|leads).*second.*127.0.0.1:/ }).count(), { timeout: 60_000 })
      .toBe(4);
    await tab.sees('Write mode', 'header');
    expect(await page.locator('a[href*="sessions"]').count()).toBe(0);
    await tab.accessible();
    await tab.screenshot('truth-locks');
    await page.getByRole('searchbox').fill('SECOND17');
    await tab.hasRows(1);
    await page.unrouteAll();
  });

  await step('the filter finds an instance beyond the first cards and rows', async () => {
    for (let at = 10; at < 22; at++) {
      await services(zk, '/services').register({ name: `shop${at}`, address: `10.0.0.${at}`, port: 80 });
      await create(
        `/dubbo/a.B/providers/${encodeURIComponent(`dubbo://192.0.2.${at}:20880/a.B?application=app${at}`)}`,
        '',
      );
    }
    for (const text of ['10.0.0.21:80', '192.0.2.21:20880', 'application=app20']) {
      await tab.visit(`services?filter=${encodeURIComponent(text)}`);
      await tab.sees(text, 'tbody');
      await tab.hasRows(1);
    }
    await tab.screenshot('truth-services');
    await tab.visit(`search?glob=${encodeURIComponent('dubbo://192.0.2.21:20880/a.B?…')}`);
    await tab.hasRows(1);
    await tab.sees('Read at');
  });

  for (const [name, hex, typed, added] of [
    ['GBK', 'd6d0cec40d0a', '好', 'bac3'],
    ['Latin-1', '4772f6df65', 'ü', 'fc'],
    ['mixed', '610d0a620a630d', 'd', '64'],
  ])
    await step(`an edit keeps the bytes of ${name}`, async () => {
      await create(`/${name}`, Buffer.from(hex, 'hex'));
      await tab.visit(`tree?path=/${name}`);
      await tab.button('Edit').click();
      if (name !== 'mixed') await tab.button(`Edit as ${name}`).click();
      await page.locator('.cm-content').press('ControlOrMeta+End');
      await page.keyboard.insertText(typed);
      await tab.save();
      await page.getByRole('dialog').waitFor({ state: 'detached' });
      expect(Buffer.from((await zk.get(`/${name}`)).data).toString('hex')).toBe(hex + added);
    });

  await zk.create('/r/vault', '', { acl: [{ scheme: 'world', id: 'anyone', perms: perms.create }] });
  await tab.visit('tree?path=/r');
  await tab.button('Export').click();
  await page.getByLabel('Leave out the subtrees').check();
  await tab.sees(/lacks.*vault/, 'dialog');
  await tab.screenshot('truth-export');
  await tab.button('Cancel').click();

  await tab.button('中文').click();
  await page.emulateMedia({ colorScheme: 'dark' });
  await tab.visit('recipes');
  await tab.screenshot('truth-locks-chinese');
  await tab.visit('tree?path=/GBK');
  await tab.sees('d6 d0 ce c4', 'pre');
  await page.getByRole('link', { name: 'GBK', exact: true }).last().click();
  await tab.sees('中文', 'pre');
  await tab.screenshot('truth-gbk');
  for (const name of ['编辑', '按 GBK 编辑']) await tab.button(name).click();
  await tab.edit('😀');
  for (let clicks = 0; clicks < 2; clicks++) await page.locator('dialog .primary').click();
  await tab.sees('GBK 中没有字符 😀');
  expect((await zk.get('/GBK')).stat.version).toBe(1);
});
