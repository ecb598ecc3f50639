// The client's own writes and watches.

import { json } from '@corral/client';
import type { Acl } from '@corral/client';
import { catchesUp, follow } from '../contracts/view.ts';
import { checkWrites, withArray, withBuffer } from '../contracts/writes.ts';
import { disconnects } from '../run/actor.ts';
import type { Actor } from '../run/actor.ts';
import type { Run, Scenarios } from '../run/run.ts';

/** The ways to store data at or below an existing node. */
const writes: Record<string, (actor: Actor, path: string, data: Uint8Array, acl: Acl[]) => Promise<unknown>> = {
  create: ({ zk, signal }, path, data, acl) => zk.create(`${path}/n`, data, { acl, signal }),
  'create with parents': ({ zk, signal }, path, data, acl) =>
    zk.create(`${path}/p/q/n`, data, { parents: 'container', acl, parentsAcl: acl, signal }),
  'protected create': ({ zk, signal }, path, data, acl) =>
    zk.create(`${path}/n-`, data, { mode: 'persistentSequential', protected: true, acl, signal }),
  set: ({ zk, signal }, path, data) => zk.set(path, data, { signal }),
  'idempotent set': ({ zk, signal }, path, data) => zk.set(path, data, { version: 0, idempotent: true, signal }),
  put: ({ zk, signal }, path, data, acl) => zk.put(`${path}/p/n`, data, { parents: 'persistent', acl, signal }),
  'idempotent put': ({ zk, signal }, path, data) => zk.put(`${path}/n`, data, { idempotent: true, signal }),
  async multi({ zk, signal }, path, data, acl) {
    const tx = zk.multi().check(path, 0).create(`${path}/n`, data, { acl });
    await zk.sync(path);
    await tx.commit({ signal });
  },
};

export const client: Scenarios = {
  async 'client.writes'(run) {
    await run.together(4, (_, copy) => run.operate((zk) => zk.ensurePath(`/r/${copy}`)));
    const { acl: open } = await run.operator.getAcl('/');
    const outcomes = await run.together(4, (actor, copy) => {
      const [name, write] = run.pick(...Object.entries(writes));
      return actor.request(name, () =>
        withArray(open, (acl) => withBuffer('data', (data) => write(actor, `/r/${copy}`, data, acl))),
      );
    });
    await run.calm();
    for (const [copy, outcome] of outcomes.entries())
      checkWrites(run, [outcome], run.nodes(`/r/${copy}`).filter(({ data }) => data === 'data').length);
  },

  async 'client.update'(run) {
    await run.write('/r', '0');
    const outcomes = await run.together(4, (actor) => {
      const { zk, signal } = actor;
      return actor.request('update', () => zk.update('/r', json<number>(), (count) => count + 1, { signal }), {
        BadVersion: disconnects,
      });
    });
    await run.calm();
    checkWrites(run, outcomes, Number(run.stored('/r')));
  },

  async 'client.trees'(run) {
    const removals = await run.together(2, async (actor) => {
      const { zk, signal, name } = actor;
      const leaf = `/r/${name}/p/n`;
      const made = await actor.request('ensurePath', () => zk.ensurePath(leaf, { signal }), {
        ConnectionLoss: ['close'],
      });
      if (made.is === 'done') await actor.request('delete', () => zk.delete(leaf, { idempotent: true, signal }));
      const removed = await actor.request('deleteTree', () => zk.deleteTree(`/r/${name}`, { signal }));
      return made.is === 'done' && removed.is === 'done' ? [`/r/${name}`] : [];
    });
    await run.calm();
    for (const path of removals.flat()) run.check(run.stored(path) === undefined, 'a deleted tree is gone');
  },

  async 'client.watches'(run) {
    await run.together(2, async (actor) => {
      const path = `/r/${actor.name}`;
      let version: number | undefined;
      const watching = watch(run, actor, path, (seen) => (version = seen));
      for (const data of ['1', '2', '3']) {
        await run.clock.sleep(run.pick(0, 5, 20));
        await run.write(path, data);
      }
      await catchesUp(
        run,
        actor,
        () => version,
        () => run.nodes(path).at(0)?.version,
      );
      actor.abort();
      await watching;
    });
  },
};

/** Reads the version of a node after each event of a watch. */
async function watch(run: Run, actor: Actor, path: string, saw: (version: number | undefined) => void): Promise<void> {
  const { zk, signal } = actor;
  const way = run.pick('stream', 'addWatch', 'one-shot');
  const insist = async (what: string, work: () => Promise<unknown>): Promise<void> => {
    while (!actor.had('abort', 'close')) if ((await actor.request(what, work)).is === 'done') return;
  };
  const listener = (): void => void read();
  const options = way === 'one-shot' ? { signal, watch: listener } : { signal };
  const read = (): Promise<void> => insist('exists', async () => saw((await zk.exists(path, options))?.version));

  if (way === 'addWatch') await insist(way, () => zk.addWatch(path, { mode: 'persistent', listener, signal }));
  if (way !== 'stream') return read();
  await insist('watch', async () => {
    const stream = zk.watch(path, { recursive: run.pick(true, false), coalesce: run.pick(true, false), signal });
    await stream.ready;
    await read();
    await follow(run, actor, stream, read);
  });
}
