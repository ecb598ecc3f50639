// Loads the snapshot of a restore beside the serving tree. That tree stays whole, because the upload may be corrupt, so
// a snapshot that does not fit beside it is refused.

import { availableMemory, restoreRoom } from '@corral/config';
import type { AvailableMemory } from '@corral/config';
import { RestoredState, SnapshotReader } from '@corral/core';
import type { EngineView, ReplicaOptions } from '@corral/core';
import type { Usage } from '@corral/history';
import { freeMemory, isOutOfMemory } from '@corral/platform';
import { ProtocolError, byteText, zxidZero } from '@corral/protocol';

export class NoRoomForSnapshot extends Error {}

/** The heap that a session takes, and a node in the index of ephemeral, container or TTL nodes. */
const sessionBytes = 400;
const indexedBytes = 40;

const moreMemory = 'give the server more memory';
const orEmpty = ', or start it with an empty data directory and restore there';

export interface Destination {
  /** Another restore may replace the tree during this upload. */
  readonly live: () => Pick<EngineView, 'tree' | 'watches' | 'memory'>;
  readonly options: ReplicaOptions;
  /** Records the memory of this restore, and returns that of other restores and of history requests. */
  readonly claim: (usage: Usage) => Usage;
}

/** Loads a snapshot and verifies its checksums. Throws ProtocolError if it is corrupt, or NoRoomForSnapshot. */
export async function readState(
  upload: AsyncIterable<Uint8Array>,
  destination: Destination,
  memory: AvailableMemory = availableMemory(),
): Promise<RestoredState> {
  const chunks = upload[Symbol.asyncIterator]();
  try {
    return await load(chunks, destination, memory);
  } catch (error) {
    // A caller that is cut off while it sends would see a broken connection instead of the cause.
    if (error instanceof NoRoomForSnapshot) while ((await chunks.next()).done !== true);
    throw error;
  } finally {
    await chunks.return?.();
  }
}

async function load(
  chunks: AsyncIterator<Uint8Array>,
  { live, options, claim }: Destination,
  memory: AvailableMemory,
): Promise<RestoredState> {
  const state = new RestoredState(options);
  const reader = new SnapshotReader(state);
  state.tree.acls.shareWith(live().tree.acls);
  try {
    for (let chunk = await chunks.next(); chunk.done !== true; chunk = await chunks.next()) {
      reader.push(chunk.value);
      const own = usageOf(state, reader);
      const { nodes, heap } = claim(own);
      checkRoom(own, { nodes: nodes + live().memory.outputBytes, heap }, restoreRoom(live(), memory));
    }
    const { lastZxid, digest } = reader.finish();
    if (state.tree.count === 0) throw new ProtocolError('the snapshot contains no znodes, not even the root');
    state.snapshotDone({ zxid: lastZxid ?? digest?.zxid ?? zxidZero, ...(digest === undefined ? {} : { digest }) });
    state.finish();
    return state;
  } catch (error) {
    // Another restore may need this memory before the next garbage collection.
    state.tree.discard(freeMemory);
    claim({ nodes: 0, heap: 0 });
    // The room is an estimate, so RLIMIT_DATA can apply before it is used up.
    if (!isOutOfMemory(error)) throw error;
    throw new NoRoomForSnapshot(
      `the system has no memory for the snapshot beside the current tree; ${moreMemory}${orEmpty}`,
    );
  }
}

function usageOf({ tree, sessions }: RestoredState, reader: SnapshotReader): Usage {
  const indexed = tree.ephemeralCount + tree.containers.size + tree.ttls.size;
  return {
    // The buffer doubles until it holds a whole field, whose length may be damaged.
    nodes: tree.memory.heldBytes + 3 * reader.bufferBytes,
    heap: tree.acls.heapBytes + sessionBytes * sessions.size + indexedBytes * indexed,
  };
}

function checkRoom(own: Usage, others: Usage, room: ReturnType<typeof restoreRoom>): void {
  const check = (subject: string, needed: number, taken: number, bytesMax: number, advice: string): void => {
    if (needed + taken <= bytesMax) return;
    const problem = `the snapshot needs more ${subject} than the ${byteText(bytesMax)} that are left beside the current tree`;
    throw new NoRoomForSnapshot(
      needed > bytesMax
        ? `${problem}; ${advice}${orEmpty}`
        : `${problem}, because other restores, history requests and unread replies take ${byteText(taken)} of them; try again`,
    );
  };
  check('memory', own.nodes + own.heap, others.nodes + others.heap, room.bytes, moreMemory);
  check('heap for its ACLs and sessions', own.heap, others.heap, room.heap, "raise the server's --max-old-space-size");
}
