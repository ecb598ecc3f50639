// A lease whose `tryAcquire` fails halfway.

import { expect, test } from 'vitest';
import { lease } from '../index.ts';
import { Stage } from '../testing/stage.ts';

const hour = 3_600_000;

test('a first tryAcquire that fails at a quota leaves the lease free', async () => {
  await using stage = await Stage.open({ enforceQuota: true });
  const { zk, other } = stage;
  await zk.create('/q');
  const limits = 'count=-1,bytes=-1=;countHardLimit=2';
  await zk.create('/zookeeper/quota/q/zookeeper_limits', limits, { parents: 'persistent' });
  await zk.create('/zookeeper/quota/q/zookeeper_stats', 'count=0,bytes=0');
  await expect(lease(zk, '/q/lease', { id: 'one' }).tryAcquire(hour)).rejects.toThrow('QuotaExceeded');
  expect(await lease(other, '/q/lease', { id: 'two' }).tryAcquire(hour)).not.toBeNull();
});

test.each([
  ['leaves a lease free that it has just taken', 'nobody', undefined],
  ['does not end a lease that it has renewed', 'one', 'one'],
])('a tryAcquire that fails after its write %s', async (_, before, after) => {
  await using stage = await Stage.open();
  const hourly = lease(stage.zk, '/lease', { id: 'one' });
  const first = await hourly.tryAcquire(hour);
  if (before === 'nobody') await first.release();
  const marker = `/lease/z-${(await stage.zk.exists('/lease')).czxid.toString(16)}`;
  // The release has deleted the marker.
  const op = before === 'nobody' ? 'create' : 'get';
  stage.server.faults.inject({ op, path: marker, do: { error: 'SystemError' } });
  await expect(hourly.tryAcquire(hour)).rejects.toThrow('SystemError');
  expect((await hourly.holder())?.id).toBe(after);
});
