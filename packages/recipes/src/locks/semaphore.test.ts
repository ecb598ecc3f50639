// A semaphore grants all the permits that were asked for, or none.

import { expect, it } from 'vitest';
import { Stage } from '../testing/stage.ts';
import { semaphore } from './semaphore.ts';

it('returns the other permits of an aborted acquire if one is deleted during the cleanup', async () => {
  await using stage = await Stage.open();
  const slots = semaphore(stage.zk, '/s', { permits: 3 });
  await stage.other.create('/s/leases', '', { parents: 'persistent' });
  const { faults } = stage.server;
  faults.inject({ op: 'create', path: '/s/leases/*', when: 'afterApply', do: () => stage.controller.abort() });
  faults.inject({ op: 'delete', path: '/s/leases/*', do: ({ paths }) => stage.other.delete(paths[0]) });

  await expect(stage.until(slots.acquire({ permits: 3, signal: stage.signal }))).rejects.toThrow(/abort/);
  await stage.server.clock.advance('5s');
  expect(stage.below('/s/leases')).toEqual([]);
});

it('leaves a guarded write as much room with many permits as with one', async () => {
  await using stage = await Stage.open();
  await using held = await semaphore(stage.zk, '/s', { permits: 100 }).acquire({ permits: 100 });
  const value = new Uint8Array(1024 * 1024 - 1024);
  expect(await held.guard(stage.zk.multi().create('/large', value)).commit()).toHaveLength(2);
});
