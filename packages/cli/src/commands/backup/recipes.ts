// Keeps a restored backup from breaking what `ids` and `lease` promise.

import type { RestoredState } from '@corral/core';
import { parentPath } from '@corral/protocol';
import type { SessionId, Zxid } from '@corral/protocol';
import { dataOfNextId, isLeaseMarker, listsIds, marksOf, nextIdIn, pathsFrom } from '@corral/server/history';
import type { NodeTxn } from '@corral/server/history';

/** No backup shows the ids that were issued after its end. So each epoch that a restore skips also skips this many. */
const idsPerEpoch = 10n ** 9n;

export class RecipeRepair {
  /** The highest next id of each counter of ids. */
  readonly #nextIds = new Map<string, bigint>();

  /** Notes a transaction after the restored point. */
  sawLater(writes: readonly NodeTxn[]): void {
    if (writes.length !== 2) return;
    const [counter, marks] = writes;
    if (counter.kind !== 'setData' || (marks.kind !== 'setData' && marks.kind !== 'create')) return;
    if (marks.path === marksOf(counter.path) && listsIds(marks.data)) this.#saw(counter.path, counter.data);
  }

  /** The writes that drop the markers of leases, and raise the counters of ids unless `skippedEpochs` is 0. */
  writesFor({ tree }: RestoredState, skippedEpochs: number): NodeTxn[] {
    const writes: NodeTxn[] = [];
    for (const path of pathsFrom(tree, '/')) {
      if (!path.endsWith('/marks') && !path.includes('/z-')) continue;
      const [node, parent] = [tree.find(path), parentPath(path)];
      if (isLeaseMarker(path, tree.czxid(tree.find(parent))) && tree.childCount(node) === 0)
        writes.push({ kind: 'delete', code: 2, path });
      else if (path === marksOf(parent) && listsIds(tree.data(node))) this.#saw(parent, tree.data(tree.find(parent)));
    }
    for (const [path, next] of skippedEpochs === 0 ? [] : this.#nextIds) {
      const node = tree.find(path);
      if (node < 0 || nextIdIn(tree.data(node)) === undefined) continue;
      const data = dataOfNextId(next + BigInt(skippedEpochs) * idsPerEpoch);
      writes.push({ kind: 'setData', code: 5, path, data, version: (tree.version(node) + 1) | 0 });
    }
    return writes;
  }

  #saw(path: string, data: Uint8Array | null): void {
    const next = nextIdIn(data);
    if (next !== undefined && next >= (this.#nextIds.get(path) ?? next)) this.#nextIds.set(path, next);
  }
}

export function applyWrites(state: RestoredState, writes: readonly NodeTxn[], zxid: Zxid, time: number): void {
  for (const write of writes) state.apply({ clientId: 0n as SessionId, cxid: 0, zxid, time }, write);
}

export const repairText = (write: NodeTxn): string =>
  ` ${write.path} ${write.kind === 'setData' ? String(nextIdIn(write.data)) : 'deleted'}`;
