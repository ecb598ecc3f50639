// Linearizable reads on a follower that lags behind the leader.

import type { Client, ReadOptions } from '@corral/client';
import { expect, it } from 'vitest';
import { startEnsemble } from '../../../packages/testing/src/index.ts';

/** Each read reports whether it saw /a/b. */
const reads: Record<string, (zk: Client, options: ReadOptions) => Promise<boolean>> = {
  getText: (zk, options) => zk.getText('/a/b', options).then(Boolean, () => false),
  getAcl: (zk, options) => zk.getAcl('/a/b', options).then(Boolean, () => false),
  exists: (zk, options) => zk.exists('/a/b', options).then(Boolean),
  children: async (zk, options) => (await zk.children('/a', options)).children.length === 1,
  countDescendants: (zk, options) => zk.countDescendants('/a', options).then(Boolean),
  multiRead: async (zk, options) => (await zk.multiRead().get('/a/b').commit(options))[0].ok,
};

it.each(Object.entries(reads))('%s sees a completed write only if it is linearizable', async (_, read) => {
  await using ensemble = await startEnsemble({ clock: 'virtual' });
  const { clock, leader, followers } = ensemble;
  await using writer = await ensemble.connect({ server: leader });
  await using zk = await ensemble.connect({ server: followers[0] });
  await zk.create('/a', '');
  followers[0].lag('hold');
  await writer.create('/a/b', 'new');
  expect(await read(zk, { consistency: 'sequential' })).toBe(false);
  const fresh = read(zk, { consistency: 'linearizable' });
  await clock.advance(100);
  followers[0].lag(0);
  expect(await clock.until(fresh)).toBe(true);
});

it('fails on a leader that has lost its quorum, and refuses an unknown consistency', async () => {
  await using ensemble = await startEnsemble({ clock: 'virtual' });
  await using zk = await ensemble.connect({ server: ensemble.leader });
  ensemble.partition([[ensemble.leader, zk], ensemble.followers]);
  const read = zk.exists('/', { consistency: 'linearizable', timeout: 100 });
  await expect(ensemble.clock.until(read)).rejects.toMatchObject({ code: 'OperationTimeout' });
  await expect(zk.get('/', { consistency: 'strong' as never })).rejects.toThrow(
    "must be 'sequential' or 'linearizable'",
  );
  await ensemble.clock.until(zk.close());
});
