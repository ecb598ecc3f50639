// The parts that all pages share: login and capabilities, a server that dies, browsers without a stream, language, and the keyboard.

import { createHash } from 'node:crypto';
import { assert, beforeAll, expect } from 'vitest';
import { until } from '../harness/wait.ts';
import { open, shared, start, test } from './fixtures.ts';
import type { Running } from './fixtures.ts';
import type { Tab } from './tab.ts';

const token = 'a-token-for-the-browser-test';
const digest = (login: string) => `digest:${login.split(':')[0]}:${createHash('sha1').update(login).digest('base64')}`;
const writeButtons = (tab: Tab) => tab.page.getByRole('button', { name: /^(Edit|New child|Delete)/ });

async function startWithUsers(): Promise<Running> {
  const users = `write ${digest('ada:secret')}; read ${digest('bob:secret')}`;
  const running = await start({ 'console.mode': 'read', 'console.users': users });
  await running.zk.create('/app', 'plain');
  return running;
}

test('a read-only identity sees no write button, and a writer sees them after the login', async () => {
  const { server: at } = await startWithUsers();
  const tab = await open('tree?path=/app', { at });
  await tab.logIn('bob', 'secret');
  await tab.sees('read-only', 'header');
  for (const [view, text] of [
    ['data', 'plain'],
    ['acl', 'anyone'],
  ]) {
    await tab.visit(`tree?path=/app&view=${view}`);
    await tab.sees(text);
    expect(await writeButtons(tab).count(), `write buttons at ${view}`).toEqual(0);
  }
  await tab.button('Log out').click();
  await tab.logIn('ada', 'secret');
  await tab.button('Edit the ACL').waitFor();
  expect(await writeButtons(tab).count()).toEqual(4);
});

test('a killed server brings a banner; the page recovers, and an edit survives', async () => {
  const { server: at, zk } = await startWithUsers();
  const tab = await open('tree?path=/app', { at });
  tab.expect(/ERR_(CONNECTION|INCOMPLETE|EMPTY)/, /status of (401|503)/);
  await tab.logIn('ada', 'secret');
  const reader = await open('tree?path=/app', { at });
  reader.expect(/ERR_(CONNECTION|INCOMPLETE|EMPTY)/, /status of (401|503)/);
  await tab.button('Edit').click();
  await tab.edit('typed before the crash');
  await at.stop('SIGKILL');
  await reader.sees('The server does not answer');
  await reader.sees('Unreachable', 'header');
  await reader.sees('plain', 'main');
  await reader.screenshot('banner');
  await at.start();
  await reader.page.locator('.banner:empty').waitFor({ state: 'attached' });
  await zk.set('/app', 'after the crash');
  await reader.sees('after the crash', 'main');
  expect(await tab.draft()).toEqual('typed before the crash');
});

test('a token in the address logs in, and leaves the address; a wrong one says so', async () => {
  const { server: at } = await start({ 'console.mode': 'read', 'console.token': token });
  const tab = await open('help', { at });
  tab.expect(/status of 401/);
  await tab.page.goto(`${tab.base}#token=wrong`);
  await tab.sees('Login refused');
  await tab.page.goto('about:blank');
  await tab.page.goto(`${tab.base}#token=${token}`);
  await tab.button('Log out').waitFor();
  expect(tab.page.url()).toEqual(`${tab.base}#/`);
  // The cookie is only half of the login: the other half has to outlast a reload, and to reach the stream.
  const stream = tab.page.waitForRequest(/\/events\?.*csrfToken=/);
  await tab.page.reload();
  await tab.button('Log out').waitFor();
  await stream;
});

beforeAll(async () => (await shared()).zk.create('/live', 'first'));

test('a browser without server-sent events says so, and still shows changes', async ({ zk }) => {
  const prepare = ({ page }: Tab) => page.addInitScript('delete window.EventSource');
  const tab = await open('tree?path=/live', { prepare });
  await tab.sees('This browser has no server-sent events');
  await zk.set('/live', 'second');
  await tab.sees('second', 'main');
});

test('seven tabs do not use up the six connections of a host, and all show a change', async ({ zk }) => {
  const tabs: Tab[] = [];
  while (tabs.length < 7) tabs.push(await open('tree?path=/live'));
  await zk.set('/live', 'third');
  for (const tab of tabs) await tab.sees('third', 'main');
});

test('a hidden tab gives up its stream, and catches up when it is shown', async ({ zk }) => {
  const { page } = await open('tree?path=/live');
  const hasStreams = (count: number) =>
    until(async () => (await page.evaluate(() => navigator.locks.query())).held?.length === count);
  const setHidden = (value: boolean) =>
    page.evaluate((hidden) => {
      Object.defineProperty(document, 'hidden', { value: hidden, configurable: true });
      document.dispatchEvent(new Event('visibilitychange'));
    }, value);
  await hasStreams(1);
  await setHidden(true);
  await hasStreams(0);
  await zk.set('/live', 'fourth');
  await setHidden(false);
  await page.getByText('fourth').waitFor();
});

test('the keyboard alone finds a node, edits it and runs a command', async ({ zk }) => {
  for (const path of ['/keys', '/keys/alpha', '/keys/beta', '/keys/beta/leaf'])
    await zk.create(path, `data of ${path}`);
  const tab = await open('help');
  const { keyboard: keys } = tab.page;
  const tabTo = async (selector: string) => {
    for (let presses = 0; (await tab.page.locator(`${selector}:focus`).count()) === 0; presses++) {
      assert(presses < 30, `Tab does not reach ${selector}`);
      await keys.press('Tab');
    }
  };
  const command = async (text: string) => {
    await keys.press(':');
    await tab.page.locator('dialog input:focus').waitFor();
    await keys.type(text);
    await keys.press('Enter');
  };
  await command('/keys');
  await tab.sees('alpha', '[role=tree]');
  await keys.press('/');
  await keys.type('bet');
  await tab.sees('1 found');
  await tabTo('[role=tree]');
  await keys.press('ArrowDown');
  await tab.sees('data of /keys/beta');
  await keys.press('ArrowRight');
  await tab.sees('leaf', '[role=tree]');
  await keys.press('j');
  await tab.sees('data of /keys/beta/leaf');
  await tabTo('button:text-is("Edit")');
  await keys.press('Enter');
  await tab.page.locator('.cm-content:focus').waitFor();
  await keys.press('Control+a');
  await keys.type('by: key/board');
  await tabTo('button:text-is("Review changes")');
  await keys.press('Enter');
  await tab.sees('by: key/board', 'ins');
  await keys.press('Enter');
  await tab.page.locator('dialog').waitFor({ state: 'detached' });
  expect(await zk.getText('/keys/beta/leaf')).toEqual('by: key/board');
  await command('get /keys/alpha');
  await tab.page.waitForFunction(() => (document.activeElement as HTMLInputElement).value === 'get /keys/alpha');
  await keys.press('Enter');
  await tab.sees('data of /keys/alpha', '[role=log]');
  await keys.press('Escape');
  await keys.press('?');
  await tab.sees('Open this help');
  await keys.press('/');
  await tab.page.locator('input[name=glob]:focus').waitFor();
});

test('the box at the top completes paths, and finds nodes by name', async ({ zk }) => {
  await zk.create('/kafka/brokers/orders', 'twelve partitions', { parents: 'persistent' });
  const tab = await open('help');
  const box = tab.page.getByRole('combobox');
  await tab.page.locator('.jump').click();
  await box.fill('/kafka/bro');
  await tab.sees('/kafka/brokers', 'dialog');
  await box.press('Tab');
  await tab.sees('/kafka/brokers/orders', 'dialog');
  await tab.accessible();
  await box.fill('rder');
  await tab.sees('Search paths for: rder');
  await tab.page.getByRole('option', { name: '/kafka/brokers/orders' }).click();
  await tab.sees('twelve partitions');
});

test('language and theme change at once, and stay after a reload', async () => {
  const tab = await open('help?view=errors&filter=-101');
  await tab.sees('There is no node at this path');
  await tab.button('中文').click();
  await tab.sees('这个路径上没有节点');
  await tab.button('主题：跟随系统').click();
  await tab.button('主题：浅色').click();
  await tab.page.reload();
  await tab.sees('帮助', 'h1');
  const looks = await tab.page.evaluate(() => [
    document.documentElement.lang,
    getComputedStyle(document.body).backgroundColor,
  ]);
  expect(looks).toEqual(['zh-CN', 'rgb(17, 21, 23)']);
});

test('the help lists the routes of this server, and a broken address gets a clear page', async () => {
  const tab = await open('help?view=api&filter=/node');
  await tab.page.getByText('Replace the data of a node').click();
  await tab.sees('If-Match');
  await tab.accessible();
  await tab.screenshot('help-api');
  await tab.visit('constructor?%E0%A4%A');
  await tab.sees('No such page');
  await tab.visit('tree?path=no/slash');
  await tab.sees('This is not a path');
});
