// In the Tree, a cut list, diff or name says so, and leads to the rest.

import type { Client } from '@corral/client';
import { expect } from 'vitest';
import { eventually } from '../harness/wait.ts';
import { open, test } from './fixtures.ts';
import type { Tab } from './tab.ts';

async function fill(zk: Client, parent: string, count: number): Promise<void> {
  await zk.create(parent);
  await Promise.all(Array.from({ length: count }, (_, n) => zk.create(`${parent}/n${n}`)));
}

/** Loads more until the dialog lists `total` different nodes. */
async function listsAll(tab: Tab, total: number): Promise<void> {
  const rows = tab.page.locator('dialog .plan:not(.deletes) > li code');
  await tab.sees(`Showing 200 of ${total}`, 'dialog');
  for (let count = 200; count < total; count = await rows.count()) {
    await tab.button('Load more').last().click();
    await rows.nth(count).waitFor();
  }
  expect(new Set(await rows.allInnerTexts()).size).toBe(total);
  expect(await tab.button('Load more').count()).toBe(0);
}

test('an export, a delete and a restore list all their nodes', async ({ zk }) => {
  await fill(zk, '/many', 450);
  const tab = await open('tree?path=/many');
  tab.expect(/status of 404/);
  await tab.button('Export').click();
  await listsAll(tab, 451);
  await tab.button('Cancel').click();
  await tab.button('Delete').click();
  await listsAll(tab, 451);
  await tab.page.getByLabel('Type the name').fill('many');
  await tab.page.locator('button.danger').click();
  await tab.page.getByRole('dialog').waitFor({ state: 'detached' });
  await tab.visit('tree?view=history');
  await tab.button('Restore /many').click();
  await tab.page.locator('dialog summary', { hasText: 'Steps' }).click();
  await listsAll(tab, 451);
});

test('the review and the conflict of a long line show the edit, and all of the line on request', async ({ zk }) => {
  const line = 'word '.repeat(100_000);
  await zk.create('/line', line);
  const tab = await open('tree?path=/line');
  await tab.button('Edit').click();
  await tab.page.locator('.cm-content').press('ControlOrMeta+End');
  await tab.page.keyboard.insertText('MINE');
  await tab.button('Review changes').click();
  await tab.sees('word MINE', 'ins');
  await tab.accessible();
  await tab.page.locator('ins').getByRole('button', { name: '499,900 more characters' }).click();
  expect(await tab.page.locator('ins').textContent()).toBe(`${line}MINE`);
  await zk.set('/line', `${line}THEIRS`);
  await tab.button('Save').click();
  await tab.sees('word THEIRS', '.diff');
  await tab.sees('word MINE', '.diff');
  await tab.button('Keep theirs').click();
  await tab.visit('tree?path=/line&view=history');
  await tab.sees('corral get /line --at 0x');
});

test('a long name can be read in full', async ({ zk }) => {
  const name = `${'n'.repeat(500)}end`;
  await zk.create(`/${name}`);
  const tab = await open(`tree?path=/${name}`);
  await tab.page.locator('summary', { hasText: 'Show all' }).click();
  await tab.sees(name, '.facts');
});

test('the filter shows its matches although the selected node is far below them', async ({ zk }) => {
  await fill(zk, '/flat', 3000);
  await fill(zk, '/later', 100);
  const tab = await open('tree?path=/later');
  await tab.visit('tree?path=/flat/n2999');
  await tab.page.getByRole('searchbox').pressSequentially('n123');
  for (const text of ['11 found', 'n1230'])
    await eventually(async () => {
      const tree = (await tab.page.getByRole('tree').boundingBox())!;
      const { y } = (await tab.page.getByRole('treeitem', { name: text }).boundingBox())!;
      expect(y).toBeGreaterThanOrEqual(tree.y);
      expect(y).toBeLessThan(tree.y + tree.height);
    });
});

test('a plan that changes while more is loaded says so, and needs a new confirmation', async ({ zk }) => {
  await fill(zk, '/growing', 250);
  const tab = await open('tree?path=/growing');
  await tab.button('Delete').first().click();
  await tab.sees('Showing 200 of 251', 'dialog');
  const confirmation = tab.page.locator('dialog [data-confirmation]');
  await confirmation.fill('growing');
  await zk.create('/growing/new');
  await tab.button('Load more').click();
  await tab.sees('this plan is out of date', 'dialog');
  await tab.page.locator('dialog [role=alert] button').click();
  await tab.sees('Showing 200 of 252', 'dialog');
  expect(await confirmation.inputValue()).toBe('');
  await listsAll(tab, 252);
});
