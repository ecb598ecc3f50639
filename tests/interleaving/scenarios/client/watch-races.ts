// Races of watches: changes that a client misses, loops that fall behind, and servers without persistent watches.

import type { Client, StreamEvent } from '@corral/client';
import { anySession } from '../../run/race.ts';
import type { Race, Races } from '../../run/race.ts';
import { codeOf } from './parts.ts';
import { wired } from './wire.ts';

/** Collects events. `take` waits for those on their way, and returns them sorted. */
function recorder(race: Race): { listener: (event: StreamEvent) => void; take: () => Promise<string[]> } {
  const heard: string[] = [];
  return {
    listener: ({ type, path }) => void heard.push(`${type} ${path}`),
    take: () => race.wait(100).then(() => heard.splice(0).sort()),
  };
}

/** Breaks the connection, perhaps with its session, and lets the actor write before the client is back. */
async function miss(race: Race, zk: Client, write: () => Promise<unknown>): Promise<void> {
  // The client may still be in its backoff when the write is done.
  const held = race.inject({ ...anySession, op: 'connect', times: Infinity, do: 'hold', isOptional: true });
  if (race.run.pick(true, false)) race.run.expire(zk.session?.id);
  else race.run.servers.dropConnection(zk.session!.id);
  await write().finally(() => (held.remove(), held.release()));
  await race.wait(20);
  await zk.sync();
}

export const watchRaces: Races = {
  async 'a standard watch fires once for a change that its client has missed, and for no other'(race) {
    const { zk } = await wired(race);
    const { listener: watch, take } = recorder(race);
    await zk.multi().create('/set').create('/gone').create('/parent').create('/same').commit();
    for (const path of ['/set', '/gone', '/same', '/new', '/never']) await zk.exists(path, { watch });
    // The same listener counts once.
    await zk.get('/set', { watch });
    for (const path of ['/parent', '/same']) await zk.children(path, { watch });
    await miss(race, zk, () =>
      race.zk.multi().set('/set', '').delete('/gone').create('/new').create('/parent/n').commit(),
    );
    race.expectEqual(await take(), ['changed /set', 'children /parent', 'created /new', 'deleted /gone']);
    await miss(race, zk, () => race.zk.set('/set', ''));
    await race.zk.multi().set('/same', '').create('/same/n').create('/never').commit();
    race.expectEqual(await take(), ['changed /same', 'children /same', 'created /never']);
  },

  async 'a watch outlasts another one on its node that fails during a reconnect'(race) {
    const { run } = race;
    const { zk, wire } = await wired(race);
    const { listener, take } = recorder(race);
    const mode = run.pick('persistent', 'persistentRecursive');
    await zk.addWatch('/', { mode, listener });
    race.inject({ session: zk.session!.id, op: 'addWatch', do: { error: 'ThrottledOp' } });
    if (run.pick(true, false)) wire.cut();
    const failing = codeOf(zk.addWatch('/', { mode, listener: (event) => listener(event) }));
    if (zk.state === 'connected') await failing.then(() => wire.cut());
    race.expectEqual(await failing, 'ThrottledOp');
    await zk.set('/', '');
    race.expectEqual(await take(), ['changed /', 'reset /']);
  },

  async 'changed ends with its own timeout, and outlasts that of its client'(race) {
    const { zk } = await wired(race);
    race.expectEqual([await codeOf(zk.changed('/', { timeout: 100 })), zk.stats().watches], ['OperationTimeout', 0]);
    const next = codeOf(zk.scope('/', { callTimeout: 100 }).changed('/'));
    await race.wait(200);
    await miss(race, zk, () => race.zk.set('/', ''));
    race.expectEqual(await next, 'done');
  },

  async 'an event has the path of each scope, and raises lastZxid'(race) {
    const { zk } = await wired(race);
    const whole = race.run.servers.createClient();
    const [inScope, atRoot] = [recorder(race), recorder(race)];
    const mode = 'persistentRecursive';
    try {
      await zk.scope('/a').addWatch('/', { mode, listener: inScope.listener });
      await zk.exists('/a', { watch: (event) => inScope.listener(event) });
      await whole.addWatch('/', { mode, listener: (event) => event.path.endsWith('/a/n') && atRoot.listener(event) });
      const [, , { stat }] = await race.zk.multi().create('/a').create('/ab').create('/a/n').commit();
      race.expectEqual(await inScope.take(), ['created /', 'created /a', 'created /n']);
      race.expectEqual([await atRoot.take(), zk.lastZxid >= stat.czxid], [[`created ${race.root}/a/n`], true]);
    } finally {
      await whole.close();
    }
  },

  async 'a loop that falls behind gets the newest events, or a reset and what follows it'(race) {
    const { zk } = await wired(race);
    const stream = zk.watch('/', { recursive: true, bufferMax: 2 });
    const { listener, take } = recorder(race);
    const loop = stream[Symbol.asyncIterator]();
    const read = async (count: number): Promise<string[]> => {
      await zk.sync();
      await race.wait(10);
      for (let left = count; left > 0; left--) void loop.next().then(({ value }) => value && listener(value), String);
      return await take();
    };
    await stream.ready;
    await zk.multi().create('/a').create('/b').delete('/a').commit();
    race.expectEqual(await read(2), ['created /b', 'deleted /a']);
    await zk.multi().create('/c').create('/d').create('/e').create('/f').commit();
    race.expectEqual(await read(2), ['created /f', 'reset /']);
    await zk.multi().delete('/c').delete('/d').commit();
    await miss(race, zk, () => race.zk.delete('/e'));
    race.expectEqual(await read(4), ['deleted /c', 'deleted /d', 'reset /']);
  },

  async 'an emulated watch follows subtrees that come, go and are replaced'(race) {
    const { zk } = await wired(race);
    const { listener, take } = recorder(race);
    race.inject({ session: zk.session!.id, op: 'addWatch', times: Infinity, do: { error: 'Unimplemented' } });
    await zk.multi().create('/t').create('/t/a').create('/t/a/n').commit();
    await zk.addWatch('/t', { mode: 'persistentRecursive', listener });
    await race.zk.multi().set('/t/a/n', '').create('/t/b').create('/t/b/n').commit();
    race.expectEqual(await take(), ['changed /t/a/n', 'created /t/b', 'created /t/b/n']);
    await race.zk.multi().delete('/t/b/n').delete('/t/b').create('/t/b').create('/t/b/m').commit();
    race.expectEqual(await take(), ['created /t/b', 'created /t/b/m', 'deleted /t/b', 'deleted /t/b/n']);
    await miss(race, zk, () => race.zk.multi().set('/t/b/m', '').create('/t/b/n').commit());
    race.expectEqual(await take(), ['changed /t/b/m', 'created /t/b/n']);
    await race.zk.deleteTree('/t');
    await take();
    await race.zk.multi().create('/t').create('/t/a').commit();
    race.expectEqual(await take(), ['created /t', 'created /t/a']);
  },
};
