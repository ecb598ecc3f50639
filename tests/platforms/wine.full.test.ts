// A developer's first steps with Node for Windows, which also builds the clone.

import { afterAll, beforeAll, expect, test } from 'vitest';
import { freshClone, steps, stepsProgram } from './clone.ts';
import { inWine, installPackages, installWine, stopWine, windowsPath } from './wine.ts';

const { clone } = freshClone();
beforeAll(installWine);
beforeAll(() => installPackages(clone));
afterAll(stopWine);

test.each(steps)('%s', async (step) => {
  const { output } = await inWine(clone, `node "${windowsPath(stepsProgram)}" ${step}`);
  expect(output.split('\n'), output).toContain(`ok ${step}`);
});

test('npm test', async () => {
  const { code, output } = await inWine(clone, 'npm test');
  expect(output.slice(-20_000)).toMatch(/^[1-9]\d* passed, 0 failed/m);
  expect(code).toBe(0);
});
