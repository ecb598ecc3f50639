// The Space page: which subtrees take the most, as a treemap and as a table.

import type { RouteOutput } from '@corral/api';
import { childPath, shortName } from '@corral/protocol';
import { hierarchy, treemap } from 'd3-hierarchy';
import { useRef } from 'preact/hooks';
import { api, can } from '../api/client.ts';
import { formatBytes, formatCount } from '../format.ts';
import { link, linkWith, route, setParams } from '../router.ts';
import { Progress } from '../search/progress.tsx';
import { useScan } from '../search/use-scan.ts';
import { common } from '../strings/common.ts';
import { titles } from '../strings/frame.ts';
import { space as t, t as search } from '../strings/search.ts';
import { Breadcrumb } from '../ui/breadcrumb.tsx';
import { Card, Facts, Notice, Page, Tabs, chosen } from '../ui/layout.tsx';
import { NodeName } from '../ui/node-name.tsx';
import { Prose } from '../ui/prose.tsx';
import { visible } from '../ui/safe.tsx';
import { useSize } from '../ui/size.ts';
import { Loaded } from '../ui/states.tsx';
import { Table } from '../ui/table.tsx';
import type { Column } from '../ui/table.tsx';
import './space.css';

type Space = RouteOutput<'GET /space'>;
type Measure = keyof Space['total'];

const formats = { bytes: formatBytes, nodes: formatCount, watches: formatCount };
const listedMax = 500;

export function SpacePage() {
  const { path = '/', all } = route.value.params;
  const measures = { bytes: t.bytes, nodes: t.nodes, ...(can('inspect') && { watches: t.watches }) } as Record<
    Measure,
    string
  >;
  const by = chosen('by', measures);
  // One scan serves every order and length of the list.
  const query = { path, by: 'each', limit: listedMax, paged: true } as const;
  const scan = useScan<Space>(link('space', { path }), {
    get: (cursor, signal) => api('GET /space', { query: { ...query, cursor } }, signal),
  });
  const actions = (
    <>
      <Tabs small label={t.measure} param="by" options={measures} />
      <button onClick={scan.reload} disabled={scan.isRunning}>
        {common.refresh}
      </button>
    </>
  );
  const show = (space: Space) =>
    space.progress ? (
      <div class="row" aria-busy={scan.isRunning}>
        <Progress of={space.progress} />
      </div>
    ) : (
      <Sums space={largestOf(space, by, all ? listedMax : 50)} by={by} shown={Object.keys(measures) as Measure[]} />
    );
  return (
    <Page title={titles.space} hint={t.hint} actions={actions}>
      <div class="row">
        <Breadcrumb path={path} />
        <span class="grow" />
        <a href={link('tree', { path })}>{t.inTree}</a>
      </div>
      <Loaded of={scan} dated={common.readAt}>
        {(pages) => show(pages.at(-1)!)}
      </Loaded>
    </Page>
  );
}

/** Keeps the largest subtrees by one measure, and adds the rest to `others`. */
function largestOf(space: Space, by: Measure, limit: number): Space {
  const children = space.children.toSorted((a, b) => b[by] - a[by]);
  const others = { ...space.others };
  for (const { nodes, bytes, watches } of children.splice(limit)) {
    others.children++;
    others.nodes += nodes;
    others.bytes += bytes;
    others.watches += watches;
  }
  return { ...space, children, others };
}

interface SumsProps {
  readonly space: Space;
  readonly by: Measure;
  readonly shown: readonly Measure[];
}

function Sums({ space, by, shown }: SumsProps) {
  const { path, total, children, others, closed } = space;
  const isCut = others.children > 0;
  const isLongest = Boolean(route.value.params.all);
  return (
    <>
      <Facts large rows={shown.map((measure) => [t[measure], formats[measure](total[measure])])} />
      {closed > 0 && <Notice tone="warn">{search.closed(formatCount(closed))}</Notice>}
      {children[0]?.[by] > 0 && <Treemap space={space} by={by} />}
      <Card title={t.subtrees}>
        <small class="muted">
          <Prose text={t.withPaths} />
        </small>
        <Table
          label={t.subtrees}
          rows={children}
          columns={columnsFor(space, by, shown)}
          empty={t.leaf}
          total={children.length + others.children}
          more={isCut && !isLongest ? () => setParams({ all: true }) : undefined}
        />
        {isCut && isLongest && <a href={link('tree', { path, view: 'children' })}>{t.allChildren}</a>}
      </Card>
    </>
  );
}

function columnsFor(
  { path, total }: Space,
  by: Measure,
  shown: readonly Measure[],
): Column<Space['children'][number]>[] {
  return [
    {
      title: t.subtree,
      cell: ({ name }) => (
        <a class="mono wraps" href={linkWith({ path: childPath(path, name) })}>
          <NodeName text={name} />
        </a>
      ),
    },
    ...shown.map((measure) => ({
      title: t[measure],
      numeric: true,
      cell: (row: Space['total']) => formats[measure](row[measure]),
    })),
    { title: t.share, numeric: true, cell: (row) => `${((100 * row[by]) / (total[by] || 1)).toFixed(1)} %` },
  ];
}

interface Tile {
  readonly label: string;
  readonly value: number;
  readonly path?: string;
  readonly children?: readonly Tile[];
}

/** The treemap is mouse-only. The page's table has the same links for keyboards and screen readers. */
function Treemap({ space: { path, children, others }, by }: { readonly space: Space; readonly by: Measure }) {
  const box = useRef<HTMLDivElement>(null);
  const { width, height } = useSize(box);
  const tiles: Tile[] = children.map((child) => ({
    label: visible(shortName(child.name).slice(0, 200)),
    value: child[by],
    path: childPath(path, child.name),
  }));
  tiles.push({ label: t.others(formatCount(others.children)), value: others[by] });
  const root = hierarchy<Tile>({ label: '', value: 0, children: tiles.filter(({ value }) => value > 0) }).sum(
    ({ value }) => value,
  );
  const leaves = treemap<Tile>().size([width, height]).paddingInner(3).round(true)(root).leaves();
  return (
    <div ref={box} class="treemap" aria-hidden="true">
      {leaves.map(({ data: tile, x0, x1, y0, y1 }, index) => (
        <a
          href={linkWith(tile.path ? { path: tile.path } : { all: true })}
          tabIndex={-1}
          title={`${tile.label}: ${formats[by](tile.value)}`}
          style={{
            inset: `${y0}px ${width - x1}px ${height - y1}px ${x0}px`,
            '--tile': tile.path ? `var(--series-${(index % 6) + 1})` : 'var(--edge)',
          }}
        >
          {x1 - x0 > 50 && y1 - y0 > 44 && (
            <>
              <b>{tile.label}</b>
              <span>{formats[by](tile.value)}</span>
            </>
          )}
        </a>
      ))}
    </div>
  );
}
