// Configurations and tree caches have the contract of a view, and their updates that of a write.

import { json } from '@corral/client';
import { openConfig, openConfigSet, treeCache } from '@corral/recipes';
import { catchesUp, follow } from '../contracts/view.ts';
import { checkWrites } from '../contracts/writes.ts';
import { disconnects, sessionEnds } from '../run/actor.ts';
import type { Errors } from '../run/actor.ts';
import type { Scenarios } from '../run/run.ts';

const codec = json<number>();
/** An update is pinned to its session, and cannot always tell whether an unanswered write was its own. */
const updateErrors: Errors = {
  ConnectionLoss: disconnects,
  BadVersion: disconnects,
  SessionExpired: sessionEnds,
  NoNode: ['deleted path'],
};

export const caches: Scenarios = {
  async 'openConfig.changes'(run) {
    await run.together(2, async (actor) => {
      const { zk, signal, name } = actor;
      const path = `/r/${name}`;
      const { value: config } = await actor.call('openConfig', () => openConfig(zk, path, codec, { seed: 0, signal }));
      if (config === undefined) return;
      let last = 0;
      const following = follow(run, actor, config.changes({ signal }), (value) => {
        run.check(value >= last, 'a view never goes back');
        last = value;
      });
      for (const data of ['1', 'invalid', '2']) {
        await run.write(path, data);
        await run.clock.sleep(run.pick(0, 10));
      }
      await catchesUp(
        run,
        actor,
        () => last,
        () => Number(run.stored(path) ?? config.value),
      );
      actor.abort();
      await Promise.all([following, config.close()]);
    });
  },

  async 'openConfig.update'(run) {
    const outcomes = await run.together(3, (actor) =>
      actor.call(
        'update',
        async () => {
          const { zk, signal } = actor;
          await using config = await openConfig(zk, '/r', codec, { seed: 0, signal });
          await config.update((count) => count + 1, { signal });
        },
        updateErrors,
      ),
    );
    await run.calm();
    checkWrites(run, outcomes, Number(run.stored('/r') ?? 0));
  },

  async openConfigSet(run) {
    const parts = { x: { path: '/r/x', codec }, y: { path: '/r/y', codec } };
    await Promise.all([run.write('/r/x', '0'), run.write('/r/y', '0')]);
    let opened = 0;
    const updating = run.together(2, async (actor) => {
      const { zk, signal } = actor;
      const { value: config } = await actor.call('openConfigSet', () => openConfigSet(zk, parts, { signal }));
      opened++;
      if (config === undefined) return [];
      const following = follow(run, actor, config.changes({ signal }), ({ x, y }) =>
        run.check(x === y, 'the values are from one state'),
      );
      const outcome = await actor.call(
        'update',
        () => config.update(({ x, y }) => ({ x: x + 1, y: y + 1 }), { signal }),
        updateErrors,
      );
      await catchesUp(
        run,
        actor,
        () => config.values.x,
        () => (run.hasAllData ? Number(run.stored('/r/x')) : config.values.x),
      );
      actor.abort();
      await Promise.all([following, config.close()]);
      return [outcome];
    });
    await run.eventually(() => opened === 2 || !run.hasAllData, 'a set opens if its nodes exist');
    if (opened < 2) for (const actor of run.actors) actor.abort();
    const outcomes = await updating;
    await run.calm();
    checkWrites(run, outcomes.flat(), Number(run.stored('/r/x')));
  },

  async treeCache(run) {
    await run.together(2, async (actor) => {
      const recursive = run.pick(true, true, false);
      await using cache = treeCache(actor.zk, '/r', { recursive, data: run.pick('keep', 'skip') });
      const versions = new Map<string, number>();
      const following = follow(run, actor, cache.changes({ signal: actor.signal }), ({ path, node }) =>
        node === null ? versions.delete(path) : versions.set(path, node.stat.version),
      );
      for (let round = 0; round < 4; round++) {
        const path = run.pick('/r/x', '/r/x/deep', '/r/y');
        await (run.pick(true, true, false) ? run.write(path, `${round}`) : run.operate((zk) => zk.deleteTree(path)));
        await run.clock.sleep(run.pick(0, 3, 15));
      }
      const stored = (): Map<string, number> => {
        const nodes = run.nodes('/r').filter(({ path }) => recursive || path !== '/r/x/deep');
        return new Map(nodes.map(({ path, version }) => [path, version]));
      };
      await catchesUp(run, actor, () => !cache.stale && versions, stored);
      actor.abort();
      await following;
    });
  },
};
