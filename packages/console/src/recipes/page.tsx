// The Locks & queues page. Two searches find ephemerals and marker nodes, which recognize.ts classifies. barriers.ts adds the
// barriers that only watches reveal.

import { useState } from 'preact/hooks';
import { can } from '../api/client.ts';
import { useRefresh } from '../api/events.ts';
import { find, matchesMax } from '../api/find.ts';
import { formatCount } from '../format.ts';
import { linkWith, route, setParams } from '../router.ts';
import { common } from '../strings/common.ts';
import { titles } from '../strings/frame.ts';
import { t } from '../strings/recipes.ts';
import { t as search } from '../strings/search.ts';
import { Filter, Notice, Page } from '../ui/layout.tsx';
import { useLoad } from '../ui/load.ts';
import { Empty, Loaded } from '../ui/states.tsx';
import { Extent } from '../ui/table.tsx';
import { findBarriers } from './barriers.ts';
import { RecipeCard } from './card.tsx';
import { WaitForGraph } from './graph.tsx';
import { isPlainParent, markPattern, recognize } from './recognize.ts';
import { waitFor } from './wait-for.ts';

/** The refresh interval as a multiple of the scan time, so that a large tree is not scanned constantly. */
const restFactor = 30;

async function scan(path: string, signal: AbortSignal) {
  const begun = performance.now();
  const ephemerals = await find({ path, kind: 'ephemeral' }, signal);
  const marks = await find({ path, regex: markPattern }, signal);
  const named = recognize(ephemerals.matches, marks.matches);
  const { barriers, isPartial: lacksBarriers } = await findBarriers(path, named, signal);
  const recipes = [...named, ...barriers];
  const isPartial = (ephemerals.next ?? marks.next) !== undefined;
  return {
    recipes,
    edges: waitFor(recipes),
    isPartial,
    lacksBarriers,
    closed: marks.closed,
    tookMs: performance.now() - begun,
  };
}

export function RecipesPage() {
  const { path = '/', filter = '', groups } = route.value.params;
  const [count, setCount] = useState(12);
  const found = useLoad((signal) => scan(path, signal), [path]);
  useRefresh(
    () => found.value && found.reload(),
    Math.max(3, Math.round((restFactor * (found.value?.tookMs ?? 0)) / 1000)) * 1000,
  );
  const actions = (
    <>
      <Filter />
      <input
        key={path}
        aria-label={t.below}
        placeholder={t.below}
        spellcheck={false}
        defaultValue={path === '/' ? '' : path}
        onChange={(event) => setParams({ path: event.currentTarget.value })}
      />
      <button onClick={found.reload}>{common.refresh}</button>
    </>
  );
  return (
    <Page title={titles.recipes} hint={t.hint} actions={actions}>
      <Loaded of={found}>
        {({ recipes: all, edges, isPartial, lacksBarriers, closed }) => {
          const stuck = new Set(edges.flatMap(({ lock, inCycle }) => (inCycle ? [lock] : [])));
          const matching = all.filter((one) => one.path.includes(filter));
          const recipes = matching
            .filter((one) => groups !== undefined || !isPlainParent(one))
            .sort((a, b) => Number(stuck.has(b.path)) - Number(stuck.has(a.path)));
          return (
            <>
              {isPartial && <Notice tone="warn">{t.partial(formatCount(matchesMax))}</Notice>}
              {closed > 0 && <Notice tone="warn">{search.closed(formatCount(closed))}</Notice>}
              {stuck.size > 0 && <WaitForGraph edges={edges} />}
              {recipes.length === 0 && <Empty>{t.nothing}</Empty>}
              <div class="grid recipes">
                {recipes.slice(0, count).map((recipe) => (
                  <RecipeCard key={recipe.path} recipe={recipe} isDeadlocked={stuck.has(recipe.path)} />
                ))}
              </div>
              {count < recipes.length && (
                <Extent count={count} total={recipes.length} more={() => setCount(count * 2)} />
              )}
              {matching.length > recipes.length && (
                <a href={linkWith({ groups: true })}>{t.showGroups(formatCount(matching.length - recipes.length))}</a>
              )}
              <p class="muted">{!can('inspect') ? t.noBarriers : lacksBarriers ? t.someBarriers : t.ownBarriers}</p>
            </>
          );
        }}
      </Loaded>
    </Page>
  );
}
