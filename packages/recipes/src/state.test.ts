// The behavior of the recipes for shared state without faults.

import { json } from '@corral/client';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { openConfigSet } from './caches/config-set.ts';
import { openConfig } from './caches/config.ts';
import { treeCache } from './caches/tree-cache.ts';
import { counter } from './counters/counter.ts';
import { ids } from './counters/ids.ts';
import { group } from './discovery/group.ts';
import { services } from './discovery/services.ts';
import { ConflictError } from './kernel/errors.ts';
import { semaphore } from './locks/semaphore.ts';
import { persistentNode } from './nodes/persistent-node.ts';
import { persistentTtlNode } from './nodes/persistent-ttl-node.ts';
import { Stage } from './testing/stage.ts';

let stage: Stage;
beforeEach(async () => void (stage = await Stage.open()));
afterEach(() => stage[Symbol.asyncDispose]());

const number = json<number>();
const bytes = async (path: string): Promise<number[]> => [...(await stage.other.get(path)).data];

describe('a semaphore', () => {
  it('can be resized while in use, and rejects a request above its size', async () => {
    const [mine, theirs] = [stage.zk, stage.other].map((client) => semaphore(client, '/s', { permits: 2 }));
    const held = await mine.acquire({ permits: 2 });
    const waiting = theirs.acquire();
    await stage.server.clock.settle();
    await mine.resize(3);
    const more = await waiting;
    await mine.resize(1);
    await held.release();
    expect(await mine.tryAcquire()).toBeNull();
    await more.release();
    await (await mine.acquire()).release();
    await expect(mine.acquire({ permits: 2 })).rejects.toBeInstanceOf(RangeError);
    // The stored size overrides the option of a later client.
    expect(await semaphore(stage.other, '/s', { permits: 9 }).size()).toBe(1);
  });
});

describe('a counter', () => {
  it('reads and writes the formats of Curator and kazoo', async () => {
    await stage.other.create('/n', new Uint8Array([0, 0, 0, 0, 0, 0, 0, 41]));
    expect(await counter(stage.zk, '/n').add(1n)).toEqual({ before: 41n, after: 42n });
    expect(await bytes('/n')).toEqual([0, 0, 0, 0, 0, 0, 0, 42]);
    await stage.other.create('/i', new Uint8Array([255, 255, 255, 254]));
    expect((await counter(stage.zk, '/i', { format: 'int32' }).add(1n)).after).toBe(-1n);
    expect(await bytes('/i')).toEqual([255, 255, 255, 255]);
    await counter(stage.zk, '/t', { format: 'text', initial: 5n }).add(-7n);
    expect(stage.text('/t')).toBe('-2');
  });

  it('loses no concurrent addition', async () => {
    const add = (n: number) => counter([stage.zk, stage.other][n % 2], '/n').add(1n);
    const changes = await stage.until(Promise.all(Array.from({ length: 40 }, (_, n) => add(n))));
    expect(new Set(changes.map(({ after }) => after)).size).toBe(40);
    expect(await counter(stage.zk, '/n').value()).toBe(40n);
  });

  it('fails as ambiguous if 16 later writes or a deletion removed its mark', async () => {
    const lateAnswer = (meanwhile: () => Promise<unknown>): Promise<unknown> => {
      const cut = async (): Promise<void> => {
        await meanwhile();
        stage.server.dropConnection(stage.zk);
      };
      stage.server.faults.inject({ op: 'multi', session: stage.zk.session!.id, when: 'afterApply', do: cut });
      return stage.until(counter(stage.zk, '/n').add(1n));
    };
    const others = (times: number) => async (): Promise<void> => {
      for (let n = 0; n < times; n++) await counter(stage.other, '/n').add(1n);
    };
    expect(await lateAnswer(others(15))).toEqual({ before: 0n, after: 1n });
    const doubtful = { code: 'ConnectionLoss', ambiguous: true };
    await expect(lateAnswer(others(16))).rejects.toMatchObject(doubtful);
    await expect(
      lateAnswer(async () => {
        await stage.other.multi().delete('/n/marks').delete('/n').create('/n', new Uint8Array(8)).commit();
        await others(1)();
      }),
    ).rejects.toMatchObject(doubtful);
    expect(await counter(stage.zk, '/n').value()).toBe(1n);
  });

  it('refuses what is not a number, and what does not fit', async () => {
    await stage.other.create('/n', 'abc');
    await expect(counter(stage.zk, '/n').value()).rejects.toBeInstanceOf(ConflictError);
    await expect(counter(stage.zk, '/n', { format: 'text' }).value()).rejects.toBeInstanceOf(ConflictError);
    const small = counter(stage.zk, '/i', { format: 'int32', initial: 0x7fffffffn });
    await expect(small.add(1n)).rejects.toBeInstanceOf(RangeError);
  });

  it('gives ids in blocks, to many at once', async () => {
    const [mine, theirs] = [ids(stage.zk, '/ids', { block: 10 }), ids(stage.other, '/ids', { block: 10 })];
    const taken = await stage.until(Promise.all(Array.from({ length: 60 }, (_, n) => [mine, theirs][n % 2].next())));
    expect(new Set(taken).size).toBe(60);
    expect(await counter(stage.zk, '/ids').value()).toBe(61n);
  });
});

describe('a persistent node', () => {
  it('comes back with the newest data when it is deleted, and under the next session', async () => {
    await using node = persistentNode(stage.zk, '/me', 'one');
    await node.ready;
    await node.set('two');
    await stage.other.delete('/me');
    await stage.server.clock.settle();
    expect(stage.text('/me')).toBe('two');
    stage.server.expireSession(stage.zk);
    await stage.quiesce();
    expect(stage.text('/me')).toBe('two');
  });

  it('waits, takes over or fails according to onConflict', async () => {
    const { path } = await stage.other.create('/me', 'theirs', { mode: 'ephemeral' });
    const failing = persistentNode(stage.zk, path, 'mine', { onConflict: 'fail' });
    await expect(failing.ready).rejects.toBeInstanceOf(ConflictError);
    await failing.close();
    const waiting = persistentNode(stage.zk, path, 'mine');
    await stage.server.clock.settle();
    expect(stage.text(path)).toBe('theirs');
    await stage.other.delete(path);
    await waiting.ready;
    expect(stage.text(path)).toBe('mine');
    await using robber = persistentNode(stage.other, path, 'robbed', { onConflict: 'takeOver' });
    await robber.ready;
    expect(stage.text(path)).toBe('robbed');
    await waiting.close();
    expect(stage.text(path)).toBe('robbed');
  });

  it('with a TTL outlives its session until the TTL expires', async () => {
    const node = persistentTtlNode(stage.zk, '/ttl/me', 'here', { ttl: 10_000 });
    await node.ready;
    await stage.server.clock.advance('5m');
    expect(stage.text('/ttl/me')).toBe('here');
    await node.close();
    await stage.zk.close();
    expect(stage.text('/ttl/me')).toBe('here');
    await stage.server.clock.advance('5m');
    expect(stage.text('/ttl/me')).toBeNull();
  });
});

describe('a group', () => {
  it('reports joins and leaves', async () => {
    const [mine, theirs] = [stage.zk, stage.other].map((client) => group<number>(client, '/g'));
    const a = await mine.join('a', 1);
    const seen: string[] = [];
    const watching = (async () => {
      for await (const { joined, left } of theirs.changes()) {
        seen.push([...joined.map(({ id }) => `+${id}`), ...left.map(({ id }) => `-${id}`)].join(' '));
        if (seen.length === 3) return;
      }
    })();
    await stage.server.clock.settle();
    const b = await theirs.join('b', 2);
    await stage.server.clock.settle();
    await a.close();
    await stage.until(watching);
    expect(seen).toEqual(['+a', '+b', '-a']);
    expect(await mine.members()).toMatchObject([{ id: 'b', data: 2 }]);
    await b.close();
  });

  it.each(['', 'a/b', '..'])('rejects the member id "%s", which is not a node name', async (id) => {
    await expect(group(stage.zk, '/p').join(id, null)).rejects.toThrow(RangeError);
    expect(await stage.zk.exists('/p')).toBeNull();
  });

  it("uses the format of kazoo's Party with names: 'kazoo'", async () => {
    await using me = await group(stage.zk, '/p', { names: 'kazoo' }).join('host-1', null);
    expect(me.path).toMatch(/^\/p\/[0-9a-f]{32}__party__$/);
    expect((await group(stage.other, '/p').members()).map(({ id }) => id)).toEqual(['host-1']);
  });
});

describe('services', () => {
  it("are written as Curator's serializer does, field by field", async () => {
    const at = services(stage.zk, '/services');
    await using web = await at.register({ name: 'web', id: 'w1', address: '10.0.0.1', port: 80 });
    const { registrationTimeUTC, ...fields } = JSON.parse(stage.text('/services/web/w1')!) as Record<string, unknown>;
    expect(typeof registrationTimeUTC).toBe('number');
    expect(JSON.stringify(fields)).toBe(
      '{"name":"web","id":"w1","address":"10.0.0.1","port":80,"sslPort":null,"payload":null,"serviceType":"DYNAMIC","uriSpec":null}',
    );
    expect(await at.names()).toEqual(['web']);
    await web.update({ enabled: false });
    expect(stage.text('/services/web/w1')).toContain('"enabled":false');
    await web.close();
    await web.close();
  });

  it('reject names and ids that contain a slash', async () => {
    const at = services(stage.zk, '/services');
    await expect(at.register({ name: 'web', id: 'host/1' })).rejects.toThrow(RangeError);
    await expect(at.register({ name: 'a/b' })).rejects.toThrow(RangeError);
    expect(() => at.of('a/b')).toThrow(RangeError);
    expect(await stage.zk.exists('/services')).toBeNull();
  });

  it('are picked round-robin or sticky, and skipped while marked down', async () => {
    const at = services(stage.zk, '/services');
    const registered = await Promise.all(['a', 'b', 'c'].map((id) => at.register({ name: 'web', id })));
    await using web = services(stage.other, '/services').of('web');
    await web.ready;
    const pick = async (strategy: 'roundRobin' | 'sticky'): Promise<string | undefined> =>
      (await web.pick(strategy))?.id;
    expect([await pick('roundRobin'), await pick('roundRobin'), await pick('roundRobin')].sort()).toEqual([
      'a',
      'b',
      'c',
    ]);
    const stuck = (await pick('sticky'))!;
    expect(await pick('sticky')).toBe(stuck);
    web.markDown({ id: stuck }, { ttl: 1000 });
    expect(await pick('sticky')).not.toBe(stuck);
    await stage.server.clock.advance(1001);
    expect(web.instances()).toHaveLength(3);
    expect((await web.pick((all) => all.at(-1) ?? null))?.id).toBe('c');
    await Promise.all(registered.map((one) => one.close()));
    await stage.server.clock.settle();
    expect(await web.pick('random')).toBeNull();
  });
});

describe('configuration', () => {
  it('keeps the last valid value after an invalid write', async () => {
    const invalid: string[] = [];
    await using cfg = await openConfig(stage.zk, '/cfg', number, {
      seed: 1,
      onInvalid: ({ name }) => invalid.push(name),
    });
    await stage.other.set('/cfg', '{');
    await stage.server.clock.settle();
    expect([cfg.value, invalid]).toEqual([1, ['InvalidDataError']]);
    await stage.other.set('/cfg', '7');
    await stage.server.clock.settle();
    expect([cfg.value, cfg.version]).toEqual([7, 2]);
  });

  it('loses no concurrent update', async () => {
    await using cfg = await openConfig(stage.zk, '/cfg', number, { seed: 0 });
    await using theirs = await openConfig(stage.other, '/cfg', number);
    await Promise.all(Array.from({ length: 10 }, (_, n) => [cfg, theirs][n % 2].update((value) => value + 1)));
    expect(stage.text('/cfg')).toBe('10');
  });

  it('of several nodes retries when the one that it writes changes', async () => {
    await stage.server.seed({ '/a': '1', '/b': '1' });
    const part = (path: string) => ({ path, codec: number });
    await using set = await openConfigSet(stage.zk, { a: part('/a'), b: part('/b') });
    let asked = 0;
    await set.update(async ({ a }) => {
      if (++asked === 1) await stage.other.set('/a', '100');
      return { a: a + 1 };
    });
    expect([asked, stage.text('/a')]).toEqual([2, '101']);
  });
});

describe('a tree cache', () => {
  it('applies its filter, and reports a replaced node', async () => {
    await stage.server.seed({ '/t/a/deep': 'x', '/t/skip/me': 'x', '/t/b': '1' });
    await using cache = treeCache(stage.zk, '/t', { filter: (path) => path !== '/t/skip' });
    await cache.ready;
    expect([...cache.tree().keys()]).toEqual(['/t', '/t/a', '/t/a/deep', '/t/b']);
    expect(cache.children('/t')).toEqual(['a', 'b']);
    const changes: string[] = [];
    const watching = (async () => {
      for await (const { type, path } of cache.changes()) {
        changes.push(`${type} ${path}`);
        if (path === '/t/end') return;
      }
    })();
    await stage.server.clock.settle();
    changes.length = 0;
    await stage.other.multi().delete('/t/b').create('/t/b', '2').set('/t/a', 'new').commit();
    await stage.server.clock.settle();
    await stage.other.create('/t/end');
    await stage.until(watching);
    expect(changes.sort()).toEqual(['added /t/end', 'changed /t/a', 'replaced /t/b']);
  });

  it('is stale while disconnected, and catches up after the reconnect', async () => {
    await stage.server.seed({ '/t/a': '1', '/t/b': '1' });
    await using cache = treeCache(stage.zk, '/t');
    await cache.ready;
    stage.server.cutOff(stage.zk);
    await stage.server.clock.advance('9s');
    expect(cache.stale).toBe(true);
    await stage.other.multi().delete('/t/a').set('/t/b', '2').create('/t/c').commit();
    expect(cache.children('/t')).toEqual(['a', 'b']);
    stage.server.heal();
    await stage.quiesce();
    expect([cache.stale, cache.children('/t')]).toEqual([false, ['b', 'c']]);
    expect(new TextDecoder().decode(cache.get('/t/b')!.data)).toBe('2');
  });

  it('fails above maxNodes', async () => {
    await stage.server.seed({ '/t/a': '', '/t/b': '', '/t/c': '' });
    await using cache = treeCache(stage.zk, '/t', { maxNodes: 2 });
    await expect(cache.ready).rejects.toBeInstanceOf(RangeError);
  });
});
