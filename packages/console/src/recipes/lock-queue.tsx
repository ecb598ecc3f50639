// The holder and the waiters of a lock or election, on the page of its own node.

import { childPath } from '@corral/protocol';
import { api } from '../api/client.ts';
import { statsPerPage } from '../api/nodes.ts';
import { useLive } from '../api/events.ts';
import { t } from '../strings/recipes.ts';
import { useLoad } from '../ui/load.ts';
import { RecipeCard } from './card.tsx';
import { hasWaitQueue, recognize } from './recognize.ts';

/** Shows nothing if the children of `path` are not those of a lock or election. */
export function LockQueue({ path }: { readonly path: string }) {
  const { value, error, reload } = useLoad(
    async (signal) => {
      const { children } = await api(
        'GET /tree',
        { query: { path, order: 'natural', include: 'stat', limit: statsPerPage(100) } },
        signal,
      );
      // A child that the user may not read has no `kind`. Assume it is ephemeral, so it stays in the lock's queue.
      const nodes = children
        .filter(({ kind = 'ephemeral' }) => kind === 'ephemeral')
        .map(({ name, stat }) => ({ path: childPath(path, name), stat }));
      return recognize(nodes, []).find((one) => one.path === path && hasWaitQueue(one.kind));
    },
    [path],
  );
  useLive('tree', reload, [path]);
  if (value === undefined || error !== undefined) return null;
  return (
    <div class="recipes">
      <RecipeCard recipe={value} title={t.holderAndQueue} />
    </div>
  );
}
