import { traceContext } from '@corral/protocol';
import { expect, it } from 'vitest';
import { nextXid } from './session.ts';

it('xids start again at 1 before they would ask for a trace', () => {
  const last = traceContext.firstXid - 1;
  expect([0, 1, last - 1, last].map(nextXid)).toEqual([1, 2, last, 1]);
});
