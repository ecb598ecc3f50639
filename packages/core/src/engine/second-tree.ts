// A SNAP or a reload builds a second tree beside the member's own, which stays usable if that is interrupted. Once the
// two no longer fit the memory, the old one drops its values. It still shows what a snapshot lacks (state/supersedes.ts),
// and its ACLs still apply, but the member takes no role until a whole tree has replaced it.

import { byteText } from '@corral/protocol';
import type { Host } from '../contract/effects.ts';
import type { ReplicaOptions } from '../contract/options.ts';
import { SnapshotReader } from '../log/snapshot-reader.ts';
import { RestoredState } from '../state/restored-state.ts';
import { snapshotOf } from '../state/snapshots.ts';
import type { State } from '../state/state.ts';
import { lastChange, lastShared, supersedes } from '../state/supersedes.ts';
import type { FreeMemory } from '../tree/slab.ts';
import type { IncomingSnapshot } from '../zab/zab.ts';

const heldBy = ({ tree }: State): number => tree.memory.heldBytes + tree.acls.bytes;

/** An empty state for a SNAP, which makes room for itself as it is loaded. */
export function stateForSnap(old: State, options: ReplicaOptions, host: Host): RestoredState {
  return stateBeside(old, options, 0, (bytesMax, freeMemory) => {
    const message = `${tooLarge(bytesMax)}. If the synchronization fails, it is reloaded from disk`;
    host.note({ kind: 'ensemble', level: 'info', message });
    old.tree.dropValues(freeMemory, 'keepPaths');
  });
}

/** The same for a reload. That compares nothing, and no input interrupts it, so the old paths can go too. */
export function stateForReload(old: State, options: ReplicaOptions, host: Host, entriesKept: number): RestoredState {
  return stateBeside(old, options, entriesKept, (bytesMax, freeMemory) => {
    host.note({ kind: 'ensemble', level: 'info', message: `${tooLarge(bytesMax)} and paths` });
    old.tree.dropValues(freeMemory, 'dropPaths');
  });
}

const tooLarge = (bytesMax: number): string =>
  `the old and the new tree need more than ${byteText(bytesMax)}, so the old one drops its values`;

/** Calls `makeRoom` once, when the two trees no longer fit. */
function stateBeside(
  old: State,
  options: ReplicaOptions,
  entriesKept: number,
  makeRoom: (bytesMax: number, freeMemory: FreeMemory) => void,
): RestoredState {
  let { twoTrees } = options;
  const loading = (): void => {
    if (twoTrees === undefined || heldBy(old) + heldBy(state) <= twoTrees.bytesMax) return;
    makeRoom(twoTrees.bytesMax, twoTrees.freeMemory);
    twoTrees = undefined;
  };
  const state: RestoredState = new RestoredState({ ...options, loading }, entriesKept);
  state.tree.acls.shareWith(old.tree.acls);
  return state;
}

/** Loads a leader's snapshot from the stream of a SNAP into a second state, beside the local one. */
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
