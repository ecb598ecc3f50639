// Loads a leader's snapshot from the stream of a SNAP into a second state, beside the local one.

import type { ReplicaOptions } from '../contract/options.ts';
import { SnapshotReader } from '../log/snapshot-reader.ts';
import type { RestoredState } from '../state/restored-state.ts';
import { snapshotOf } from '../state/snapshots.ts';
import type { State } from '../state/state.ts';
import { lastChange, lastShared, supersedes } from '../state/supersedes.ts';
import type { IncomingSnapshot } from '../zab/zab.ts';

export function incomingSnapshot(
  options: ReplicaOptions,
  local: State,
  state: RestoredState,
  adopt: () => void,
): IncomingSnapshot {
  const reader = new SnapshotReader(state, 'stream');
  return {
    push: (bytes, start, end) => {
      reader.push(bytes.subarray(start, end));
      return reader.done ? end - reader.leftover().length : end;
    },
    get isComplete() {
      return reader.done;
    },
    get config() {
      return state.config;
    },
    source: (zxid) => {
      state.snapshotDone({ zxid });
      return snapshotOf(state, options);
    },
    supersedesLocal: (shared) => supersedes(state.tree, local.tree, shared),
    lastShared: (isSuperseded) => (isSuperseded ? lastChange(local.tree) : lastShared(state.tree, local.tree)),
    adopt,
    // A reload may follow at once, and need this memory.
    abandon: () => options.twoTrees && state.tree.discard(options.twoTrees.freeMemory),
  };
}
