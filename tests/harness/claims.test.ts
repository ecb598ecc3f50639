import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { claim, installing } from './claims.ts';

const onLinux = it.runIf(process.platform === 'linux');

onLinux('gives a name to one holder at a time', async () => {
  const name = `test-${process.pid}`;
  const first = await claim(name);
  expect(await claim(name)).toBeUndefined();
  first!.close();
  const second = await claim(name);
  expect(second).toBeDefined();
  second!.close();
});

onLinux('runs installations in turn, also nested and failing ones', async () => {
  const steps: string[] = [];
  const install = () =>
    installing(`outer-${process.pid}`, async () => {
      steps.push('begin');
      await installing(`inner-${process.pid}`, () => sleep(20));
      steps.push('end');
      throw new Error('no such package');
    });
  await Promise.allSettled([install(), install()]);
  expect(steps).toEqual(['begin', 'end', 'begin', 'end']);
});
