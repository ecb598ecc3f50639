// Lists the missing subtrees at or below a node, newest first.

import type { Deletion, RouteOutput } from '@corral/api';
import { formatZxid } from '@corral/protocol';
import { useState } from 'preact/hooks';
import { api, can } from '../../api/client.ts';
import { SessionLink } from '../../clients/link.tsx';
import { formatCount } from '../../format.ts';
import { linkWith, route, setParams } from '../../router.ts';
import { common } from '../../strings/common.ts';
import { ages, deletionKinds, orders, t } from '../../strings/history.ts';
import { Ago } from '../../ui/ago.tsx';
import { Badge } from '../../ui/layout.tsx';
import { usePaged } from '../../ui/load.ts';
import type { Paged } from '../../ui/load.ts';
import { Safe, visible } from '../../ui/safe.tsx';
import { Loaded } from '../../ui/states.tsx';
import { Table } from '../../ui/table.tsx';
import type { Column } from '../../ui/table.tsx';
import type { Target } from './restore.tsx';

type Page = RouteOutput<'GET /history/deleted'>;
type Params = Readonly<Record<string, string | undefined>>;

const shownFirst = 8;
/** Ordinary traffic is always the newest, and must leave room for other deletes. */
const consumedFirst = 3;

export const HistoryLink = ({ path }: { readonly path: string }) => (
  <a class="mono wraps" href={linkWith({ path })}>
    <Safe text={path} max={400} />
  </a>
);

/** A search returns an empty page at its deadline, so this follows `next` until a page has something. */
export async function searchOn<P extends { readonly next: string | null }>(
  cursor: string | undefined,
  get: (cursor: string | undefined) => Promise<P>,
  isEmpty: (page: P) => boolean,
): Promise<{ items: P[]; next: string | null }> {
  const items = [await get(cursor)];
  for (let last = items[0]; last.next !== null && isEmpty(last);) items.push((last = await get(last.next)));
  return { items, next: items.at(-1)!.next };
}

export function useDeletions(path: string): Paged<Page> {
  const { client, minNodes, since, order }: Params = route.value.params;
  const filter = { client, since, minNodes: Number(minNodes) || undefined };
  const query = { path, ...filter, grouped: true, order: order === 'size' ? order : 'newest' } as const;
  return usePaged(
    (first, signal) =>
      searchOn(
        first,
        (cursor) => api('GET /history/deleted', { query: { ...query, cursor } }, signal),
        // Ordinary traffic alone must not end the search for a deleted subtree.
        ({ deletions }) => deletions.length < shownFirst && deletions.every(({ kind }) => kind === 'consumed'),
      ),
    [path, client, minNodes, since, order],
  );
}

/** Each search replays the log, so a field applies on Enter or when it is left, not on each key. */
function Filters() {
  const params: Params = route.value.params;
  const field = (name: string, label: string) => ({
    'aria-label': label,
    onChange: ({ currentTarget }: { currentTarget: { value: string } }) => setParams({ [name]: currentTarget.value }),
  });
  const options = (texts: Readonly<Record<string, string>>) =>
    Object.entries(texts).map(([value, text]) => <option value={value}>{text}</option>);
  return (
    <div class="row">
      <input type="search" placeholder={t.client} defaultValue={params.client} {...field('client', t.client)} />
      <input
        type="number"
        min={1}
        placeholder={t.minNodes}
        defaultValue={params.minNodes}
        {...field('minNodes', t.minNodes)}
      />
      <select value={params.since ?? ''} {...field('since', common.time)}>
        {options({ '': t.anyTime, ...ages })}
      </select>
      <select value={params.order ?? 'newest'} {...field('order', t.order)}>
        {options(orders)}
      </select>
    </div>
  );
}

function columnsOf(top: string, rows: readonly Deletion[], onRestore: (target: Target) => void): Column<Deletion>[] {
  const { client, minNodes, order }: Params = route.value.params;
  // "All since" selects a range of zxids, so it would also revert the deletes that the list hides.
  const listsAllLater = (client ?? minNodes) === undefined && order !== 'size';
  const newest = Math.max(...rows.filter(({ kind }) => kind !== 'consumed').map(({ zxid }) => Number(zxid)));
  const onwardOf = (previous: string): string => `unconsumed:${formatZxid(Number(previous) + 1)}-${formatZxid(newest)}`;
  const restore: Column<Deletion> = {
    title: t.restore,
    numeric: true,
    cell: ({ path, zxid, previous, kind }) => (
      <>
        {listsAllLater && kind !== 'consumed' && Number(zxid) < newest && (
          <button
            class="small"
            title={t.sinceHint}
            onClick={() => onRestore({ path: top, deletion: zxid, include: onwardOf(previous) })}
          >
            {t.since}
          </button>
        )}
        <button
          class={kind === 'consumed' ? 'small' : 'small primary'}
          aria-label={t.restorePath(visible(path))}
          onClick={() => onRestore(kind === 'consumed' ? { path, noDefault: true } : { path, deletion: zxid })}
        >
          {t.restore}
        </button>
      </>
    ),
  };
  const pathCell = ({ path, kind }: Deletion) => (
    <>
      <HistoryLink path={path} /> {kind !== 'subtree' && <Badge>{deletionKinds[kind]}</Badge>}
    </>
  );
  const clientCell = ({ session, client, sessions }: Deletion) => (
    <>
      <SessionLink id={session} client={client} detailed />
      {sessions > 1 && <small class="muted">{t.otherSessions(formatCount(sessions - 1))}</small>}
    </>
  );
  return [
    { title: common.path, cell: pathCell },
    { title: t.nodes, numeric: true, cell: ({ nodes }) => formatCount(nodes) },
    { title: t.deletedBy, cell: clientCell },
    { title: common.time, cell: ({ time }) => <Ago time={time} /> },
    ...(can('write') ? [restore] : []),
  ];
}

export function Deletions({
  path,
  of,
  onRestore,
}: {
  readonly path: string;
  readonly of: Paged<Page>;
  readonly onRestore: (target: Target) => void;
}) {
  const [showsAll, setShowsAll] = useState(false);
  const { client, minNodes, since, order }: Params = route.value.params;
  const rows = of.value?.items.flatMap(({ deletions }) => deletions) ?? [];
  if (of.value !== undefined && rows.length === 0 && (client ?? minNodes ?? since) === undefined) return null;
  // The server ranks each searched range by itself.
  if (order === 'size')
    rows.sort((a, b) => Number(a.kind === 'consumed') - Number(b.kind === 'consumed') || b.nodes - a.nodes);
  const surplus = new Set(rows.filter(({ kind }) => kind === 'consumed').slice(consumedFirst));
  const shown = showsAll ? rows : rows.filter((row) => !surplus.has(row)).slice(0, shownFirst);
  const more = () => {
    if (rows.length === shown.length) of.more?.();
    setShowsAll(true);
  };
  return (
    <section class="deletions">
      <h2>{t.deleted}</h2>
      <Filters />
      <Loaded of={of} dated={common.readAt}>
        {({ items }) => (
          <>
            <Table
              label={t.deleted}
              rows={shown}
              more={rows.length > shown.length || of.more ? more : undefined}
              columns={columnsOf(path, rows, onRestore)}
            />
            {items.some(({ unattributed }) => unattributed > 0) && <p class="extent">{t.unattributed}</p>}
            {!of.more && items.at(-1)!.truncated && <p class="extent">{t.olderDeletions}</p>}
          </>
        )}
      </Loaded>
    </section>
  );
}
