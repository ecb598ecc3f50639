import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { compareNaturally } from './natural-order.ts';

it('sorts numbers by value, and sequential nodes last by sequence number', () => {
  const names = ['0', '2', '10', 'a', 'p02', 'p2', 'p2-9', 'p2-10', 'p10', 't1799999999999', 't1800000000000'];
  names.push('_c_f-lock-0000000009', '_c_0-lock-0000000010', 'n-2147483647', 'n--2147483648', 'n--000000001');
  expect(names.toReversed().sort(compareNaturally)).toEqual(names);
});

it('is a total order, which paging relies on', async () => {
  const unit = fc.constantFrom('0', '1', '9', '-', 'a', '000000001', '1'.repeat(998));
  await fc.assert(
    fc.property(fc.uniqueArray(fc.string({ unit, maxLength: 4 })), (names) =>
      names
        .toSorted(compareNaturally)
        .every((a, i, all) => all.every((b, j) => Math.sign(compareNaturally(a, b)) === Math.sign(i - j))),
    ),
    { numRuns: 1000 },
  );
});
