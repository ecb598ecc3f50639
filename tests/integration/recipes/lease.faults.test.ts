// The behavior of a lease.

import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { LostError } from '../../../packages/recipes/src/kernel/errors.ts';
import { lease } from '../../../packages/recipes/src/locks/lease.ts';
import { Stage } from '../../../packages/recipes/src/testing/stage.ts';

const path = '/leases/report';

describe('a lease', () => {
  let stage: Stage;
  beforeEach(async () => void (stage = await Stage.open()));
  afterEach(() => stage[Symbol.asyncDispose]());
  const both = () => [lease(stage.zk, path, { id: 'me' }), lease(stage.other, path, { id: 'other' })] as const;

  it('is exclusive for its full duration by the server clock', async () => {
    const [mine, theirs] = both();
    const held = (await mine.tryAcquire(10_000))!;
    expect(await theirs.tryAcquire(10_000)).toBeNull();
    expect(await theirs.holder()).toEqual({ id: 'me', until: new Date(held.until.getTime() + 1) });
    await stage.server.clock.advance('9999ms');
    expect([await theirs.tryAcquire(10_000), held.signal.aborted]).toEqual([null, false]);
    await stage.server.clock.advance('2ms');
    expect(held.signal.reason).toBeInstanceOf(LostError);
    expect(await theirs.holder()).toBeNull();
    const next = (await theirs.tryAcquire(10_000))!;
    expect(next.token).toBeGreaterThan(held.token);
    expect(await mine.tryAcquire(10_000)).toBeNull();
  });

  it('outlasts the session that took it', async () => {
    const [mine, theirs] = both();
    await mine.tryAcquire(60_000);
    await stage.zk.close();
    await stage.server.clock.advance('59s');
    expect(await theirs.tryAcquire(1000)).toBeNull();
    await stage.server.clock.advance('2s');
    expect(await theirs.tryAcquire(1000)).not.toBeNull();
  });

  it('is renewed by its holder, and free at once after release', async () => {
    const [mine, theirs] = both();
    const first = (await mine.tryAcquire(1000))!;
    const second = (await mine.tryAcquire(20_000))!;
    await expect(first.guard(stage.zk.multi().create('/x')).commit()).rejects.toMatchObject({ code: 'BadVersion' });
    // The release of an old lease does not end the later one.
    await first.release();
    expect(await theirs.tryAcquire(1000)).toBeNull();
    await second.release();
    expect(second.signal.aborted).toBe(true);
    expect(await theirs.tryAcquire(1000)).not.toBeNull();
  });

  it('expires for its holder no later than for others, even after a slow reply', async () => {
    const [mine] = both();
    stage.server.faults.inject({ op: 'create', path, when: 'afterApply', do: { delay: '3s' } });
    const begin = stage.server.clock.now();
    const held = (await stage.until(mine.tryAcquire(5000)))!;
    let end = 0;
    held.signal.addEventListener('abort', () => (end = stage.server.clock.now() - begin));
    await stage.server.clock.advance('5s');
    expect(end).toBe(5000);
  });

  it('is lost immediately after a process pause beyond its duration', async () => {
    const held = (await both()[0].tryAcquire(5000))!;
    held.throwIfLost();
    stage.server.clock.jump('6s');
    expect(() => held.throwIfLost()).toThrow(LostError);
    expect(() => held.guard(stage.zk.multi())).toThrow(LostError);
  });

  it('rejects a duration of 0', async () => {
    await expect(both()[0].tryAcquire(0)).rejects.toBeInstanceOf(RangeError);
  });
});
