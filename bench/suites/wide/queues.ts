// The queue, as a recipe and as commands.

import { inWindows } from '@corral/client';
import type { Client } from '@corral/client';
import { queue } from '@corral/recipes';
import type { Kit, Needs, Program, Rows, Site } from './row.ts';
import { atOnce, callsAt, inTurn, range } from './row.ts';
import { valueOf } from './shapes.ts';

const long = { maxItems: 1e9 };

/** Writes items in the layout that the guide describes, which is quicker than producing or failing them. */
const stored =
  (parent: 'items' | 'dead') =>
  async ({ zk, root, size }: Site): Promise<void> => {
    await queue(zk, root).putAll([]);
    await inWindows(range(size), (n) => {
      const path = `${root}/${parent}/_c_${crypto.randomUUID()}-100-0000000000000-`;
      return zk.create(path, `{"attempts":0}\n${JSON.stringify(valueOf(n))}`, { mode: 'persistentSequential' });
    });
  };

const backlog = { small: 300, prepare: stored('items') };
const deadLetters = { small: 100, prepare: stored('dead') };
const reading = (size: number): Needs => ({ reads: size });
/** A put, a claim and an acknowledgment, and the read of the item. */
const working = (jobs: number): Needs => ({ writesInTurn: 3 * jobs, readsInTurn: jobs });

/** Starts a worker on each client. Returns a function that puts a job, and waits until one of them has it. */
function startWorkers({ recipes, zk, root }: Kit, clients: readonly Client[]): () => Promise<unknown> {
  let onJob = (): void => undefined;
  for (const client of clients) void recipes.queue(client, root).process(() => onJob());
  const producer = recipes.queue(zk, root, long);
  return () => Promise.all([new Promise<void>((resolve) => (onJob = resolve)), producer.put(valueOf(0))]);
}

/** From 2 to 50 workers. The first job waits for their start. */
const oneAtATime: Program = async (kit) => {
  const runJob = startWorkers(kit, await kit.clients(Math.max(2, kit.size >> 1)));
  await runJob();
  return () => inTurn(callsAt(kit.size, 1), runJob);
};

export const queueRows: Rows = {
  'queue peek': { ...backlog, needs: reading, command: ({ root, size }) => `queue peek ${root} --count ${size}` },
  'queue size': { ...backlog, needs: () => reading(2), command: ({ root }) => `queue size ${root}` },
  'queue find': {
    ...backlog,
    needs: () => reading(3),
    command: ({ root }) => `queue find ${root} ${crypto.randomUUID()}`,
    mayRefuse: true,
  },
  'queue dead': { ...deadLetters, needs: reading, command: ({ root }) => `queue dead ${root}` },
  'queue revive --all': {
    ...deadLetters,
    needs: (size) => ({ reads: size, creates: size, deletes: size }),
    command: ({ root }) => `queue revive ${root} --all`,
  },
  'queue.size': {
    ...backlog,
    needs: (size) => ({ readsInTurn: callsAt(size, backlog.small) }),
    program:
      ({ recipes, zk, root, size }) =>
      () =>
        inTurn(callsAt(size, backlog.small), () => recipes.queue(zk, root).size()),
  },
  'queue.peek': {
    ...backlog,
    needs: reading,
    program:
      ({ recipes, zk, root }) =>
      () =>
        recipes.queue(zk, root).peek(),
  },
  'queue.put': {
    small: 200,
    needs: (size) => ({ creates: size }),
    program({ recipes, zk, root, size }) {
      const producer = recipes.queue(zk, root, long);
      return () => atOnce(size, (n) => producer.put(valueOf(n)));
    },
  },
  'queue.consume, by backlog': {
    ...backlog,
    needs: (size) => working(callsAt(size, backlog.small)),
    async program({ recipes, zk, root, size }) {
      const items = recipes.queue(zk, root, long);
      const messages = items.consume();
      const replace = async (): Promise<void> => {
        await items.put(valueOf(0));
        await (await messages.next()).value!.ack();
      };
      await replace();
      return () => inTurn(callsAt(size, backlog.small), replace);
    },
  },
  'queue.process, by idle workers': {
    small: 1,
    needs: (size) => working(callsAt(size, 1)),
    program: oneAtATime,
  },
};
