// Nodes that a process keeps, and views of them. Until it is closed, such a node always returns, with its latest data.

import { text } from '@corral/client';
import { group, persistentNode, persistentTtlNode, services } from '@corral/recipes';
import type { PersistentNode, PersistentTtlNode } from '@corral/recipes';
import { catchesUp, follow } from '../contracts/view.ts';
import { bytes, withBuffer } from '../contracts/writes.ts';
import type { Actor } from '../run/actor.ts';
import type { Run, Scenarios } from '../run/run.ts';

const isKept = (run: Run, actor: Actor, holds: () => boolean): Promise<void> =>
  run.eventually(() => actor.mayHaveStopped || holds(), 'a kept node has its latest data');

/** Expects a node with the data `first`, and changes that. */
async function change(run: Run, actor: Actor, node: PersistentNode | PersistentTtlNode): Promise<void> {
  await actor.background('ready', () => node.ready);
  await isKept(run, actor, () => run.stored(node.path) === 'first');
  await actor.call('set', () => withBuffer('second', (data) => node.set(data, { signal: actor.signal })));
  if (run.pick(true, false))
    await actor.call('set without bytes', () => node.set({} as never), { TypeError: 'always' });
  await run.clock.sleep(run.pick(0, 30, 3000));
  await isKept(run, actor, () => run.stored(node.path) === 'second');
}

export const membership: Scenarios = {
  async persistentNode(run) {
    await run.together(2, async (actor) => {
      const options = {
        mode: run.pick('ephemeral', 'ephemeralSequential'),
        onConflict: run.pick('wait', 'takeOver', 'fail'),
      };
      const node = withBuffer('first', (data) => persistentNode(actor.zk, `/r/${actor.name}`, data, options));
      if (run.pick(true, true, false)) await change(run, actor, node);
      else await run.clock.sleep(run.pick(5, 10, 15));
      await actor.background('close', () => node.close());
    });
  },

  async persistentTtlNode(run) {
    await run.together(2, async (actor) => {
      const node = withBuffer('first', (data) => persistentTtlNode(actor.zk, `/r/${actor.name}`, data, { ttl: 5000 }));
      await change(run, actor, node);
      await actor.background('close', () => node.close(run.pick('now', 'now', 'now', 'later')));
    });
    await run.calm();
    await run.eventually(() => run.nodes('/r/').length === 0, 'a closed node goes after its TTL');
  },

  async group(run) {
    await run.together(2, async (actor) => {
      const { zk, signal, name } = actor;
      const readers = group(zk, '/r', { codec: text });
      let seen: unknown;
      const following = follow(run, actor, readers.changes({ signal }), ({ members }) => {
        seen = members.map(({ id, data }) => [`/r/${id}`, data]);
      });
      const stored = (): unknown => run.nodes('/r/').map(({ path, data }) => [path, data]);
      const { value: member } = await actor.call('join', () =>
        withBuffer('first', (data) => group(zk, '/r', { codec: bytes }).join(name, data, { signal })),
      );
      if (member !== undefined) {
        await change(run, actor, member);
        await actor.call('members', () => readers.members({ signal }));
        await catchesUp(run, actor, () => seen, stored);
        await actor.background('close', () => member.close());
      }
      await catchesUp(run, actor, () => seen, stored);
      actor.abort();
      await following;
    });
  },

  async services(run) {
    const [provider, consumer] = run.actors;
    await using view = services(consumer.zk, '/r').of('mail');
    const seen = (): unknown[] => view.instances().map(({ port }) => port);
    const stored = (): number[] =>
      run.nodes('/r/mail/').map(({ data }) => (JSON.parse(data!) as { port: number }).port);
    const changes = view.changes({ signal: consumer.signal });
    const following = run.pick(true, false) ? follow(run, consumer, changes, () => undefined) : undefined;

    const { zk, signal } = provider;
    const instance = { name: 'mail', address: 'host', port: 1, format: run.pick('curator', 'spring') };
    const { value: registration } = await provider.call('register', () =>
      services(zk, '/r').register(instance, { signal }),
    );
    if (registration !== undefined) {
      await provider.call('update', () => registration.update({ port: 2 }, { signal }));
      await isKept(run, provider, () => stored().includes(2));
      await catchesUp(run, consumer, seen, stored);
      await consumer.call('pick', () =>
        view.pick(run.pick('roundRobin', 'random', 'sticky'), { signal: consumer.signal }),
      );
      await consumer.call('names', () => services(consumer.zk, '/r').names());
      await provider.background('close', () => registration.close());
    }
    await catchesUp(run, consumer, seen, stored);
    consumer.abort();
    await following;
  },
};
