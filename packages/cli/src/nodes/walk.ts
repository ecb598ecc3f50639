// Walks a tree from the top, parents before their children. The answer is not one moment in time: nodes that vanish
// during the walk are left out.

import type { CallOptions, Client, Stat } from '@corral/client';
import { hasCode } from '../lib/exit-codes.ts';

export interface WalkedNode {
  readonly path: string;
  /** 0 for the top of the walk. */
  readonly depth: number;
  readonly stat: Stat;
  /** In order. Empty when they may not be listed. */
  readonly children: readonly string[];
}

export interface WalkOptions {
  readonly maxDepth?: number;
  /** False leaves a node out, with everything below it. */
  readonly enters?: (path: string) => boolean;
  /**
   * Called for nodes whose children may not be listed; without it such a node ends the walk with its error. The node
   * itself is left out if the server refuses its Stat as well.
   */
  readonly onDenied?: (path: string) => void;
}

/** Requests in flight at once. */
const windowSize = 64;
/** Data in flight at once: the timeout of a request includes the transfer of those before it. */
const windowBytes = 1 << 20;

export const joined = (path: string, name: string): string => (path === '/' ? `/${name}` : `${path}/${name}`);

/** The top and all nodes below it, depth first, names in order. */
export async function* walk(
  client: Client,
  top: string,
  call: CallOptions,
  options: WalkOptions = {},
): AsyncGenerator<WalkedNode> {
  const { onDenied, enters } = options;
  const look: Look = async (path, depth) => {
    if (enters?.(path) === false) return null;
    const visited = visit(client, path, depth, call, options);
    const node = await (onDenied === undefined ? visited : ifAllowed(visited));
    if (node === null) onDenied?.(path);
    return node;
  };
  // An explicit stack: trees can be deeper than the call stack.
  const levels: Level[] = [];
  let node: WalkedNode | undefined = await visit(client, top, 0, call, options);
  for (; node !== undefined; node = await nextNode(levels, look)) {
    yield node;
    if (node.depth < (options.maxDepth ?? Infinity)) levels.push({ parent: node, requested: 0, ready: [] });
  }
}

type Look = (path: string, depth: number) => Promise<WalkedNode | null>;

interface Level {
  readonly parent: WalkedNode;
  /** The number of children that have been requested. */
  requested: number;
  ready: WalkedNode[];
}

async function nextNode(levels: Level[], look: Look): Promise<WalkedNode | undefined> {
  for (let level = levels.at(-1); level !== undefined; level = levels.at(-1)) {
    if (level.ready.length > 0) return level.ready.shift();
    const { path, depth, children } = level.parent;
    const names = children.slice(level.requested, level.requested + windowSize);
    level.requested += names.length;
    if (names.length === 0) levels.pop();
    else {
      const found = await Promise.all(names.map((name) => ifThere(look(joined(path, name), depth + 1))));
      level.ready = found.filter((node) => node !== null);
    }
  }
  return undefined;
}

async function visit(
  client: Client,
  path: string,
  depth: number,
  call: CallOptions,
  { onDenied }: WalkOptions,
): Promise<WalkedNode> {
  try {
    const { children, stat } = await client.children(path, call);
    return { path, depth, stat, children: children.toSorted() };
  } catch (error) {
    if (onDenied === undefined || !hasCode(error, 'NoAuth')) throw error;
    const stat = await client.exists(path, call);
    if (stat === null) throw error;
    onDenied(path);
    return { path, depth, stat, children: [] };
  }
}

/** Null for a node that is gone. */
export const ifThere = <T>(answer: Promise<T>): Promise<T | null> => nullOn('NoNode', answer);

/** Null for a request that is refused. */
export const ifAllowed = <T>(answer: Promise<T>): Promise<T | null> => nullOn('NoAuth', answer);

async function nullOn<T>(code: string, answer: Promise<T>): Promise<T | null> {
  try {
    return await answer;
  } catch (error) {
    if (hasCode(error, code)) return null;
    throw error;
  }
}

/** Paths of all nodes below `path`, depth first, names in order. */
export async function* descendants(client: Client, path: string, call: CallOptions): AsyncGenerator<string> {
  for await (const node of walk(client, path, call)) if (node.depth > 0) yield node.path;
}

/** Splits items into groups that may be in flight together. */
export function* windows<T>(items: Iterable<T>, bytesOf: (item: T) => number = () => 0): Generator<T[]> {
  let window: T[] = [];
  let bytes = 0;
  for (const item of items) {
    const size = bytesOf(item);
    if (window.length === windowSize || (window.length > 0 && bytes + size > windowBytes)) {
      yield window;
      [window, bytes] = [[], 0];
    }
    window.push(item);
    bytes += size;
  }
  if (window.length > 0) yield window;
}

/** Work on many items, a window at a time, results in order. */
export async function inWindows<T, R>(
  items: Iterable<T>,
  work: (item: T) => Promise<R>,
  bytesOf?: (item: T) => number,
): Promise<R[]> {
  const results: R[] = [];
  for (const window of windows(items, bytesOf)) results.push(...(await Promise.all(window.map(work))));
  return results;
}
