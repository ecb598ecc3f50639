// The total for the trees that history requests and snapshot restores build beside the live one. A small request always
// runs. A large one that does not fit beside the others gives up its memory, and starts again when they have ended.
// It also yields to lagging learners and unread replies, but waits for those only briefly.

import { setTimeout as sleep } from 'node:timers/promises';
import type { RestoredState } from '@corral/core';
import { Turns, freeMemory, waitIn } from '@corral/platform';
import { byteText } from '@corral/protocol';
import { HistoryError } from './archive.ts';
import type { Archive, MemoryPart } from './archive.ts';

/** In bytes. The nodes of a tree are outside the heap. */
export interface Usage {
  readonly nodes: number;
  readonly heap: number;
}

interface Holder {
  usage: Usage;
  isLarge: boolean;
}

/** Returns an archive whose replays count toward the total, which is its `memoryMax`. */
type Meter = (archive: Archive) => Archive;

/**
 * A small request takes at most this share of the total for its nodes, and this much heap. In 512 MiB, it thus ends before
 * its tree takes a whole chunk.
 */
const small = { nodesShare: 1 / 32, heapBytes: 2 << 20 };
const nothing: Usage = { nodes: 0, heap: 0 };
const crowdedOut = new Error('the request does not fit beside the other history requests and restores');
const pollMs = 100;
/** A large tree allocates memory in pieces of this size, which RLIMIT_DATA counts before they are used. */
const chunkBytes = 32 << 20;

/** A request does not fit beside what the server holds for its learners and clients. */
export class NoRoomNow extends Error {
  /** True once a request of any size would fit. */
  readonly isOver: () => boolean;

  constructor(isOver: () => boolean) {
    super(
      'lagging members and unread replies hold the memory that this history request needs; ' +
        'try again, choose a smaller subtree, or use the CLI',
    );
    this.isOver = isOver;
  }
}

export class SharedMemory {
  readonly #holders = new Set<Holder>();
  /** The requests that start again. While there are any, no other may become large, or they could wait forever. */
  readonly #retries = new Turns();
  /** Called when a holder ends. */
  readonly #waiting = new Set<() => void>();
  readonly #patienceMs: number;

  /** `patienceMs` limits the wait for learners and clients. */
  constructor(patienceMs = 10_000) {
    this.#patienceMs = patienceMs;
  }

  /**
   * Runs a history request. `work` may be run twice, so it must write nothing before its last metered replay. Its trees
   * end with it. The signal ends a wait for memory. Throws NoRoomNow.
   */
  async request<T>(work: (meter: Meter) => Promise<T>, signal?: AbortSignal): Promise<T> {
    try {
      return await this.#attempt(work, false);
    } catch (error) {
      if (error instanceof NoRoomNow) await this.#outwait(error, signal);
      else if (error !== crowdedOut) throw error;
    }
    return this.#retries.run(async () => {
      while ([...this.#holders].some(({ isLarge }) => isLarge)) await waitIn(this.#waiting, signal);
      return this.#attempt(work, true);
    }, signal);
  }

  async #outwait({ isOver }: NoRoomNow, signal?: AbortSignal): Promise<void> {
    const deadline = performance.now() + this.#patienceMs;
    while (!isOver() && performance.now() < deadline) await sleep(pollMs, undefined, { signal });
  }

  /** Runs a restore, whose upload cannot start again. `claim` records its memory, and returns that of all others. */
  restore<T>(work: (claim: (usage: Usage) => Usage) => Promise<T>): Promise<T> {
    const holder: Holder = { usage: nothing, isLarge: true };
    return this.#hold(holder, () =>
      work((usage) => {
        holder.usage = usage;
        return totalOf(this.#besides(holder));
      }),
    );
  }

  async #attempt<T>(work: (meter: Meter) => Promise<T>, isRetry: boolean): Promise<T> {
    const holder: Holder = { usage: nothing, isLarge: false };
    // The results of one replay stay in memory during the next, so each part counts with its peak.
    const peaks: Record<MemoryPart, number> = { nodes: 0, acls: 0, deletes: 0, plan: 0 };
    const trees: WeakRef<RestoredState['tree']>[] = [];
    const meter: Meter = (archive) => ({
      ...archive,
      onTree: (tree) => trees.push(new WeakRef(tree)),
      onMemory: (bytes, part) => {
        // A backlog may also grow while the request does not.
        if (bytes <= peaks[part]) return holder.isLarge ? this.#checkRoomNow(holder, archive) : undefined;
        peaks[part] = bytes;
        const { nodes, acls, deletes, plan } = peaks;
        holder.usage = { nodes, heap: acls + deletes + plan };
        if (nodes <= small.nodesShare * archive.memoryMax && holder.usage.heap <= small.heapBytes) return;
        checkHeap(holder.usage, archive);
        if (!isRetry && !this.#hasRoom(holder, archive)) throw crowdedOut;
        this.#checkRoomNow(holder, archive);
        holder.isLarge = true;
      },
    });
    try {
      return await this.#hold(holder, () => work(meter));
    } finally {
      // The next request may need this memory before the next garbage collection.
      for (const tree of trees) tree.deref()?.discard(freeMemory);
    }
  }

  /** What all requests take if this one is large. */
  #bytesWith(holder: Holder): number {
    const { nodes, heap } = totalOf([...this.#holders]);
    return nodes + heap + chunkBytes * (1 + this.#besides(holder).filter(({ isLarge }) => isLarge).length);
  }

  #checkRoomNow(holder: Holder, { room, memoryMax }: Archive): void {
    const isShortOf = (bytes: number): boolean => room !== undefined && room.isInUse() && room.bytes() < bytes;
    if (isShortOf(this.#bytesWith(holder))) throw new NoRoomNow(() => !isShortOf(memoryMax + chunkBytes));
  }

  #hasRoom(holder: Holder, { memoryMax, heapMax = Infinity, room }: Archive): boolean {
    if (!holder.isLarge && !this.#retries.isIdle) return false;
    // Waiting would not help the only large request. The limits of its parts still apply.
    if (!this.#besides(holder).some(({ isLarge }) => isLarge)) return true;
    const { nodes, heap } = totalOf([...this.#holders]);
    return nodes + heap <= memoryMax && heap <= heapMax && this.#bytesWith(holder) <= (room?.bytes() ?? Infinity);
  }

  #besides(holder: Holder): Holder[] {
    return [...this.#holders].filter((other) => other !== holder);
  }

  async #hold<T>(holder: Holder, work: () => Promise<T>): Promise<T> {
    this.#holders.add(holder);
    try {
      return await work();
    } finally {
      this.#holders.delete(holder);
      for (const wake of this.#waiting) wake();
    }
  }
}

function checkHeap({ heap }: Usage, { heapMax = Infinity }: Archive): void {
  if (heap <= heapMax) return;
  throw new HistoryError(
    'tooLarge',
    `the past ACLs, deletes and plan of this subtree need more than the ${byteText(heapMax)} that are free in Node's heap; ` +
      'choose a smaller subtree, use the CLI, or raise --max-old-space-size',
  );
}

const totalOf = (holders: readonly Holder[]): Usage =>
  holders.reduce((sum, { usage }) => ({ nodes: sum.nodes + usage.nodes, heap: sum.heap + usage.heap }), nothing);

/** Memory belongs to the process, so all of its servers share this. */
export const sharedMemory: SharedMemory = new SharedMemory();
