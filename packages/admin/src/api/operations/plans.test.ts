import { ProblemError } from '@corral/api';
import { expect, it } from 'vitest';
import { checkForCaller } from './plans.ts';

it('a refused plan keeps the option that would avoid the refusal', async () => {
  const refusal = new ProblemError('TooLarge', 'the counter is large', { path: '/q', option: 'largeCounters' });
  const call = { caller: { can: () => ({ write: true }) } };
  const tree = {
    live: () => {
      throw refusal;
    },
  };
  await expect(checkForCaller({} as never, {}, call as never, tree)).rejects.toMatchObject({
    problem: { path: '/q', option: 'largeCounters', detail: 'the counter is large; nothing was changed' },
  });
});
