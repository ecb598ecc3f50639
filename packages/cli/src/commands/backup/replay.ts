// Rebuilds and verifies the tree of a backup with the server's recovery code.

import { SnapshotReader, follows } from '@corral/core/storage';
import type { LogRecord, RestoredState, TxnHeader } from '@corral/core';
import { replayState } from '@corral/history';
import { ProtocolError, formatZxid } from '@corral/protocol';
import type { Chain, ChainHead } from './chain.ts';
import { positionOf, positionText, recordsIn, unpack } from './objects.ts';
import type { Segment } from './objects.ts';
import { txnOf } from './source.ts';
import { Damaged } from './store.ts';
import type { Store } from './store.ts';

export interface Reading {
  readonly store: Store;
  /** Progress callback, called after each file or S3 object of the backup is read. */
  readonly onObject?: () => void;
}

/** Number of backup files read concurrently, to hide the latency of S3. */
const readAhead = { large: 4, small: 32 };
/** `--follow` leaves thousands of segments below this size. */
const smallBytes = 1 << 20;

/** Yields the objects in order. A failed read-ahead throws only when its object is reached. */
export async function* contentsOf({ store, onObject }: Reading, keys: readonly string[]) {
  const isSmall = (key: string): boolean => (store.listedBytes?.(key) ?? Infinity) <= smallBytes;
  for (let at = 0; at < keys.length;) {
    const next = keys.slice(at, at + readAhead.small);
    const batch = next.every(isSmall) ? next : next.slice(0, readAhead.large);
    for (const [index, result] of (await Promise.allSettled(batch.map((key) => store.get(key)))).entries()) {
      if (result.status === 'rejected') throw result.reason;
      // One at a time, because a small object can unpack to megabytes.
      const bytes = await unpack(batch[index], result.value);
      onObject?.();
      yield { index: at + index, key: batch[index], bytes };
    }
    at += batch.length;
  }
}

export const partKeysOf = ({ id, parts }: ChainHead): string[] => parts.map((name) => `${id}/${name}`);

function orDamaged<T>(key: string, decode: () => T): T {
  try {
    return decode();
  } catch (error) {
    throw new Damaged(`${key}: ${error instanceof Error ? error.message : String(error)}`, { cause: error });
  }
}

/** Loads the snapshot that starts a backup chain. Throws Damaged if it is missing or corrupt. */
export async function loadSnapshot(reading: Reading, chain: ChainHead): Promise<RestoredState> {
  const state = replayState(chain.ttlNodes);
  const reader = new SnapshotReader(state);
  for await (const { key, bytes } of contentsOf(reading, partKeysOf(chain))) orDamaged(key, () => reader.push(bytes));
  orDamaged(chain.id, () => {
    const { digest, lastZxid } = reader.finish();
    if (lastZxid !== chain.from.zxid || state.tree.count === 0)
      throw new ProtocolError(
        `the snapshot is empty, or does not end at zxid ${formatZxid(chain.from.zxid)} as the backup manifest states`,
      );
    state.snapshotDone({ zxid: lastZxid, digest });
  });
  return state;
}

/**
 * Replays the backup's log until `wants` returns false, skipping transactions already applied. Throws Damaged on a
 * corrupt backup; of the replayed state, only the last zxid is then valid.
 */
export async function replay(
  reading: Reading,
  state: RestoredState,
  segments: readonly Segment[],
  wants: (header: TxnHeader, record: LogRecord) => boolean,
): Promise<void> {
  const keys = segments.map(({ key }) => key);
  for await (const { index, key, bytes } of contentsOf(reading, keys)) {
    const continues = orDamaged(key, () => {
      const records = recordsIn(bytes);
      const last = records.at(-1);
      if (last === undefined || positionText(positionOf(last)) !== positionText(segments[index].to))
        throw new ProtocolError('the last transaction in the file does not match the segment name');
      for (const record of records) {
        if (record.zxid <= state.tree.lastZxid) continue;
        if (!follows(record.zxid, state.tree.lastZxid))
          throw new ProtocolError(`the transactions before ${formatZxid(record.zxid)} are missing from the backup`);
        const { header, txn, digest } = txnOf(record);
        if (!wants(header, record)) return false;
        state.txn(header, txn, digest);
      }
      return true;
    });
    if (!continues) return;
  }
}

export const digestProblem = ({ digestMismatches }: RestoredState): string | undefined =>
  digestMismatches === 0
    ? undefined
    : `the restored tree does not match the logged digest after ${digestMismatches} of the transactions`;

/** Verifies a snapshot and its log segments by restoring them in memory. Returns an error message if that fails. */
export async function verify(reading: Reading, chain: Chain): Promise<string | undefined> {
  // A redundant (`spare`) log segment must end on a replayed transaction, or it came from a diverged ensemble.
  const unseen = new Set(chain.spare.map(({ to }) => positionText(to)));
  try {
    const state = await loadSnapshot(reading, chain);
    await replay(reading, state, chain.segments, (_, record) => {
      if (unseen.size > 0) unseen.delete(positionText(positionOf(record)));
      return true;
    });
    const fork =
      unseen.size > 0
        ? 'the backup chain is forked: two copies of one server have appended different transactions, and only one branch is restored'
        : undefined;
    const problem = digestProblem(state) ?? fork;
    return chain.problem ?? (problem && `${chain.id}: ${problem}`);
  } catch (error) {
    if (!(error instanceof Damaged)) throw error;
    return error.message;
  }
}
