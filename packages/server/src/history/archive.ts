// The source of a replay: snapshots and committed transactions from a data directory, a backup or a server.

import { randomInt } from 'node:crypto';
import { crc32 } from 'node:zlib';
import { RestoredState, SnapshotReader } from '@corral/core';
import type { SnapshotSink, SnapshotSummary } from '@corral/core';
import { ProtocolError, formatZxid } from '@corral/protocol';

export interface StoredSnapshot {
  readonly zxid: number;
  /** A time by which `zxid` was committed, in Unix milliseconds. */
  readonly time: number;
  /** The uncompressed content. Throws ProtocolError if it is damaged or has been purged. */
  read(): AsyncIterable<Uint8Array>;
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
  /**
   * Yields the log after a zxid in chunks, each a log header and whole records. They may begin earlier and have gaps.
   * Throws ProtocolError at damage.
   */
  log(after: number): AsyncIterable<Uint8Array>;
}

export class HistoryError extends Error {
  override readonly name: string = 'HistoryError';
  readonly kind: 'notFound' | 'gap' | 'conflict' | 'tooLarge';

  constructor(kind: HistoryError['kind'], message: string) {
    super(message);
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

/** Reports the size of each chunk that is read. `onRead` may throw to cancel the replay. */
export function observed(archive: Archive, onRead: (bytes: number) => void): Archive {
  async function* reported(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const chunk of chunks) {
      onRead(chunk.length);
      yield chunk;
    }
  }
  return {
    ...archive,
    snapshots: archive.snapshots.map((snapshot) => ({ ...snapshot, read: () => reported(snapshot.read()) })),
    log: (after) => reported(archive.log(after)),
  };
}
