// A SNAP or a reload builds a second tree beside the member's own, which stays usable if that is interrupted. Once the
// two no longer fit the memory, the old one drops its values. It still shows what a snapshot lacks (state/supersedes.ts),
// and its ACLs still apply, but the member takes no role until a whole tree has replaced it.

import { byteText } from '@corral/protocol';
import type { Host } from '../contract/effects.ts';
import type { ReplicaOptions } from '../contract/options.ts';
import { RestoredState } from '../state/restored-state.ts';
import type { State } from '../state/state.ts';

const heldBy = ({ tree }: State): number => tree.memory.heldBytes + tree.acls.bytes;

/** An empty state that makes room for itself as it is loaded. */
export function stateBeside(old: State, options: ReplicaOptions, host: Host, entriesKept = 0): RestoredState {
  const { twoTrees } = options;
  const makeRoom = (): void => {
    if (twoTrees === undefined || !old.tree.isWhole) return;
    if (heldBy(old) + heldBy(state) <= twoTrees.bytesMax) return;
    const message =
      `the old and the new tree need more than ${byteText(twoTrees.bytesMax)}, so the old one drops its values. ` +
      'If the synchronization fails, it is reloaded from disk';
    host.note({ kind: 'ensemble', level: 'info', message });
    old.tree.dropValues(twoTrees.freeMemory);
  };
  const state: RestoredState = new RestoredState({ ...options, loading: makeRoom }, entriesKept);
  state.tree.acls.shareWith(old.tree.acls);
  return state;
}
