// Builds the tree of a backup with the code that a server starts with, and checks everything on the way.

import { randomInt } from 'node:crypto';
import { crc32 } from 'node:zlib';
import { RestoredState, SnapshotReader } from '@corral/core';
import type { LogRecord, TxnHeader } from '@corral/core';
import { ProtocolError, formatZxid } from '@corral/protocol';
import type { Chain } from './catalog.ts';
import { getChecked, positionOf, positionText, recordsIn } from './objects.ts';
import type { Segment } from './objects.ts';
import { follows, txnOf } from './source.ts';
import { Damaged } from './store.ts';
import type { Store } from './store.ts';

export interface Reading {
  readonly store: Store;
  /** Told about every object that was read. */
  readonly onObject?: () => void;
}

/** A bucket answers slowly, but many requests at once. */
const readAhead = 4;

/** The contents in the order of their keys. An object that is read ahead fails only when its turn comes. */
export async function* contentsOf({ store, onObject }: Reading, keys: readonly string[]) {
  for (let at = 0; at < keys.length; at += readAhead) {
    const batch = keys.slice(at, at + readAhead);
    for (const [index, result] of (await Promise.allSettled(batch.map((key) => getChecked(store, key)))).entries()) {
      if (result.status === 'rejected') throw result.reason;
      onObject?.();
      yield { index: at + index, key: batch[index], bytes: result.value };
    }
  }
}

export const partKeysOf = ({ id, parts }: Chain): string[] => parts.map((name) => `${id}/${name}`);

function orDamaged<T>(key: string, decode: () => T): T {
  try {
    return decode();
  } catch (error) {
    throw new Damaged(`${key}: ${error instanceof Error ? error.message : String(error)}`, { cause: error });
  }
}

/** The state at the beginning of a chain. Throws Damaged. */
export async function loadSnapshot(reading: Reading, chain: Chain): Promise<RestoredState> {
  const types = { extendedTypes: chain.ttlNodes !== 'off', emulate353: chain.ttlNodes === '3.5.3' };
  // No session expires here, so any tick will do.
  const state = new RestoredState({ tickMs: 2000, seed: randomInt(2 ** 31), crc32, ...types });
  const reader = new SnapshotReader(state);
  for await (const { key, bytes } of contentsOf(reading, partKeysOf(chain))) orDamaged(key, () => reader.push(bytes));
  orDamaged(chain.id, () => {
    const { digest, lastZxid } = reader.finish();
    if (lastZxid !== chain.from.zxid || state.tree.count === 0)
      throw new ProtocolError(`the snapshot is not the tree at ${formatZxid(chain.from.zxid)}`);
    state.snapshotDone({ zxid: lastZxid, digest });
  });
  return state;
}

/**
 * Applies the transactions that the state lacks, as long as `wants` says yes. The first segment may begin before the state.
 * Throws Damaged; the state is then good for nothing but its last zxid.
 */
export async function replay(
  reading: Reading,
  state: RestoredState,
  segments: readonly Segment[],
  wants: (header: TxnHeader, record: LogRecord) => boolean,
): Promise<void> {
  const keys = segments.map(({ key }) => key);
  for await (const { index, key, bytes } of contentsOf(reading, keys)) {
    const goesOn = orDamaged(key, () => {
      const records = recordsIn(bytes);
      const last = records.at(-1);
      if (last === undefined || positionText(positionOf(last)) !== positionText(segments[index].to))
        throw new ProtocolError('it does not end where its name says');
      for (const record of records) {
        if (record.zxid <= state.tree.lastZxid) continue;
        if (!follows(record.zxid, state.tree.lastZxid))
          throw new ProtocolError(`the transactions before ${formatZxid(record.zxid)} are missing`);
        const { header, txn, digest } = txnOf(record);
        if (!wants(header, record)) return false;
        state.txn(header, txn, digest);
      }
      return true;
    });
    if (!goesOn) return;
  }
}

export const digestProblem = ({ digestMismatches }: RestoredState): string | undefined =>
  digestMismatches === 0 ? undefined : `after ${digestMismatches} of the transactions, the tree has a wrong digest`;

/** Restores a chain in memory. Returns what is wrong with it; undefined when it is sound. */
export async function verify(reading: Reading, chain: Chain): Promise<string | undefined> {
  // A second shipper has cut the same transactions elsewhere, unless it has shipped a copy of the servers.
  const unseen = new Set(chain.spare.map(({ to }) => positionText(to)));
  try {
    const state = await loadSnapshot(reading, chain);
    await replay(reading, state, chain.segments, (_, record) => {
      if (unseen.size > 0) unseen.delete(positionText(positionOf(record)));
      return true;
    });
    const fork = unseen.size > 0 ? 'two copies of one server have continued it, and only one is restored' : undefined;
    const problem = digestProblem(state) ?? fork;
    return chain.problem ?? (problem && `${chain.id}: ${problem}`);
  } catch (error) {
    if (!(error instanceof Damaged)) throw error;
    return error.message;
  }
}
