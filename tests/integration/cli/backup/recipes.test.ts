// No kind of restore makes `ids` repeat, or lets the guard of a former lease holder pass.

import { counter, ids, lease } from '@corral/recipes';
import type { HeldLease } from '@corral/recipes';
import { describe, expect, it } from 'vitest';
import { Scene } from '../backups.ts';

/** Each restores the state at `zxid`. */
const restores: Record<string, (scene: Scene, zxid: string) => Promise<void>> = {
  'a backup that ends there': (scene) => fromBackup(scene),
  'an earlier point of a backup': async (scene, zxid) => {
    await scene.ship();
    await fromBackup(scene, '--zxid', zxid);
  },
  'a subtree': (scene, zxid) => run(scene, 'restore', '/app', '--at', zxid),
  'a deleted subtree': async (scene, zxid) => {
    await scene.client.deleteTree('/app');
    await run(scene, 'restore', '/app', '--at', zxid);
  },
  'its delete': async (scene) => {
    await scene.client.deleteTree('/app');
    await run(scene, 'restore', '/app');
  },
};

async function run(scene: Scene, ...args: string[]): Promise<void> {
  const { code, err } = await scene.corral([...args, '-y', '-s', `127.0.0.1:${scene.server!.port}`]);
  expect(code, err).toBe(0);
}

async function fromBackup(scene: Scene, ...args: string[]): Promise<void> {
  const { code, err, dataDir } = await scene.restore(...args);
  expect(code, err).toBe(0);
  await scene.stop();
  await scene.start({ dataDir });
}

async function backedUp(scene: Scene): Promise<string> {
  const zxid = await scene.set('backed up');
  await scene.ship();
  return zxid;
}

it.each(['sync FILE /app', 'import FILE /app --on-conflict overwrite'])('%s lowers no counter of ids', async (line) => {
  const scene = await Scene.begin();
  const draw = () => ids(scene.client, '/app/ids', { block: 10 }).next();
  const flags = ['-y', '-s', `127.0.0.1:${scene.server!.port}`];
  await draw();
  const files = { FILE: (await scene.corral(['export', '/app', ...flags])).out };
  const last = await draw();
  expect(await scene.corral([...line.split(' '), ...flags], { files })).toMatchObject({ code: 0 });
  expect(await draw()).toBe(last + 10n);
});

describe.each(Object.entries(restores))('after a restore of %s', (name, restore) => {
  it('ids go on above every earlier one, and a counter goes back', async () => {
    const scene = await Scene.begin();
    const draw = (block: number) => ids(scene.client, '/app/ids', { block }).next();
    await draw(10);
    await counter(scene.client, '/app/count').add(1n);
    const zxid = await backedUp(scene);
    // No margin covers this block, so only a history that has it can.
    await draw(name === 'a backup that ends there' ? 10 : 1e15);
    const last = await draw(10);
    await counter(scene.client, '/app/count').add(1n);
    await restore(scene, zxid);
    expect(await draw(10)).toBeGreaterThanOrEqual(last + 10n);
    expect(await counter(scene.client, '/app/count').value()).toBe(name === 'its delete' ? 2n : 1n);
  });

  it('the guard of a former holder fails at every later version', async () => {
    const scene = await Scene.begin();
    const take = async (): Promise<HeldLease> =>
      (await lease(scene.client, '/app/lease', { id: 'one name' }).tryAcquire(3_600_000))!;
    const passes = (held: HeldLease) =>
      held
        .guard(scene.client.multi())
        .commit()
        .then(
          () => true,
          () => false,
        );
    await take();
    const zxid = await backedUp(scene);
    await take();
    const former = await take();
    await restore(scene, zxid);
    for (let term = 0; term < 4; term++)
      expect([await passes(await take()), await passes(former)]).toEqual([true, false]);
  });
});
