// A follower's console, when the configuration does not say where the other follower's client port is.

import { expect, test } from 'vitest';
import { startEnsemble } from '../harness/fixtures.ts';
import { open } from './fixtures.ts';

test('a follower calls the member that it cannot check unknown, and says nothing about the quorum', async () => {
  const ensemble = await startEnsemble(3);
  const [follower, other] = ensemble.others(await ensemble.whole());
  const tab = await open('cluster', { at: follower });
  for (const view of ['cluster', 'overview']) {
    await tab.visit(view);
    await tab.sees('Serving (1 member unknown)', 'header');
    await tab.sees(`2 of 3 voters are known to serve. The state of server ${other.sid} is unknown.`);
    expect(await tab.page.locator('main').innerText()).not.toMatch(/problem|failure|may fail|lag \d/);
  }
  await tab.sees(`the state of server ${other.sid} (127.0.0.1) is unknown`);
  // The members share a host, so its own report must not count for the others.
  expect(await tab.page.locator('main').innerText()).not.toMatch(/has the server id|✓ Settings/);
  await tab.button('中文').click();
  await tab.sees('服务中（1 台状态未知）', 'header');
  await tab.screenshot('overview-unchecked');
});
