// Raises the counters of the recipe `ids` in a restored backup, so that no id is issued twice.

import type { RestoredState } from '@corral/core';
import { dataOfNextId, listsIds, marksOf, nextIdIn, pathsFrom } from '@corral/history';
import type { NodeTxn } from '@corral/history';
import { parentPath } from '@corral/protocol';
import type { SessionId, Zxid } from '@corral/protocol';

type SetData = Extract<NodeTxn, { kind: 'setData' }>;

/** No backup shows the ids that were issued after its end. So each epoch that a restore skips also skips this many. */
const idsPerEpoch = 10n ** 9n;

export class IdCounters {
  /** The highest next id of each counter of ids. */
  readonly #nextIds = new Map<string, bigint>();

  /** Notes a transaction after the restored point. */
  sawLater(writes: readonly NodeTxn[]): void {
    if (writes.length !== 2) return;
    const [counter, marks] = writes;
    if (counter.kind !== 'setData' || (marks.kind !== 'setData' && marks.kind !== 'create')) return;
    if (marks.path === marksOf(counter.path) && listsIds(marks.data)) this.#saw(counter.path, counter.data);
  }

  /** The writes that raise the counters. */
  writesFor({ tree }: RestoredState, skippedEpochs: number): SetData[] {
    for (const path of pathsFrom(tree, '/')) {
      const parent = parentPath(path);
      if (path === marksOf(parent) && listsIds(tree.data(tree.find(path))))
        this.#saw(parent, tree.data(tree.find(parent)));
    }
    const writes: SetData[] = [];
    for (const [path, next] of this.#nextIds) {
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

export function applyWrites(state: RestoredState, writes: readonly SetData[], zxid: Zxid, time: number): void {
  for (const write of writes) state.apply({ clientId: 0n as SessionId, cxid: 0, zxid, time }, write);
}

export const writeText = ({ path, data }: SetData): string => ` ${path} ${String(nextIdIn(data))}`;
