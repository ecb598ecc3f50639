// The card of one recipe: counts, holders and waiters. The scan has only names, so the card fetches the details.

import { baseName, parentPath } from '@corral/protocol';
import { useEffect, useState } from 'preact/hooks';
import { api, nullOn } from '../api/client.ts';
import { SessionLink } from '../clients/link.tsx';
import { formatCount, formatDuration } from '../format.ts';
import { joined, shortName } from '../paths.ts';
import { link } from '../router.ts';
import { common } from '../strings/common.ts';
import { doubts, recipeNames, t } from '../strings/recipes.ts';
import { Badge, Card, Facts, PathLink } from '../ui/layout.tsx';
import { useLoad } from '../ui/load.ts';
import { visible } from '../ui/safe.tsx';
import { Loaded } from '../ui/states.tsx';
import { Table } from '../ui/table.tsx';
import type { Column } from '../ui/table.tsx';
import { identityIn } from './recognize.ts';
import type { Party, Recipe } from './recognize.ts';
import './recipes.css';

type Figures = Partial<Record<'items' | 'taken' | 'dead' | 'permits', number>> & { readonly isOpen?: boolean };

/** Most characters shown of a participant's name. Its link leads to the full value. */
const nameMax = 22;

/** A recipe's nodes may be deleted at any time, or be unreadable for the user. */
const ifThere = <T,>(answer: Promise<T>) => nullOn(answer, 'NoNode', 'NoAuth');

async function figuresOf({ kind, path, parties }: Recipe, signal: AbortSignal): Promise<Figures> {
  const list = (at: string, filter?: string) =>
    ifThere(api('GET /tree', { query: { path: at, filter, include: 'stat' } }, signal));
  if (kind === 'semaphore') {
    const data = (await ifThere(api('GET /node', { query: { path } }, signal)))?.data ?? '';
    return /^\d+$/.test(data) ? { permits: Number(data) } : {};
  }
  if (kind === 'barrier') {
    const round = parentPath(parties.at(-1)!.path).replace(/\/m$/, '');
    return { isOpen: (await list(round, 'ready'))?.children.some(({ name }) => name === 'ready') === true };
  }
  const listed = kind === 'queue' ? await list(path) : null;
  if (listed === null) return {};
  const folders = (pattern: RegExp) => listed.children.filter(({ name }) => pattern.test(name));
  const sum = (pattern: RegExp) => folders(pattern).reduce((count, { stat }) => count + (stat?.numChildren ?? 0), 0);
  const items = /^(items(-\d+)?|entries)$/;
  if (folders(items).length === 0) return { items: listed.total };
  return { items: sum(items), taken: sum(/^taken$/), ...(folders(/^dead$/).length > 0 && { dead: sum(/^dead$/) }) };
}

/** Fetches the data of a recipe's participant nodes, by path. Reads one page of children per parent. */
async function dataOf(parties: readonly Party[], signal: AbortSignal): Promise<Map<string, string>> {
  const data = new Map<string, string>();
  for (const path of new Set(parties.map((party) => parentPath(party.path)))) {
    const query = { path, order: 'created', include: 'data', limit: Math.min(1000, parties.length + 10) } as const;
    for (const { name, content } of (await ifThere(api('GET /tree', { query }, signal)))?.children ?? [])
      if (content?.encoding === 'utf8' && content.data) data.set(joined(path, name), content.data);
  }
  return data;
}

/** Refines the kind of a recipe by the data of its participants. */
function nameOfKind({ kind, parties }: Recipe, data: readonly string[]): keyof typeof recipeNames {
  if (kind !== 'lock') return kind;
  // Corral's locks and elections both write this JSON, but their node names are alike only in kazoo's layout.
  const isCorralLock =
    data.some((text) => text.startsWith('{"id":') && text.includes('"since":')) &&
    !parties[0].path.includes('__lock__');
  return isCorralLock ? 'lock' : 'lockOrElection';
}

interface RecipeCardProps {
  readonly recipe: Recipe;
  readonly isDeadlocked?: boolean;
  /** The card's title. Default: the recipe's path. */
  readonly title?: string;
}

export function RecipeCard({ recipe, isDeadlocked, title }: RecipeCardProps) {
  const [count, setCount] = useState(8);
  const shown = recipe.parties.slice(0, count);
  const details = useLoad(
    async (signal) => ({ figures: await figuresOf(recipe, signal), data: await dataOf(shown, signal) }),
    [],
  );
  useEffect(() => ((details.value ?? details.error) ? details.reload() : undefined), [recipe, count]);
  const name = nameOfKind(recipe, [...(details.value?.data.values() ?? [])]);
  const doubt = Object.hasOwn(doubts, name) && doubts[name as keyof typeof doubts];
  const badges = (
    <>
      {isDeadlocked && <Badge tone="bad">{t.inCycle}</Badge>}
      <Badge tone={doubt ? 'plain' : 'accent'}>{recipeNames[name]}</Badge>
    </>
  );
  return (
    <Card title={title ?? <PathLink path={recipe.path} />} actions={badges}>
      <Loaded of={details}>
        {({ figures: { isOpen, ...counts }, data }) => (
          <>
            <Facts
              rows={[
                ...Object.entries(counts).map(
                  ([name, value]) => [t[name as keyof typeof counts], formatCount(value)] as const,
                ),
                isOpen !== undefined && [t.barrier, isOpen ? t.open : t.closed],
                recipe.watchers !== undefined && [
                  t.watchers,
                  <a href={link('watches', { by: 'session', path: recipe.path, exact: true })}>
                    {formatCount(recipe.watchers)}
                  </a>,
                ],
              ]}
            />
            {shown.length > 0 && (
              <Table
                label={visible(recipe.path)}
                rows={shown}
                columns={columnsFor(recipe, data)}
                total={recipe.parties.length > count ? recipe.parties.length : undefined}
                more={recipe.parties.length > count ? () => setCount(count * 4) : undefined}
              />
            )}
          </>
        )}
      </Loaded>
      {doubt && <small class="muted">{doubt}</small>}
    </Card>
  );
}

function columnsFor({ kind }: Recipe, data: ReadonlyMap<string, string>): Column<Party>[] {
  const nameOf = ({ path }: Party) => {
    const name = identityIn(data.get(path) ?? '');
    // The member of a group is known by the name of its node, except in kazoo's Party.
    const isNamed = kind === 'group' && !path.includes('__party__');
    const whole = (isNamed || kind === 'queue' ? '' : name) || shortName(baseName(path));
    return whole.length > nameMax ? `${whole.slice(0, nameMax - 1)}…` : whole;
  };
  const hasToken = ({ state }: Party) => state === 'holds' || state === 'leads';
  const token: Column<Party> = { title: t.token, cell: (party) => hasToken(party) && <code>{party.stat?.czxid}</code> };
  return [
    {
      title: t.state,
      cell: ({ state, mode }) => (
        <Badge tone={state === 'waits' ? 'plain' : 'good'}>{mode ? `${t[state]}: ${t[mode]}` : t[state]}</Badge>
      ),
    },
    { title: t.who, cell: (party) => <PathLink path={party.path} text={nameOf(party)} /> },
    { title: common.client, cell: ({ stat }) => stat?.ephemeralOwner && <SessionLink id={stat.ephemeralOwner} /> },
    { title: t.age, numeric: true, cell: ({ stat }) => stat && formatDuration(Math.max(0, Date.now() - stat.ctime)) },
    ...(['lock', 'rwLock', 'semaphore', 'election'].includes(kind) ? [token] : []),
  ];
}
