// The list of what is missing: one entry for a recursive delete, and one for a queue's consumed items.

import { formatSessionId, labelMatches, parentPath } from '@corral/protocol';
import type { ClientLabels } from '@corral/storage';
import type { TxnInfo } from '../nodes.ts';
import { commonAncestor } from '../scope.ts';
import { inTurns } from '../writer/goal.ts';
import { groupMin } from './delete-log.ts';
import type { DeleteLog } from './delete-log.ts';
import { isNumbered } from './runs.ts';
import type { Run, Series } from './runs.ts';

export interface Deletion {
  /** `subtree`: `path` was deleted. `partial`: only nodes below it. `consumed`: its children, by the application. */
  readonly kind: 'subtree' | 'partial' | 'consumed';
  readonly path: string;
  /** The delete of `path`, or else the last one. */
  readonly txn: TxnInfo;
  readonly run: Run;
  readonly series: Series;
  /** The zxid before the first of the nodes was deleted. */
  previous: number;
  /** The nodes that are still missing. */
  nodes: number;
  /** A delete of each session that took part. */
  readonly deleters: TxnInfo[];
}

export interface DeletionFilter {
  /** Without it, the `path` of every entry is missing, so a script can restore it at `previous` and overwrite nothing. */
  readonly grouped: boolean;
  readonly order: 'size' | 'newest';
  readonly until?: number | undefined;
  readonly minNodes?: number | undefined;
  /** A session id, or a part of a client's name, address or identity. */
  readonly client?: string | undefined;
}

export interface DeletionList {
  readonly found: Deletion[];
  /** The entries that the filter `client` has left out, because their client was not recorded. */
  readonly unattributed: number;
}

function append<K, V>(groups: Map<K, V[]>, key: K, value: V): void {
  if (groups.get(key)?.push(value) === undefined) groups.set(key, [value]);
}

function absorb(whole: Deletion, parts: readonly Deletion[]): Deletion {
  const sessions = new Set(whole.deleters.map(({ session }) => session));
  for (const { nodes, previous, deleters } of parts) {
    whole.nodes += nodes;
    if (nodes > 0) whole.previous = Math.min(whole.previous, previous);
    for (const txn of deleters) {
      if (!sessions.has(txn.session)) whole.deleters.push(txn);
      sessions.add(txn.session);
    }
  }
  return whole;
}

/** The largest subtrees that one series deleted, newest first. */
async function subtreesOf(
  { tombstones }: DeleteLog,
  withRecreated: boolean,
  exists?: (path: string) => boolean,
): Promise<Deletion[]> {
  const [subtrees, byPath] = [[] as Deletion[], new Map<string, { subtree: Deletion; isMissing: boolean }>()];
  await inTurns([...tombstones.values()].reverse(), (tombstone) => {
    const { path, txn, run, series, previous, nodes } = tombstone;
    const isMissing = tombstone.isMissing && exists?.(path) !== true;
    if (!isMissing && !withRecreated) return;
    const parent = byPath.get(parentPath(path));
    let subtree = parent?.subtree;
    if (subtree?.series !== series)
      subtrees.push((subtree = { kind: 'subtree', path, txn, run, series, previous, nodes: 0, deleters: [txn] }));
    if (tombstone.hadChildren) byPath.set(path, { subtree, isMissing });
    // A missing node counts for its descendants, whose tombstones may have been dropped.
    if (isMissing && (parent?.subtree !== subtree || !parent.isMissing)) subtree.nodes += nodes;
  });
  return subtrees;
}

/** Joins the subtrees of an unfinished recursive delete, and the siblings that an application consumed. */
async function groupsOf(subtrees: readonly Deletion[], { hasDropped }: DeleteLog): Promise<Deletion[]> {
  const [entries, groups] = [[] as Deletion[], new Map<string | Series, Deletion[]>()];
  await inTurns(subtrees, (subtree) => {
    const { path, run, series, nodes } = subtree;
    if (!run.seemsConsumed) append(groups, series, subtree);
    else if (nodes >= groupMin) entries.push(subtree);
    else if (nodes > 0) append(groups, `${isNumbered(path)}${parentPath(path)}`, subtree);
  });
  await inTurns(groups, ([key, group]) => {
    const [newest, ...older] = group;
    const isOne = group.length >= groupMin || newest.run.hasFailed || group.every(({ path }) => isNumbered(path));
    if (older.length > 0 && !isOne) return void entries.push(...group);
    const path = older.reduce((top, other) => commonAncestor(top, other.path), newest.path);
    const kind = path === newest.path ? 'subtree' : typeof key === 'string' ? 'consumed' : 'partial';
    const entry = absorb({ ...newest, path, kind }, older);
    const lacksTombstones = hasDropped && typeof key !== 'string' && entry.nodes > 0;
    entries.push(lacksTombstones ? { ...entry, nodes: key.missing, previous: key.previous } : entry);
  });
  return entries;
}

/** Undefined if no deleter matches, but the client of one was not recorded. */
async function isBy({ deleters }: Deletion, client: string, labels: ClientLabels): Promise<boolean | undefined> {
  const isSessionId = /^0x[\da-f]+$/.test(client);
  let isKnown = true;
  for (const { session, zxid } of deleters) {
    if (formatSessionId(session) === client) return true;
    // Session 0 is the server, which deletes containers and TTL nodes.
    if (session === 0n) continue;
    const label = await labels.labelAt(session, zxid);
    if (label === undefined) isKnown = false;
    else if (labelMatches(label, client)) return true;
  }
  return isKnown || isSessionId ? false : undefined;
}

/** `exists` tells which nodes were created again after the end of `log`. By size, consumed items rank last. */
export async function deletionsIn(
  log: DeleteLog,
  { grouped, order, until = Infinity, minNodes = 1, client }: DeletionFilter,
  labels: ClientLabels,
  exists?: (path: string) => boolean,
): Promise<DeletionList> {
  const subtrees = (await subtreesOf(log, grouped, exists)).filter(({ previous }) => previous < until);
  const found: Deletion[] = [];
  let unattributed = 0;
  for (const entry of grouped ? await groupsOf(subtrees, log) : subtrees) {
    if (entry.nodes < minNodes) continue;
    const matches = client === undefined || (await isBy(entry, client.toLowerCase(), labels));
    if (matches === undefined) unattributed++;
    else if (matches) found.push(entry);
  }
  found.sort((a, b) => b.txn.zxid - a.txn.zxid);
  if (order === 'size')
    found.sort((a, b) => Number(a.kind === 'consumed') - Number(b.kind === 'consumed') || b.nodes - a.nodes);
  return { found, unattributed };
}
