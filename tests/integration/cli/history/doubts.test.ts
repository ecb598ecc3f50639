// Deletes before an accident that may or may not belong to it.

import { connect } from '@corral/client';
import { describe, expect, it } from 'vitest';
import { printedCommand } from './advice.ts';
import { scene, stoppedClock } from './scene.ts';

async function backlog(size = 14) {
  const skip = stoppedClock();
  const base = await scene({ forceSync: 'no' });
  const items = Array.from({ length: size }, (_, at) => `/app/q/n-${String(at).padStart(10, '0')}`);
  const install = async () => {
    for (const path of ['/app', '/app/q', ...items]) await base.zk.create(path);
  };
  await install();
  const take = async (count: number, seconds: number) => {
    for (const path of items.slice(0, count)) await base.zk.delete(path).then(() => skip(seconds));
  };
  /** Returns the first exit code, and the number of items after the printed command with this label. */
  const restore = async (label: string) => {
    const { code, err } = await base.corral('restore /app -y');
    if (code !== 0) await base.plain(`${printedCommand(err, label)!.join(' ')} -y`);
    return [code, (await base.zk.exists('/app/q'))?.numChildren];
  };
  return { ...base, skip, install, take, restore };
}

describe('a restore', () => {
  it.each(['in order', 'as a whole'])('asks about an attempt that deleted a queue %s', async (how) => {
    const { zk, plain, skip, take, restore } = await backlog();
    await (how === 'in order' ? take(12, 0.01) : zk.deleteTree('/app/q'));
    skip(2);
    await plain('rm -r -y /app');
    expect(await restore('to revert them too')).toEqual([6, 14]);
  });

  it('asks about an attempt that was interrupted hours ago', async () => {
    const { zk, plain, skip, restore } = await backlog(0);
    const names = Array.from({ length: 14 }, (_, at) => `/app/q/table${at}`);
    for (const path of names) await zk.create(path);
    for (const path of names.slice(2)) await zk.delete(path);
    skip(7200);
    await plain('rm -r -y /app');
    expect(await restore('to revert them too')).toEqual([6, 14]);
  });

  it('prints a short command to leave out the many runs of a cleanup job', async () => {
    const { env, zk, plain, corral } = await backlog(0);
    for (let run = 0; run < 12; run++) {
      await using job = await connect(env.CORRAL_SERVER);
      for (const name of 'ab') await zk.create(`/app/q/${name}${run}`);
      for (const name of 'ab') await job.delete(`/app/q/${name}${run}`);
    }
    await plain('rm -r -y /app');
    const command = printedCommand((await corral('restore /app -y')).err, 'to leave them out')!.join(' ');
    expect(command).toContain('--exclude all');
    const { code, out } = await plain(`${command} -y`);
    expect([code, (await zk.children('/app/q')).children]).toEqual([0, []]);
    await plain(`${command} -y --include ${/--include (\w+)/.exec(out)![1]}`);
    expect((await zk.children('/app/q')).children).toHaveLength(2);
  });

  it('asks about an attempt that an ACL stopped', async () => {
    const { zk, plain, restore } = await backlog(2);
    await zk.ensurePath('/app/safe/x');
    await plain('acl set /app/safe world:anyone:ra');
    await zk.deleteTree('/app/q');
    await expect(zk.delete('/app/safe/x')).rejects.toThrow('NoAuth');
    await plain('acl set /app/safe world:anyone:cdrwa');
    await plain('rm -r -y /app');
    expect(await restore('to revert them too')).toEqual([6, 2]);
  });

  it('does not ask about a consumer that was still at work', async () => {
    const { plain, take, restore } = await backlog();
    await take(12, 0.05);
    await plain('rm -r -y /app');
    expect(await restore('to leave them out')).toEqual([0, 2]);
  });

  it.each([
    [1, 1.5],
    [12, 0.5],
    [1, 7200],
  ])('asks about %i deletes of the same session, each followed by %f seconds', async (count, seconds) => {
    const { zk, take, restore } = await backlog();
    await take(count, seconds);
    await zk.deleteTree('/app');
    expect(await restore('to leave them out')).toEqual([6, 14 - count]);
  });

  it('does not take an earlier installation for a queue that was emptied in order', async () => {
    const { plain, corral, install, take } = await backlog();
    await plain('rm -r -y /app');
    await install();
    await take(12, 0.01);
    expect((await corral('restore /app -y')).err).toContain('it is unclear which delete');
  });
});
