// The children of a node as a table, with the actions for a selection of them.

import type { Child } from '@corral/api';
import { childPath, isUndeletable, shortName } from '@corral/protocol';
import { useState } from 'preact/hooks';
import { api, can } from '../api/client.ts';
import { slowRefreshMs, useLive, useRefresh } from '../api/events.ts';
import { formatBytes, formatCount } from '../format.ts';
import { kinds } from '../strings/kinds.ts';
import { t } from '../strings/tree.ts';
import { Ago } from '../ui/ago.tsx';
import { PathLink } from '../ui/layout.tsx';
import { usePaged } from '../ui/load.ts';
import { visible } from '../ui/safe.tsx';
import { PagedTable } from '../ui/table.tsx';

const actions = ['export', 'copy', 'move', 'delete'] as const;

interface ChildrenProps {
  readonly path: string;
  readonly onAction: (action: (typeof actions)[number], names: string[]) => void;
}

export function ChildrenView({ path, onAction }: ChildrenProps) {
  const list = usePaged(
    async (cursor, signal) => {
      const { children, next, total } = await api(
        'GET /tree',
        { query: { path, cursor, order: 'natural', include: 'stat' } },
        signal,
      );
      return { items: children, next, total };
    },
    [path],
  );
  useLive('tree', list.reload, [path]);
  useRefresh(list.reload, slowRefreshMs);
  const [ticked, setTicked] = useState<ReadonlySet<string>>(new Set());
  const names = (list.value?.items ?? [])
    .map(({ name }) => name)
    .filter((name) => !isUndeletable(childPath(path, name)));
  const selected = names.filter((name) => ticked.has(name));
  const toggle = (name: string) =>
    setTicked(new Set(ticked.has(name) ? selected.filter((other) => other !== name) : [...selected, name]));
  const nameCell = ({ name }: Child) => (
    <div class="selectable">
      <input
        type="checkbox"
        aria-label={t.select(visible(shortName(name)))}
        disabled={isUndeletable(childPath(path, name))}
        checked={ticked.has(name)}
        onChange={() => toggle(name)}
      />
      <PathLink path={childPath(path, name)} text={name} />
    </div>
  );
  return (
    <>
      {names.length > 0 && (
        <SelectionBar {...{ names, selected, onAction }} onSelect={(all) => setTicked(new Set(all))} />
      )}
      <PagedTable
        of={list}
        label={t.children}
        empty={t.noChildren}
        keyOf={({ name }) => name}
        columns={[
          { title: t.name, cell: nameCell },
          { title: t.kind, cell: ({ kind }) => kind && kinds[kind] },
          { title: t.size, numeric: true, cell: ({ stat }) => stat && formatBytes(stat.dataLength) },
          { title: t.children, numeric: true, cell: ({ stat }) => stat && formatCount(stat.numChildren) },
          { title: t.modified, numeric: true, cell: ({ stat }) => stat && <Ago time={stat.mtime} /> },
        ]}
      />
    </>
  );
}

interface SelectionBarProps extends Pick<ChildrenProps, 'onAction'> {
  readonly names: string[];
  readonly selected: string[];
  readonly onSelect: (names: string[]) => void;
}

function SelectionBar({ names, selected, onSelect, onAction }: SelectionBarProps) {
  const isAll = selected.length === names.length;
  return (
    <div class="row selection" role="group" aria-label={t.selection}>
      <label class="selectable">
        <input type="checkbox" checked={isAll} onChange={() => onSelect(isAll ? [] : names)} />
        {t.selectAll}
      </label>
      {selected.length > 0 && (
        <div class="row">
          <strong>{t.selected(formatCount(selected.length))}</strong>
          {actions
            .filter((action) => action === 'export' || can('write'))
            .map((action) => (
              <button class="small" onClick={() => onAction(action, selected)}>
                {t[action]}
              </button>
            ))}
        </div>
      )}
    </div>
  );
}
