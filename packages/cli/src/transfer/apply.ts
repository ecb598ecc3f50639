// Sends planned writes, many at a time. A server executes the requests of a session in order, so a child need not wait for
// the reply to its parent.

import type { Context } from '../lib/context.ts';
import { hasCode } from '../lib/exit-codes.ts';
import { createOptionsOf } from '../nodes/subtree.ts';
import { ifExists, windows } from '../nodes/walk.ts';
import type { Task } from '../connection/with-client.ts';
import type { Plan } from './plan.ts';
import { countingChanges } from '../lib/progress.ts';
import { unthrottled } from './throttle.ts';
import type { Write } from '../nodes/write.ts';

export async function apply(task: Task, { writes, isSerial }: Plan, context: Context): Promise<void> {
  // Single out the first create, because it also creates the missing ancestors of a chroot.
  const firstCreate = writes.find(({ op }) => op === 'create');
  const stageOf = (write: Write): unknown => (isSerial ? write : write.op === 'setData' ? 'create' : write.op);
  // Group the writes into stages that run one after another, so that nothing is deleted after a failed create.
  const stages: Write[][] = [];
  for (const [index, write] of writes.entries()) {
    if (index === 0 || stageOf(write) !== stageOf(writes[index - 1])) stages.push([]);
    stages.at(-1)!.push(write);
  }
  await countingChanges(context, writes.filter(({ isImplied }) => isImplied !== true).length, async (onDone) => {
    const make = async (write: Write): Promise<void> => {
      try {
        await send(task, write, write === firstCreate);
      } catch (error) {
        if (write.isImplied !== true || !hasCode(error, 'NodeExists')) throw error;
      }
      if (write.isImplied !== true) onDone();
    };
    const groups = stages.flatMap((stage) => [...windows(stage, ({ node }) => node.data?.length ?? 0)]);
    await sendAll(task, groups, make);
  });
}

type Make = (write: Write) => Promise<void>;

/**
 * ZooKeeper 3.4 closes the connection on create2, after which the client falls back to plain create. So creates are
 * sent one at a time until one completes without a disconnect.
 */
async function sendAll(task: Task, groups: readonly Write[][], make: Make): Promise<void> {
  let stateChanges = 0;
  task.client.on('state', () => void stateChanges++);
  let isStable = false;
  for (const window of groups) {
    while (!isStable && window.some(({ op }) => op === 'create')) {
      const [write, before] = [window.shift()!, stateChanges];
      await sendWindow(task, [write], make);
      isStable = write.op === 'create' && stateChanges === before;
    }
    await sendWindow(task, window, make);
  }
}

/** Waits for all replies even after a failure, so that the count of changes is right. */
async function sendWindow(task: Task, window: readonly Write[], make: Make): Promise<void> {
  const results = await Promise.allSettled(window.map(make));
  let wasThrottled = false;
  for (const [index, result] of results.entries()) {
    if (result.status === 'fulfilled') continue;
    const error: unknown = result.reason;
    const isConsequence = wasThrottled && (hasCode(error, 'NoNode') || hasCode(error, 'NotEmpty'));
    if (!isConsequence && !hasCode(error, 'ThrottledOp')) throw error;
    wasThrottled = true;
    await unthrottled(task, () => make(window[index]));
  }
}

function send({ client, call }: Task, { op, path, node, version = 'any' }: Write, parents: boolean): Promise<unknown> {
  switch (op) {
    case 'create':
      return client.create(path, node.data, {
        ...createOptionsOf(node),
        ...(parents && { parents: 'persistent' }),
        ...call,
      });
    case 'setData':
      return client.set(path, node.data, { version, ...call });
    case 'setACL':
      return client.setAcl(path, node.acl, call);
    case 'delete':
      return ifExists(client.delete(path, call));
  }
}
