// Returns freed memory to the system. V8 collects garbage only when more is allocated, so a server that has become quiet
// would keep its released chunks, closed connections and burst buffers indefinitely.

import type { Engine } from '@corral/core';
import { opcodes } from '@corral/protocol';

const checkMs = 1000;
/** Released chunks of the tree that are worth a collection, even under load. */
const releasedBytesMin = 8 << 20;
/** A change of the other memory that is worth a collection. A fall counts too, because the next one may free more. */
const changeBytesMin = 16 << 20;
/** The end of a collection pauses all requests for 10 ms or more, so a busy server collects only after this growth. */
const busyGrowthBytesMin = 128 << 20;
/** A server is busy with this many requests and transactions between two checks. Pings do not count. */
const busyRequestsMin = 50;
/** A collection is incremental, and frees its buffers in the background, so it may outlast a check. */
const trimsPerCollection = 3;
/** After a shorter lull, the collection would slow down the next burst. */
const quietChecks = 10;
/** V8 shrinks the young generation only if little was allocated since the last collection, so a second one follows. */
const secondAfterChecks = 2;
/** Estimates, so that clients that leave count as a change. */
const bytesPer = { watch: 100, connection: 10_000 };

export interface MemorySample {
  /** Resident memory, without that of the tree, the watches and the connections. */
  readonly otherBytes: number;
  /** The tree's running total, which restarts when a snapshot replaces the tree. */
  readonly releasedBytes: number;
  readonly isBusy: boolean;
}

/** Only the start and a change of memory cause collections, so an idle server runs none. */
export class CollectionSchedule {
  #otherBytes: number;
  #releasedBytes: number;
  /** The least of `otherBytes` since the last collection. */
  #lowestBytes: number;
  #checksLeft = quietChecks;

  constructor(first: MemorySample) {
    this.#otherBytes = this.#lowestBytes = first.otherBytes;
    this.#releasedBytes = first.releasedBytes;
  }

  /** True if a collection should start now. */
  isDue({ otherBytes, releasedBytes, isBusy }: MemorySample): boolean {
    if (Math.abs(otherBytes - this.#otherBytes) >= changeBytesMin) {
      this.#otherBytes = otherBytes;
      this.#checksLeft = quietChecks;
    }
    this.#lowestBytes = Math.min(this.#lowestBytes, otherBytes);
    const isWorthAPause = !isBusy || otherBytes - this.#lowestBytes >= busyGrowthBytesMin;
    const hasSettled = isWorthAPause && [0, -secondAfterChecks].includes(--this.#checksLeft);
    if (!hasSettled && Math.abs(releasedBytes - this.#releasedBytes) < releasedBytesMin) return false;
    this.#releasedBytes = releasedBytes;
    this.#lowestBytes = otherBytes;
    return true;
  }
}

/**
 * V8 starts an incremental collection when array buffers have grown by 64 MiB. This one is never written, so it takes no
 * memory. `gc()` would need a process-wide flag, and block the event loop for the whole heap.
 */
function startCollection(): void {
  try {
    Buffer.allocUnsafeSlow(65 << 20);
  } catch {
    // Out of address space. V8 has collected garbage before it gave up.
  }
}

/** Starts collections as they become due, and calls `trim` after each. Returns a function that stops it. */
export function collectGarbage(host: { readonly engine: Engine }, trim?: () => void): () => void {
  let requestsBefore = 0;
  const sample = (): MemorySample => {
    const { tree, watches, connections, stats } = host.engine.inspect();
    const requests = stats.packetsReceived - stats.operations(opcodes.ping) + tree.lastZxid;
    const isBusy = requests - requestsBefore >= busyRequestsMin;
    requestsBefore = requests;
    const { heldBytes, releasedBytes } = tree.memory;
    const liveBytes = heldBytes + watches.count * bytesPer.watch + connections.size * bytesPer.connection;
    return { otherBytes: residentBytes() - liveBytes, releasedBytes, isBusy };
  };
  const schedule = new CollectionSchedule(sample());
  let trimsLeft = 0;
  const timer = setInterval(() => {
    if (trimsLeft-- > 0) trim?.();
    if (!schedule.isDue(sample())) return;
    startCollection();
    trimsLeft = trimsPerCollection;
  }, checkMs).unref();
  return () => clearInterval(timer);
}

/** Reading the current size fails without /proc or a free file descriptor; the peak is always available. */
function residentBytes(): number {
  try {
    return process.memoryUsage.rss();
  } catch {
    return 1024 * process.resourceUsage().maxRSS;
  }
}
