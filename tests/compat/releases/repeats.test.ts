import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { tempDir } from '../../harness/fixtures.ts';
import { unlessRepeated } from './repeats.ts';

test.each([
  { what: 'an equal program', program: 'use-client.mjs', helper: 'old', output: 'first' },
  { what: 'a program with another helper', program: 'use-client.mjs', helper: 'new', output: 'second' },
  { what: 'a program that reads stored data', program: 'read-nodes.mjs', helper: 'old', output: 'second' },
])('$what gets the output of the $output run', async ({ program, helper, output }) => {
  const outputs = tempDir();
  const observe = (common: string, result: string): Promise<string> => {
    const programs = tempDir();
    writeFileSync(join(programs, program), "import './common.mjs';");
    writeFileSync(join(programs, 'common.mjs'), common);
    return unlessRepeated(outputs, programs, [program], () => Promise.resolve(result));
  };
  await observe('old', 'first');
  expect(await observe(helper, 'second')).toBe(output);
});
