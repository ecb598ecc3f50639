// The Load page, against an ensemble of three processes with a thousand clients.

import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '@corral/client';
import type { Client } from '@corral/client';
import { expect, onTestFinished } from 'vitest';
import { Ensemble } from '../harness/ensemble.ts';
import { open, test } from './fixtures.ts';

test('one click shows the busiest of 1,000 clients and its path, from another member', async () => {
  const ensemble = await Ensemble.prepare(3, { settings: { maxClientCnxns: 0, maxSessionTimeout: 120_000 } });
  const { members } = ensemble;
  const clients: Client[] = [];
  let isOver = false;
  onTestFinished(async () => {
    isOver = true;
    await ensemble.close();
    await Promise.allSettled(clients.map((zk) => zk.close()));
  });
  const consoles = members.map(({ sid, adminPort }) => `${sid}=http://127.0.0.1:${adminPort}`).join();
  for (const member of members) member.settings = { ...member.settings, 'console.members': consoles };
  await ensemble.start();
  await ensemble.leader();
  for (let at = 0; at < 1000; at++)
    clients.push(await connect(members[at % 3].connectString, { name: `web-${at}`, sessionTimeout: 120_000 }));
  for (const path of ['/app', '/app/<b>flags', '/app/hosts', '/jobs']) await clients[0].create(path, '{"on":true}');
  const repeat = async (everyMs: number, work: (round: number) => Promise<unknown>) => {
    for (let round = 0; !isOver; round++) await Promise.allSettled([work(round), sleep(everyMs)]);
  };
  for (const [at, zk] of clients.entries())
    void sleep(10 * at).then(() => repeat(10_000, () => zk.exists(`/app/hosts/${at}`)));
  void repeat(100, (round) => clients[9].create(`/jobs/job-${round}`, 'x'.repeat(200)));

  const tab = await open('overview', { at: members[0] });
  const firstRow = (name: string) => tab.page.getByRole('table', { name }).locator('tbody tr').first();
  const began = performance.now();
  void repeat(100, () => Promise.all(Array.from({ length: 40 }, () => clients[4].get('/app/<b>flags'))));
  await tab.page.getByRole('link', { name: 'Load', exact: true }).click();
  await firstRow('Top clients')
    .filter({ hasText: /^web-4 .*\/app\/<b>flags/ })
    .waitFor();
  console.log(`the busiest client was shown ${Math.round(performance.now() - began)} ms after it began`);
  await firstRow('Top paths').filter({ hasText: '/app/<b>flags' }).waitFor();
  expect(await tab.page.getByRole('table', { name: 'Growth by subtree' }).innerText()).toMatch(/\/jobs\s+\+\d+/);
  await tab.screenshot('load-busy');
  await tab.accessible();

  await tab.page.getByRole('link', { name: 'Writes', exact: true }).click();
  await firstRow('Top clients')
    .filter({ hasText: /^web-9 / })
    .getByText('All paths')
    .click();
  await tab.sees('Showing only web-9');
  await firstRow('Top paths').filter({ hasText: '/jobs (nodes below)' }).waitFor();
  await tab.page.getByText('Show all clients').click();

  await Promise.all(clients.filter((_, at) => at % 3 === 2).map((zk) => zk.close()));
  await members[2].stop();
  await tab.sees('The clients of these members are missing');
  await tab.page.setViewportSize({ width: 390, height: 900 });
  await tab.screenshot('load-member-down');
});
