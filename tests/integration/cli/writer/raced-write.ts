import type { Client } from '@corral/client';
import { applyPlan, planOf, readLive } from '@corral/history';
import type { Goal, LiveTree } from '@corral/history';
import { copyGoal } from '../../../../packages/cli/src/transfer/copy.ts';
import { liveTree } from '../../../../packages/cli/src/transfer/live-tree.ts';

/** Lets the writer set or delete a node, which gets the data `theirs` after the writer's last read. */
export async function racedWrite(client: Client, op: 'set' | 'delete', path: string): Promise<void> {
  const tree = liveTree({ client, call: {} });
  const { acl } = await client.getAcl(path);
  const data = Buffer.from('ours');
  const node = { path: '', type: 'persistent', data, acl, sequence: 0, ctime: new Date(0) } as const;
  const goal: Goal =
    op === 'set'
      ? await copyGoal({ client, call: {} }, { nodes: [node], to: path, existing: { only: 'data' }, counters: false })
      : { at: 0, mode: 'delete', targets: new Map([[path, { node: undefined }]]) };
  const send: LiveTree['send'] = async (...request) => {
    await client.set(path, 'theirs');
    return await tree.send(...request);
  };
  await applyPlan({ ...tree, send }, await planOf(goal, await readLive(tree, goal)));
}
