// The source of a replay: snapshots and committed transactions from a data directory, a backup or a server.

import { randomInt } from 'node:crypto';
import { crc32 } from 'node:zlib';
import { RestoredState, SnapshotReader } from '@corral/core/storage';
import type { EngineView, SnapshotSink, SnapshotSummary, TxnDigest, TxnRecord } from '@corral/core';
import type { Turns } from '@corral/platform';
import { ProtocolError, byteText, formatZxid } from '@corral/protocol';
import type { LogPiece, Selection } from '@corral/storage';

export interface StoredSnapshot {
  readonly zxid: number;
  /** A time by which `zxid` was committed, in Unix milliseconds. */
  readonly time: number;
  /** The uncompressed content. Throws ProtocolError if it is damaged or has been purged. */
  read(): AsyncIterable<Uint8Array>;
}

/** What a request keeps in memory. All but the nodes are on the heap. */
export type MemoryPart = 'nodes' | 'acls' | 'deletes' | 'plan';

/** What the tree, the clients and the learners of a server leave for all its history requests, at this moment. */
export interface Room {
  bytes(): number;
  /** True if lagging learners or unread replies take some of it, so that waiting may help. */
  isInUse(): boolean;
}

export interface Archive {
  /** The snapshots that a replay can start from, oldest first. */
  readonly snapshots: readonly StoredSnapshot[];
  readonly lastZxid: number;
  /** The time up to which this history is complete: any transaction after `lastZxid` is later. */
  readonly lastTime: number;
  /** The server's TTL mode, which determines how ephemeralOwner is decoded. */
  readonly ttlNodes: 'off' | 'on' | '3.5.3';
  /** The memory that the replayed nodes may take, in bytes. */
  readonly memoryMax: number;
  /** The memory that their ACLs may take, in bytes. */
  readonly aclBytesMax?: number;
  /** The free heap, in bytes, for all requests that report to shared-memory.ts. */
  readonly heapMax?: number;
  readonly room?: Room;
  /** The ACLs of the live tree, which a replay shares instead of copying them. */
  readonly liveAcls?: EngineView['tree']['acls'];
  /** Receives the memory that a part takes. May throw to cancel the replay. */
  readonly onMemory?: (bytes: number, part: MemoryPart) => void;
  /** Receives each tree that a replay builds. */
  readonly onTree?: (tree: RestoredState['tree']) => void;
  /** True if a selection makes `log` read less. */
  readonly isIndexed?: boolean;
  /** Caches the epoch changes at which nothing is missing, because a proof may read a snapshot. */
  readonly proven?: Set<string>;
  /** Orders those proofs, if many readers may reach an epoch change at once. */
  readonly proofs?: Turns | undefined;
  /** True if the source can show that `next` does not directly follow the zxid `last`, which has that digest. */
  readonly contradicts?: (last: number, digest: TxnDigest | undefined, next: TxnRecord) => Promise<boolean>;
  /** Yields the log after a zxid. Pieces may begin earlier, overlap and have gaps: read them through cursor.ts. */
  log(after: number, selection?: Selection): AsyncIterable<LogPiece>;
}

export class HistoryError extends Error {
  override readonly name: string = 'HistoryError';
  readonly kind: 'notFound' | 'gap' | 'conflict' | 'tooLarge';
  /** The commands that the message advises, by their words after `corral`. */
  readonly commands?: readonly string[] | undefined;

  constructor(kind: HistoryError['kind'], message: string, commands?: readonly string[]) {
    super(message);
    this.commands = commands;
    this.kind = kind;
  }
}

/** A replay cannot continue after the zxid `after`. */
export class GapError extends HistoryError {
  readonly after: number;
  readonly reason: string;

  constructor(after: number, reason: string) {
    super('gap', `the history has a gap after ${formatZxid(after)}: ${reason}; try another member or a backup`);
    this.after = after;
    this.reason = reason;
  }
}

/** Reports the memory of a replay's ACLs. Throws HistoryError if they do not fit. */
export function chargeAcls({ aclBytesMax = Infinity, onMemory }: Archive, bytes: number): void {
  if (bytes <= aclBytesMax) return onMemory?.(bytes, 'acls');
  throw new HistoryError(
    'tooLarge',
    `the past ACLs of this subtree need more than ${byteText(aclBytesMax)} of memory; choose a smaller subtree, or use the CLI`,
  );
}

/** An empty state for a replay. No session expires in it, so the tick time is arbitrary. */
export function replayState(ttlNodes: Archive['ttlNodes']): RestoredState {
  const types = { extendedTypes: ttlNodes !== 'off', emulate353: ttlNodes === '3.5.3' };
  return new RestoredState({ tickMs: 2000, seed: randomInt(2 ** 31), crc32, ...types });
}

/** Reads a snapshot into `sink`. Undefined if it is damaged or has been purged. */
export async function readSnapshot(snapshot: StoredSnapshot, sink: SnapshotSink): Promise<SnapshotSummary | undefined> {
  const reader = new SnapshotReader(sink);
  try {
    for await (const chunk of snapshot.read()) reader.push(chunk);
    return reader.finish();
  } catch (error) {
    if (error instanceof ProtocolError) return undefined;
    throw error;
  }
}

/** Reports the size of each chunk that is read, and waits for `onRead`, which may throw to cancel the replay. */
export function observed(archive: Archive, onRead: (bytes: number) => void | Promise<void>): Archive {
  async function* reported<T extends Uint8Array | LogPiece>(chunks: AsyncIterable<T>): AsyncGenerator<T> {
    for await (const chunk of chunks) {
      await onRead(sizeOf(chunk));
      yield chunk;
    }
  }
  return {
    ...archive,
    snapshots: archive.snapshots.map((snapshot) => ({ ...snapshot, read: () => reported(snapshot.read()) })),
    log: (after, selection) => reported(archive.log(after, selection)),
  };
}

const sizeOf = (chunk: Uint8Array | LogPiece): number =>
  chunk instanceof Uint8Array ? chunk.length : 'bytes' in chunk ? chunk.bytes.length : 0;

/** Runs `work`, but abandons it and returns undefined at its first read after `isLate` has become true. */
export async function unlessLate<T>(
  archive: Archive,
  isLate: () => boolean,
  work: (archive: Archive) => Promise<T>,
): Promise<T | undefined> {
  const late = new Error('the deadline of the search has passed');
  const check = (): void => {
    if (isLate()) throw late;
  };
  try {
    return await work(observed(archive, check));
  } catch (error) {
    if (error !== late) throw error;
    return undefined;
  }
}
