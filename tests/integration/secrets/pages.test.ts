// Seeks the secrets in a browser: on each page of the console, and in the responses that the page has received.

import type { Browser, Request } from 'playwright-core';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { Tab } from '../../browser/tab.ts';
import { launch } from '../../harness/chromium.ts';
import { tempDir } from '../../harness/scoped.ts';
import { isFull } from '../../harness/tier.ts';
import { eventually } from '../../harness/wait.ts';
import { views } from './port-rows.ts';
import { perform, stopConsoles } from './probes.ts';
import { attemptsIn } from './rows.ts';
import type { Attempt } from './rows.ts';
import { Scene, logins } from './scene.ts';
import { secretsIn } from './secrets.ts';
import type { Secret } from './secrets.ts';

let scene: Scene;
let browser: Browser;

beforeAll(async () => {
  [scene, browser] = await Promise.all([Scene.start('ACLs'), launch()]);
});

afterAll(async () => {
  await browser.close();
  await stopConsoles();
  await scene.close();
});

async function openTab(url: string, extraHTTPHeaders: Record<string, string> = {}): Promise<Tab> {
  const context = await browser.newContext({ locale: 'en-US', extraHTTPHeaders });
  onTestFinished(() => context.close());
  context.setDefaultTimeout(180_000);
  const tab = new Tab(await context.newPage(), url.split('#')[0]);
  await tab.page.goto(url);
  await tab.page.locator('nav.menu a').first().waitFor();
  await tab.settled();
  return tab;
}

/** Shows a view with all its tabs, and returns the secrets in them and in the responses. */
async function secretsAt(tab: Tab, id: string, attempt: Attempt): Promise<Secret[]> {
  const { page } = tab;
  const seen: Promise<string>[] = [];
  const note = (request: Request): void => {
    const body = request.response().then((response) => response!.text());
    // Chromium drops a body when the page leaves it.
    seen.push(body.catch(() => ''));
  };
  await scene.stir();
  page.on('requestfinished', note);
  await tab.visit(id + scene.filled(attempt, '').text);
  const shown = [await page.content()];
  const others = page.locator('main nav.tabs a:not([aria-current])');
  for (const href of await others.evaluateAll((all) => all.map((a) => a.getAttribute('href')!))) {
    await tab.visit(href.slice('#/'.length));
    shown.push(await page.content());
  }
  page.off('requestfinished', note);
  return secretsIn([...shown, ...(await Promise.all(seen))].join('\n'));
}

const attemptsOf = (ids: readonly string[]): [string, Attempt][] =>
  ids.flatMap((id) => attemptsIn(views[id]).map((attempt): [string, Attempt] => [id, attempt]));

const menuOf = (tab: Tab): Promise<string[]> =>
  tab.page.locator('nav.menu a').evaluateAll((all) => all.map((a) => a.getAttribute('href')!.slice('#/'.length)));

async function expectNoSecrets(tab: Tab, ids: readonly string[]): Promise<void> {
  for (const [id, attempt] of attemptsOf(ids)) {
    const leaked = (await secretsAt(tab, id, attempt)).filter((secret) => scene.hides(secret));
    expect.soft(leaked, id + attempt.text).toEqual([]);
  }
}

const ownConsole = (): string => `http://127.0.0.1:${scene.server.adminPort}/ui/`;

test('every page has a row, and shows the superuser what that says', async () => {
  const tab = await openTab(ownConsole(), { authorization: `digest ${logins.superuser}` });
  const ids = await menuOf(tab);
  expect(Object.keys(views).sort()).toEqual(ids.toSorted());
  for (const [id, attempt] of attemptsOf(ids)) {
    const wanted: unknown = expect.arrayContaining([...(attempt.shows ?? [])]);
    if (attempt.shows?.length)
      await eventually(async () => expect(await secretsAt(tab, id, attempt), id).toEqual(wanted));
  }
});

test("no page of a server's console shows a local user a secret", async () => {
  await expectNoSecrets(await openTab(ownConsole()), Object.keys(views));
});

test('no page of corral console shows one without a login, even if its user can read the data files', async () => {
  const args = ['console', '--port', '0', '-s', scene.server.connectString];
  const tab = await openTab((await perform({ kind: 'console', args, dir: tempDir() })).output);
  await tab.button('Log out').waitFor();
  // Only the tree has a history.
  await expectNoSecrets(tab, isFull ? await menuOf(tab) : ['tree']);
});
