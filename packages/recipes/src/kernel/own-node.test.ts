import { expect, test, vi } from 'vitest';
import { semaphore } from '../locks/semaphore.ts';
import { Stage } from '../testing/stage.ts';
import { captureWarnings } from '../testing/warnings.ts';
import { abandon } from './own-node.ts';

test('a background cleanup warns of an ACL that denies it, and outlasts that', async () => {
  const warnings = captureWarnings();
  await using stage = await Stage.open();
  const { path, stat } = await stage.zk.create('/own', '', { mode: 'ephemeral' });
  stage.server.faults.inject({ op: 'delete', times: 3, do: { error: 'NoAuth' } });
  abandon(stage.zk, { path, session: stat.ephemeralOwner });
  await stage.server.clock.advance('2s');
  expect(await stage.other.exists(path)).toBeNull();
  expect(warnings).toHaveLength(1);
});

test('the pause before its retry lets the process exit', async () => {
  captureWarnings();
  await using stage = await Stage.open();
  const { path, stat } = await stage.zk.create('/own', '', { mode: 'ephemeral' });
  stage.server.faults.inject({ op: 'delete', times: 1, do: { error: 'NoAuth' } });
  const after = vi.spyOn(stage.zk.clock, 'after');
  abandon(stage.zk, { path, session: stat.ephemeralOwner });
  await stage.server.clock.advance('1s');
  const pauses = after.mock.calls.filter(([ms]) => ms >= 50 && ms < 63);
  expect(pauses.map(([, , process]) => process)).toEqual(['released']);
});

test('a hold that nobody waits for is also deleted after a denial', async () => {
  captureWarnings();
  await using stage = await Stage.open();
  await using _taken = await semaphore(stage.other, '/s', { permits: 1 }).acquire();
  await stage.quiesce();
  const before = stage.below('/s');
  stage.server.faults.inject({ op: 'delete', session: stage.zk.session!.id, times: 2, do: { error: 'NoAuth' } });
  expect(await stage.until(semaphore(stage.zk, '/s', { permits: 1 }).tryAcquire())).toBeNull();
  await stage.server.clock.advance('2s');
  expect(stage.below('/s')).toEqual(before);
});
