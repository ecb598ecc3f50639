// Counters and ids after an operator has deleted or restored their nodes.

import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { Stage } from '../testing/stage.ts';
import { counter } from './counter.ts';
import { ids } from './ids.ts';

let stage: Stage;
beforeEach(async () => void (stage = await Stage.open()));
afterEach(() => stage[Symbol.asyncDispose]());

it.each([0n, 1n])('does not repeat an unanswered addition to %s whose mark was deleted', async (before) => {
  const total = counter(stage.zk, '/c');
  if (before > 0n) await total.add(before);
  stage.server.faults.inject({
    op: 'set',
    path: '/c',
    when: 'afterApply',
    do: async ({ session }) => {
      await stage.other.delete('/c/marks');
      stage.server.dropConnection(session);
    },
  });
  await expect(stage.until(total.add(10n))).rejects.toMatchObject({ ambiguous: true });
  expect(await total.value()).toBe(before + 10n);
});

it('continues after its last id when the counter goes back, and warns', async () => {
  const warned = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
  onTestFinished(() => warned.mockRestore());
  const orders = ids(stage.zk, '/ids', { block: 2 });
  expect([await orders.next(), await orders.next()]).toEqual([1n, 2n]);
  await stage.other.deleteTree('/ids');
  expect([await orders.next(), await ids(stage.other, '/ids').next()]).toEqual([3n, 5n]);
  expect(warned.mock.calls.map(String)).toEqual([expect.stringMatching(/\/ids may repeat.*from at least 3 to 1/)]);
});
