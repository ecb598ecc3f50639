// The default limits on memory. They shrink with the available memory and with Node's heap limit, so that a limit
// applies before the kernel or V8 ends the process.

import type { EnsembleOptions } from '@corral/core';
import { dataLimit, hardMemoryLimit, heapLimit, memoryHigh, youngHeapLimit } from '@corral/platform';
import { byteText } from '@corral/protocol';
import type { ServerMode } from './server-mode.ts';

/** In bytes; Infinity where there is no limit. */
export interface AvailableMemory {
  /** The lowest hard limit on the process, or else physical memory. */
  readonly container: number;
  /** The cgroup's `memory.high`, above which the kernel throttles the process. */
  readonly high?: number;
  /** RLIMIT_DATA, which also counts pages that were never written. */
  readonly data?: number;
  readonly heap: number;
}

export interface MemoryLimits {
  readonly clientInputBytesMax: number;
  readonly clientOutputBytesMax: number;
  readonly watchBytesMax: number;
  readonly watchTotalBytesMax: number;
  /** Transactions that learners may still need. */
  readonly commitLogBytes: number;
  /** Writes that are not yet committed. */
  readonly inFlightBytesMax: number;
  /** All history requests together, and the nodes of one. */
  readonly replayBytesMax: number;
  /** A subtree that an HTTP request exports, changes or restores, counted like the tree. */
  readonly subtreeBytesMax: number;
}

type LearnerMemory = NonNullable<EnsembleOptions['learnerMemory']>;

/** The part of `treeBytesMax` from which the log, the doctor and the console warn. */
export const treeWarningShare = 0.8;

const mebibyte = 1 << 20;
/** The part of the heap limit that the young generation and an empty server take. */
const reservedHeapBytes = 80 * mebibyte;

let hardLimit: number | undefined;
let highLimit: number | undefined;
let mappedLimit: number | undefined;

export const availableMemory = (): AvailableMemory => ({
  container: (hardLimit ??= hardMemoryLimit()),
  high: (highLimit ??= memoryHigh()),
  data: (mappedLimit ??= dataLimit()),
  heap: heapLimit(),
});

/** `frameBytes` is jute.maxbuffer: the buffers must still hold the largest request and reply. */
export function memoryLimits(
  frameBytes: number,
  { container, high = Infinity, heap }: AvailableMemory = availableMemory(),
): MemoryLimits {
  const unthrottled = Math.min(container, high);
  const upTo = (mebibytes: number, bytes: number): number =>
    Math.min(mebibytes, Math.max(1, Math.floor(bytes / mebibyte))) * mebibyte;
  // While its table grows, a watch can take twice the memory that is counted for it.
  const watchTotalBytesMax = upTo(512, Math.min(unthrottled / 8, (heap - reservedHeapBytes) / 3));
  const queueBytes = upTo(32, Math.max(unthrottled / 32, 8 * mebibyte, 4 * frameBytes));
  return {
    clientInputBytesMax: upTo(64, Math.max(unthrottled / 32, 4 * frameBytes)),
    clientOutputBytesMax: upTo(256, Math.max(unthrottled / 8, 4 * frameBytes)),
    watchBytesMax: upTo(64, watchTotalBytesMax / 2),
    watchTotalBytesMax,
    commitLogBytes: queueBytes,
    inFlightBytesMax: queueBytes,
    replayBytesMax: upTo(256, unthrottled / 8),
    // A plan for small nodes takes seven times as much, all of it on the heap.
    subtreeBytesMax: upTo(32, Math.min(container / 64, (heap - reservedHeapBytes) / 24)),
  };
}

/** The sizing guide's figures for a server without its tree. */
const emptyServerBytes = { standalone: 130e6, member: 162e6 };
/** Up to this much memory, V8's young generation stays small (host/v8-flags.ts). */
export const smallMemoryBytes: number = 512 * mebibyte;
/** The guide's figure for the young generation. */
const youngBytes = parseInt(process.versions.node) >= 24 ? 100e6 : 0;
/** With several gigabytes, the padding of two trees outgrows the fixed allowances. */
const treeShareMax = 0.46;

const usableBytes = (container: number): number =>
  Math.max(container - youngBytes, Math.min(container, smallMemoryBytes));

/**
 * The default of `treeBytesMax`: the largest tree for which the sizing guide asks for no more than this memory. The
 * other half is for a SNAP, and for values that change during a snapshot. A server with less than the guide asks for
 * still gets an eighth.
 */
export function treeCapacity(
  kind: keyof typeof emptyServerBytes,
  { container }: AvailableMemory = availableMemory(),
): number {
  const usable = usableBytes(container);
  const bytes = Math.min(Math.max(usable / 2 - emptyServerBytes[kind], container / 8), container * treeShareMax);
  return Math.min(Math.ceil(bytes / mebibyte) * mebibyte, Number.MAX_SAFE_INTEGER);
}

/**
 * The memory for the old and the new tree of a SNAP together. It leaves a margin, which two full trees would not: one
 * may hold a quarter more than its size, as unused memory.
 */
export const twoTreesCapacity = (memory: AvailableMemory = availableMemory()): number =>
  1.5 * treeCapacity('member', memory);

/** Garbage, and memory that is allocated but not used yet. V8 alone lets 64 MiB of buffers wait for a collection. */
const garbageBytes = 128 * mebibyte;

const unthrottledOf = (memory: AvailableMemory): AvailableMemory => ({
  ...memory,
  container: Math.min(memory.container, memory.high ?? Infinity),
});

/** What an empty server and a full tree leave. */
const freeBytes = (kind: keyof typeof emptyServerBytes, memory: AvailableMemory): number =>
  Math.max(0, usableBytes(memory.container) - emptyServerBytes[kind] - treeCapacity(kind, memory));

/**
 * The total for the tree, the clients, the learners and the history requests, whose own limits add up to more in a small
 * container. Clients cannot wait, so the learners get what they and the tree leave, and history requests get the rest.
 */
export function totalCapacity(
  kind: keyof typeof emptyServerBytes,
  memory: AvailableMemory = availableMemory(),
): number {
  const unthrottled = unthrottledOf(memory);
  const free = freeBytes(kind, unthrottled);
  return treeCapacity(kind, unthrottled) + Math.max(free / 2, free - garbageBytes);
}

/** More would only let a learner serve data that is hours old. */
const learnerBytesCeiling = 4096 * mebibyte;

/**
 * What a leader may hold for all learners: half of what a full tree leaves. The other half is for its clients, for
 * history requests and for garbage. Only a single learner that joins may fill the memory that two trees would take.
 */
export function learnerMemory(memory: AvailableMemory = availableMemory()): LearnerMemory {
  const free = freeBytes('member', unthrottledOf(memory));
  return {
    bytesMax: Math.min(learnerBytesCeiling, Math.floor(free / 2 / mebibyte) * mebibyte),
    withTreeBytesMax: 2 * treeCapacity('member', memory),
    totalBytesMax: totalCapacity('member', memory),
  };
}

/** What a second tree has to fit beside. */
export interface Live {
  readonly tree: {
    readonly sizeBytes: number;
    readonly acls: { readonly bytes: number };
    readonly memory: { readonly heldBytes: number };
  };
  readonly watches: { readonly bytes: number };
}

/** Even an overfull server can show a small subtree, and restore a small snapshot. */
const roomMin = 16 * mebibyte;
/** The heap of a server without nodes and clients. */
const emptyHeapBytes = 32 * mebibyte;
/** The chunks of an upload that V8 lets pile up between two garbage collections. A small container needs less margin. */
const uploadGarbageBytes = (container: number): number => Math.min(64e6, container / 32);

/** The stacks of the threads, and the unused ends of two trees' chunks. */
const unwrittenBytes = 96 * mebibyte;

/** The heap beside the live ACLs and watches. V8 gives up on a heap that stays above four fifths of its limit. */
function freeHeap(live: Live | undefined, { container, heap }: AvailableMemory): number {
  const used = emptyHeapBytes + (live === undefined ? 0 : live.tree.acls.bytes + live.watches.bytes);
  return 0.8 * (heap - youngHeapLimit(container)) - used;
}

/**
 * The heap for all history requests, and the memory for the past ACLs of one. Those of a deleted subtree may borrow what the
 * tree leaves of its capacity, but not on a leader, whose learners have that.
 */
export function replayRoom(
  live: Live | undefined,
  mode: ServerMode,
  memory: AvailableMemory = availableMemory(),
): { readonly heapMax: number; readonly aclBytesMax: number } {
  const capacity = treeCapacity(mode === 'standalone' ? mode : 'member', memory);
  const borrowed = mode === 'leader' ? 0 : Math.max(0, capacity - (live?.tree.sizeBytes ?? 0));
  return {
    heapMax: Math.max(roomMin, freeHeap(live, memory)),
    aclBytesMax: memoryLimits(0, memory).replayBytesMax + borrowed,
  };
}

/**
 * The memory for the tree of a snapshot restore, and how much of it may be on the heap. It is all that the live tree
 * leaves: only a standalone server restores, so there are no learners, and its clients are about to be disconnected.
 */
export function restoreRoom(live: Live, memory: AvailableMemory): { readonly bytes: number; readonly heap: number } {
  const { tree, watches } = live;
  const container = Math.min(memory.container, (memory.data ?? Infinity) - unwrittenBytes);
  const forTrees = Math.max(
    usableBytes(container) - emptyServerBytes.standalone - uploadGarbageBytes(container),
    2 * treeCapacity('standalone', memory),
  );
  return {
    bytes: Math.max(roomMin, forTrees - tree.memory.heldBytes - tree.acls.bytes - watches.bytes),
    heap: Math.max(roomMin, freeHeap(live, memory)),
  };
}

/** A warning if the tree is too large for `memory.high`. That refuses no write, because a site may swap on purpose. */
export function throttlingWarning(
  treeBytes: number,
  kind: keyof typeof emptyServerBytes,
  { container, high = Infinity, heap }: AvailableMemory = availableMemory(),
): string | undefined {
  const capacity = treeCapacity(kind, { container: high, heap });
  if (high >= container || treeBytes <= capacity) return undefined;
  return (
    `the tree takes ${byteText(treeBytes)}, but the cgroup's memory.high of ${byteText(high)} has room for ` +
    `${byteText(capacity)}, so the kernel may throttle the server: delete nodes, or raise memory.high (MemoryHigh in systemd)`
  );
}

/** The limits where memory is plentiful. */
export const fullLimits: MemoryLimits = memoryLimits(0, { container: Infinity, heap: Infinity });

/** The limits that are settings. */
export const memorySettings = [
  'clientInputBytesMax',
  'clientOutputBytesMax',
  'watchBytesMax',
  'watchTotalBytesMax',
] as const;
