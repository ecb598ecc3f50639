// A source or target of export, import, diff and sync: a path on --server, a path on another ensemble, or a file.

import { stat } from 'node:fs/promises';
import { ZkError } from '@corral/client';
import { accessPath } from '@corral/core';
import type { Context } from '../lib/context.ts';
import { readNodes } from '../nodes/read-nodes.ts';
import type { ReadOptions } from '../nodes/read-nodes.ts';
import { asPersistent, below, isWithin } from '../nodes/subtree.ts';
import type { Copied } from '../nodes/subtree.ts';
import { warn } from '../lib/user-input.ts';
import { withClient } from '../connection/with-client.ts';
import type { GlobalOptions, Task } from '../connection/with-client.ts';
import { readExportFile } from './export-format.ts';
import { kindOfFile } from './file-kind.ts';
import { progress } from '../lib/progress.ts';

export type TreeSource =
  | { readonly kind: 'file'; readonly file: string; readonly top: string }
  | { readonly kind: 'tree'; readonly server: string | null; readonly path: string };

export const treeSourceHelp =
  'a path, host:port/path, zk://host/path, or a file (file:/... when it begins with /): an export, or a snapshot';

/**
 * Parses `/path`, `zk://host/path` or `host:2181/path`. Anything else is a file, and `-` is stdin. An absolute file
 * name needs `file:`, and `#/path` selects a subtree of the file.
 */
export function parseTreeSource(text: string): TreeSource {
  if (text.startsWith('/')) return { kind: 'tree', server: null, path: text };
  const match = /^((?:zks?:\/\/)?[^/ ]*:\d+|zks?:\/\/[^/]+)(\/.*)?$/s.exec(text);
  if (match === null || text.startsWith('file:')) return fileSource(text);
  // A trailing `?tls=` query belongs to the server URL, not to the znode path.
  const [location, query = ''] = match[1].includes('://') ? (match[2] ?? '/').split(/(\?tls=.*)/is) : [match[2] ?? '/'];
  return { kind: 'tree', server: match[1] + query, path: location.replace(/(.)\/+$/s, '$1') };
}

export function fileSource(text: string): TreeSource & { readonly kind: 'file' } {
  const [, file, top = '/'] = /^(?:file:)?(.*?)(?:#(\/.*))?$/s.exec(text) ?? [];
  return { kind: 'file', file, top };
}

/** The global options for the location's ensemble. */
export const globalsAt = ({ server }: TreeSource & { readonly kind: 'tree' }, globals: GlobalOptions): GlobalOptions =>
  server === null ? globals : { ...globals, target: { ...globals.target, server, isServerNamed: true } };

/** Runs `work` on a client connected to the location's ensemble. */
export async function atTree<T>(
  location: TreeSource & { readonly kind: 'tree' },
  globals: GlobalOptions,
  lifetime: 'one command' | 'until interrupted',
  work: (task: Task) => Promise<T>,
): Promise<T> {
  const { path } = location;
  try {
    return await withClient(globalsAt(location, globals), lifetime, work);
  } catch (error) {
    if (ZkError.is(error, 'NoNode') && error.path === path && (await isLocalFile(path)))
      error.message += `; ${fileAdvice(path)}`;
    throw error;
  }
}

async function isLocalFile(path: string): Promise<boolean> {
  const found = await stat(fileSource(path).file).catch(() => null);
  return found !== null && !found.isDirectory();
}

const fileAdvice = (path: string): string => `to read the local file, write file:${path}`;

interface SourceOptions extends Pick<ReadOptions, 'smallValues'> {
  /** Makes a possibly truncated file an error. */
  readonly complete?: boolean;
  /** Lets a server that lags behind its leader catch up first. */
  readonly latest?: boolean;
}

/** Reads all nodes; a missing subtree is empty. */
export async function readTreeSource(
  location: TreeSource,
  globals: GlobalOptions,
  context: Context,
  { complete = false, latest = false, smallValues }: SourceOptions = {},
): Promise<Copied> {
  if (location.kind === 'file') return part(await readExport(location.file, context, complete), location.top);
  const { path } = location;
  const found = await atTree(location, globals, 'one command', async (task) => {
    if (latest) await task.client.sync('/', task.call);
    return readTree(task, path, context, { smallValues });
  });
  if (isMissing(location, found) && (await isLocalFile(path)))
    warn(context, `there is no node ${path}; ${fileAdvice(path)}`);
  return found;
}

/** True if the requested subtree does not exist. A whole tree or file with no nodes counts as empty, not missing. */
export const isMissing = (location: TreeSource, { nodes, skipped }: Copied): boolean =>
  nodes.length + skipped.length === 0 && (location.kind === 'file' ? location.top : location.path) !== '/';

/** The nodes at and below a path. */
const part = ({ nodes, skipped }: Copied, top: string): Copied => ({
  nodes:
    top === '/'
      ? nodes
      : nodes.flatMap((node) => {
          const path = node.path === '' ? '/' : node.path;
          return isWithin(path, top) ? [{ ...node, path: below(top, path) }] : [];
        }),
  skipped: skipped.filter((path) => isWithin(path, top)),
});

/** Reads an export file. A snapshot file is also accepted, and is treated as an export of the whole tree. */
export async function readExport(
  file: string,
  context: Context,
  complete: boolean,
): Promise<Copied & { root: string }> {
  if ((await kindOfFile(file)) === 'export') {
    const onIncomplete = complete ? undefined : (problem: string) => warn(context, problem);
    return { ...(await readExportFile(file, context, onIncomplete)), skipped: [] };
  }
  const copied = (await import('./snapshot-nodes.ts')).readSnapshotNodes(file);
  if (copied.hasRules === true) context.stderr.write(rulesWarning);
  return { ...copied, root: '/' };
}

const rulesWarning = 'warning: the access rules are left out; see docs/guide/operate/access.md\n';

/** True if the node that stores Corral's access rules exists; NoAuth counts as proof. Undetectable under a chroot. */
async function hasRules({ client, call }: Task): Promise<boolean> {
  if (client.fullPath('/') !== '/') return false;
  try {
    return (await client.exists(accessPath, call)) !== null;
  } catch (error) {
    if (ZkError.is(error, 'NoAuth')) return true;
    throw error;
  }
}

export async function readTree(task: Task, path: string, context: Context, options: ReadOptions): Promise<Copied> {
  const { client, call } = task;
  if ((await client.exists(path, call)) === null) return { nodes: [], skipped: [] };
  if (await hasRules(task)) context.stderr.write(rulesWarning);
  const shown = progress(context, 'nodes read');
  try {
    const found = await readNodes(client, path, call, { ...options, onProgress: shown.count });
    return { ...found, nodes: found.nodes.map(asPersistent) };
  } finally {
    shown.end();
  }
}
