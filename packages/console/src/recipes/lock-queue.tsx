// The holder and the waiters of a lock or election, on the page of its own node.

import { api, statsPerPage } from '../api/client.ts';
import { useLive, useRefresh } from '../api/events.ts';
import { formatCount } from '../format.ts';
import { joined } from '../paths.ts';
import { t } from '../strings/recipes.ts';
import { useLoad } from '../ui/load.ts';
import { RecipeCard } from './card.tsx';
import { hasWaitQueue, recognize } from './recognize.ts';

/** Shows nothing if the children of `path` are not those of a lock or election. */
export function LockQueue({ path }: { readonly path: string }) {
  const { value, error, reload } = useLoad(
    async (signal) => {
      const { children, next, total } = await api(
        'GET /tree',
        { query: { path, order: 'natural', include: 'stat', limit: statsPerPage(100) } },
        signal,
      );
      // A child that the user may not read has no `kind`. Assume it is ephemeral, so it stays in the lock's queue.
      const nodes = children
        .filter(({ kind = 'ephemeral' }) => kind === 'ephemeral')
        .map(({ name, stat }) => ({ path: joined(path, name), stat }));
      const recipe = recognize(nodes, []).find((one) => one.path === path && hasWaitQueue(one.kind));
      return { recipe, unlisted: next === null ? 0 : total - children.length };
    },
    [path],
  );
  useLive('tree', reload, [path]);
  useRefresh(() => value?.recipe && reload()); // keeps the ages current
  if (value?.recipe === undefined || error !== undefined) return null;
  return (
    <div class="recipes">
      <RecipeCard recipe={value.recipe} title={t.holderAndQueue} />
      {value.unlisted > 0 && <p class="extent">{t.unlisted(formatCount(value.unlisted))}</p>}
    </div>
  );
}
