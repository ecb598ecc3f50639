// The page on repair, with the one context of the TLS ensemble.

import { expect, it } from 'vitest';
import { generate, members, setUp, soon } from './manual.ts';
import type { Manual } from './manual.ts';

const everywhere = ['world', 'world', 'world'];

async function loseTwoDisks(manual: Manual): Promise<void> {
  await soon(async () => expect(await manual.valuesOf('/hello', ['zk3'])).toEqual(['world']));
  for (const host of ['zk1', 'zk2']) await manual.loseDisk(host);
  await manual.sh('ssh zk1 systemctl start corral; ssh zk2 systemctl start corral');
}

it("a member's data is replaced", async () => {
  const manual = await setUp();
  await manual.run('repair', 'mv -T', { on: 'zk2' });
  await manual.leader();
  expect(await manual.valuesOf('/hello')).toEqual(everywhere);
});

it('the ensemble recovers from two lost disks, by the page and by the advice of the doctor', async () => {
  const manual = await setUp();
  await loseTwoDisks(manual);
  const plan = await soon(() => manual.sh('corral cluster recover --dry-run'));
  expect(plan).toMatch(/server 3/i);
  await manual.run('repair', 'corral cluster recover', { answer: 'y' });
  await manual.leader();

  await loseTwoDisks(manual);
  const advice = await soon(async () => {
    const report = await manual.run('repair', 'corral doctor', { exit: 3 });
    return /corral [^\n"`]*cluster recover[^\n"`]*/.exec(report)![0];
  });
  await manual.sh(advice, { answer: 'y' });
  await manual.leader();
  expect(await manual.valuesOf('/hello')).toEqual(everywhere);
});

it('a stopped member gets its vote back', async () => {
  const manual = await setUp();
  await loseTwoDisks(manual);
  await manual.sh('systemctl stop corral', { on: 'zk1' });
  await manual.run('repair', '--restore-vote --dry-run', { on: 'zk1' });
  await manual.run('repair', '--restore-vote --dry-run', { on: 'zk1', values: { ' --dry-run': '' }, answer: 'y' });
  await manual.sh('systemctl start corral', { on: 'zk1' });
  await manual.leader();
  expect(await manual.valuesOf('/hello')).toEqual(everywhere);
});

it('the last member runs alone', async () => {
  const manual = await setUp();
  expect(await manual.valuesOf('/hello')).toEqual(everywhere);
  for (const on of members) await manual.sh('systemctl stop corral', { on });
  const steps = [
    String.raw`sed -i '/^server\.[23]=/d' /etc/corral/zoo.cfg`,
    'echo standaloneEnabled=false >> /etc/corral/zoo.cfg',
    'touch /var/lib/corral/initialize',
    'systemctl start corral',
  ];
  await manual.sh(steps.join('\n'), { on: 'zk1' });
  await soon(() => manual.sh('corral create /alone'));
  expect(await manual.sh('corral get /hello')).toBe('world');
});

it('a new ensemble starts with a majority', async () => {
  const manual = await generate();
  for (const host of ['zk1', 'zk2']) await manual.install(host);
  await manual.run('ensemble', 'corral context add admin', { exit: 3 });
  await manual.run('repair', 'corral cluster initialize');
  await soon(() => manual.sh('corral create /hello world'));
  await manual.install('zk3');
  await manual.leader();
  expect(await manual.valuesOf('/hello')).toEqual(everywhere);
});
