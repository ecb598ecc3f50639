// Refuses to apply the history of one ensemble to another. ZooKeeper's protocol has no ensemble id, so this compares
// the zxids and times at which nodes were written.

import { HistoryError, subtreeScope, treeAt } from '@corral/history';
import type { Archive, Goal, LiveNodes } from '@corral/history';
import { formatZxid } from '@corral/protocol';
import type { Task } from '../../connection/with-client.ts';
import { advising, hasCode } from '../../lib/exit-codes.ts';
import { statOf } from './past-reads.ts';

const comparedMax = 64;

/** Throws HistoryError if the live tree contradicts the history. Passes if there is nothing to compare. */
export async function checkSameEnsemble(task: Task, archive: Archive, goal: Goal, live: LiveNodes): Promise<void> {
  for (const [path, { czxid, mzxid, mtime }] of live) {
    const { node, expected } = goal.targets.get(path) ?? {};
    // One shared write is proof enough, and saves a replay.
    if (czxid > 0 && [node, expected].some((past) => past?.mzxid === mzxid && past.mtime === mtime)) return;
  }
  const reason = await contradiction(task, archive, goal.at);
  if (reason === undefined) return;
  throw advising(
    new HistoryError(
      'conflict',
      `the history is from another ensemble than --server: ${reason}; nothing was changed\n` +
        'check --admin, --data-dir or --backup; to copy between ensembles, use corral export --at and corral import',
    ),
    'export',
    'import',
  );
}

async function contradiction(task: Task, archive: Archive, at: number): Promise<string | undefined> {
  const nodes = (await topLevelNodes(task)).filter(({ czxid }) => czxid > 0 && czxid <= archive.lastZxid);
  const oldest = nodes.sort((a, b) => a.czxid - b.czxid).at(0);
  if (oldest === undefined) {
    const last = Number(task.client.lastZxid);
    return last < at ? `the server is at ${formatZxid(last)}, before ${formatZxid(at)}` : undefined;
  }
  try {
    const { tree } = await treeAt(archive, { ...subtreeScope('/', 1), omitsData: true }, Math.max(at, oldest.czxid));
    for (const { path, czxid, ctime } of nodes) {
      const node = tree.find(path);
      if (node >= 0 && tree.czxid(node) === czxid && statOf(tree, node).ctimeMs === ctime) return undefined;
    }
  } catch (error) {
    if (!(error instanceof HistoryError)) throw error;
    // A gap proves nothing, but a zxid that the history skips does.
    if (error.kind !== 'notFound') return undefined;
  }
  return `it lacks the server's ${oldest.path}, created by ${formatZxid(oldest.czxid)} at ${new Date(oldest.ctime).toISOString()}`;
}

async function topLevelNodes({ client, call }: Task): Promise<{ path: string; czxid: number; ctime: number }[]> {
  const root = await client.children('/', call).catch(unlessForbidden);
  const nodes = [];
  for (const name of root?.children.slice(0, comparedMax) ?? []) {
    const stat = await client.exists(`/${name}`, call).catch(unlessForbidden);
    if (stat !== null) nodes.push({ path: `/${name}`, czxid: Number(stat.czxid), ctime: stat.ctimeMs });
  }
  return nodes;
}

function unlessForbidden(error: unknown): null {
  if (!hasCode(error, 'NoAuth')) throw error;
  return null;
}
