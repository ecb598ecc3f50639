import { expect, test } from 'vitest';
import { extractDefects } from './defects.ts';

test('statements about defects are extracted, and comments and line numbers stay', () => {
  const { text, defects, violation } = extractDefects(
    '# a; defect A01\ndefect A14 # why\r\nboot A; expect violation 6\n',
  );
  expect([text, defects]).toEqual(['# a; defect A01\n # why\r\nboot A; \n', ['A14']]);
  expect([6, 16].map((rule) => violation!.test(`line 3: invariant ${rule} (name)`))).toEqual([true, false]);
});
