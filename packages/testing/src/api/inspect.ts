// The state of a server as plain values, for assertions and snapshots.

import type { Engine } from '@corral/core';
import { decodeText } from '@corral/protocol';

/** A node, as `dump` returns it. */
export interface NodeFacts {
  /** Data as text; null when there is none. */
  readonly data: string | null;
  /** Number of changes of the data. */
  readonly version: number;
  /** Number of children that were created or deleted. */
  readonly cversion: number;
  /** Session of an ephemeral node. */
  readonly ephemeralOwner?: bigint;
  /** Set for containers and TTL nodes. */
  readonly kind?: 'container' | 'ttl';
}

/** A session, as `sessions` returns it. */
export interface SessionFacts {
  /** Session id. */
  readonly id: bigint;
  /** Session timeout in milliseconds. */
  readonly timeoutMs: number;
  /** True if the session's client is connected to this server. */
  readonly isConnected: boolean;
  /** Paths of the session's ephemeral nodes. */
  readonly ephemerals: readonly string[];
}

/** The watches of a session on a path, as `watchers` returns them. */
export interface WatcherFacts {
  /** Path that is watched. */
  readonly path: string;
  /** Id of the session. */
  readonly session: bigint;
  /** Kinds of watch. */
  readonly kinds: readonly ('data' | 'children' | 'persistent' | 'recursive')[];
}

const system = '/zookeeper';
/** Sorts children directly after their parents, whatever characters the names have. */
const inOrder = (path: string): string => path.replaceAll('/', '\0');

/** All nodes by path, in order, without those below `/zookeeper`. */
export function dumpOf(engine: Engine): Record<string, NodeFacts> {
  const { tree } = engine.inspect();
  const nodes: [string, NodeFacts][] = [];
  for (const node of tree.all()) {
    const path = tree.path(node);
    if (path === '/' || path === system || path.startsWith(`${system}/`)) continue;
    const data = tree.data(node);
    const kind = tree.kind(node);
    nodes.push([
      path,
      {
        data: data === null ? null : decodeText(data, 0, data.length),
        version: tree.version(node),
        cversion: tree.cversion(node),
        ...(kind === 'ephemeral' ? { ephemeralOwner: tree.owner(node) } : {}),
        ...(kind === 'container' || kind === 'ttl' ? { kind } : {}),
      },
    ]);
  }
  return Object.fromEntries(nodes.sort(([a], [b]) => (inOrder(a) < inOrder(b) ? -1 : 1)));
}

/** The tree as indented text, one line per node. */
export function drawingOf(engine: Engine): string {
  const lines = ['/'];
  for (const [path, { data, ephemeralOwner, kind }] of Object.entries(dumpOf(engine))) {
    const depth = path.split('/').length - 1;
    const mark = ephemeralOwner === undefined ? (kind ?? '') : 'ephemeral';
    const value = data === null || data === '' ? '' : ` = ${data}`;
    lines.push(`${'  '.repeat(depth)}${path.slice(path.lastIndexOf('/') + 1)}${value}${mark && ` (${mark})`}`);
  }
  return lines.join('\n');
}

export function sessionsOf(engine: Engine): SessionFacts[] {
  const view = engine.inspect();
  const connected = new Set([...view.connections.values()].filter((c) => c.isOpen).map((c) => c.session?.id));
  return [...view.sessions.values()]
    .filter(({ closing }) => !closing)
    .map(({ id, timeoutMs }) => ({
      id,
      timeoutMs,
      isConnected: connected.has(id),
      ephemerals: [...view.tree.ephemeralsOf(id)].map((node) => view.tree.path(node)).sort(),
    }));
}

const kindNames = [
  ['data', 1],
  ['children', 2],
  ['persistent', 4],
  ['recursive', 8],
] as const;

/** The watches of this server. */
export function watchersOf(engine: Engine, path?: string): WatcherFacts[] {
  const view = engine.inspect();
  return [...view.watches.all()]
    .filter((watch) => path === undefined || watch.path === path)
    .map((watch) => ({
      path: watch.path,
      session: view.connections.get(watch.connection)?.session?.id ?? 0n,
      kinds: kindNames.filter(([, bit]) => (watch.kinds & bit) !== 0).map(([name]) => name),
    }));
}

// Leak detection: sessions that a test left open, with their ephemeral nodes and watches.

/** Sessions that a test did not close. */
export interface LeakReport {
  /** Sessions that are still open. */
  readonly sessions: readonly SessionFacts[];
  /** All watches. */
  readonly watchers: readonly WatcherFacts[];
}

/** Reaction to open sessions when the server is closed: emit a process warning, throw, ignore them, or call back. */
export type LeakPolicy = 'warn' | 'throw' | 'ignore' | ((report: LeakReport) => void);

/** Formats the message about sessions that a test left open; undefined if there are none. */
export function describeLeaks({ sessions, watchers }: LeakReport): string | undefined {
  if (sessions.length === 0) return undefined;
  const lines = sessions.map(({ id, isConnected, ephemerals }) => {
    const watched = watchers.filter(({ session }) => session === id).map(({ path }) => path);
    return [
      `  session 0x${id.toString(16)} ${isConnected ? 'is connected' : 'has no connection'}`,
      ...(ephemerals.length > 0 ? [`    ephemerals: ${ephemerals.join(', ')}`] : []),
      ...(watched.length > 0 ? [`    watches: ${watched.join(', ')}`] : []),
    ].join('\n');
  });
  return `the test ends with ${sessions.length} open session(s); close clients, or \`await using\` them:\n${lines.join('\n')}`;
}
