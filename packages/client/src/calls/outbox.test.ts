import { traceContext } from '@corral/protocol';
import { expect, it } from 'vitest';
import { tracedXid, xidAfter } from './outbox.ts';

const last = traceContext.firstXid - 1;

it('xids start again at 1, before they reach those of traced calls or the negative ones of the protocol', () => {
  expect([0, last - 1, last].map(xidAfter)).toEqual([1, last, 1]);
});

it.each([1, 2 ** 20 - 1, 2 ** 20, last])('the traced form of xid %d stays in its range', (xid) => {
  expect(tracedXid(xid)).toBeGreaterThanOrEqual(traceContext.firstXid);
  expect(tracedXid(xid)).toBeLessThan(2 ** 31);
});
