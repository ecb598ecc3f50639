// A developer's first steps on this machine, in a checkout whose text files all have CRLF.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { run } from '../harness/process.ts';
import { freshClone, steps, stepsProgram } from './clone.ts';

// No Unix can run a script whose first line ends in CR.
const { url, clone } = freshClone('* text=auto eol=crlf\npackages/cli/bin/* eol=lf\n');

test.each(steps)('%s', async (step) => {
  expect(readFileSync(join(clone, 'tools/setup.mjs'), 'utf8')).toContain('\r\n');
  const output = await run(process.execPath, [stepsProgram, step], { cwd: clone, env: { GIT_URL: url } });
  expect(output.split('\n')).toContain(`ok ${step}`);
});
