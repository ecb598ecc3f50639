// The metric behind the alert for a stale backup.

import { expect, it } from 'vitest';
import { Scene, failing } from '../backups.ts';

async function lastSuccess({ admin }: Scene): Promise<number | undefined> {
  const metrics = await (await fetch(`http://${admin}/metrics`)).text();
  const value = /^backup_last_success_timestamp_seconds (\d+)$/m.exec(metrics)?.[1];
  return value === undefined ? undefined : Number(value);
}

it('reports a success, also without new writes, but no run that fetched the log and then failed', async () => {
  const scene = await Scene.begin();
  expect(await lastSuccess(scene)).toBeUndefined();
  const began = Math.floor(Date.now() / 1000);
  await scene.ship();
  expect(await lastSuccess(scene)).toBeGreaterThanOrEqual(began);
  expect(await lastSuccess(scene)).toBeLessThanOrEqual(Date.now() / 1000);

  await scene.stop();
  // This server sends its log, but no snapshot.
  await scene.start({ 'serializeLastProcessedZxid.enabled': false });
  await scene.set('second');
  const failed = await scene.backup('run', '--admin', scene.admin, '--snapshot-every', '1ms');
  expect(failed).toMatchObject(failing(1, 'serializeLastProcessedZxid.enabled is false'));
  expect([await scene.restoredValue(), await lastSuccess(scene)]).toEqual(['second', undefined]);
  await scene.ship();
  expect(await lastSuccess(scene)).toBeGreaterThanOrEqual(began);
});
