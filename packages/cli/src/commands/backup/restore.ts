// Restores a backup into a data directory as one snapshot in a new epoch, without sessions or ensemble configuration.
// The result is the same on every machine. See design decision 31.

import { existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { snapshotFileName, snapshotOf } from '@corral/core';
import type { RestoredState, TxnHeader } from '@corral/core';
import { epochMax, epochOf, formatZxid, systemPaths, zxidOf, zxidZero } from '@corral/protocol';
import type { SessionId, Zxid } from '@corral/protocol';
import { makeDirectories, partialPrefix } from '../../lib/atomic-file.ts';
import { UsageError } from '../../lib/exit-codes.ts';
import { countSegmentsAfter, openArchive } from './archive.ts';
import { readCatalog } from './catalog.ts';
import type { Catalog } from './catalog.ts';
import type { Outline } from './chain.ts';
import { raiseCounters } from './counters.ts';
import { IdCounters, applyWrites, writeText } from './ids.ts';
import { chainFor, onwardsFrom, predecessorOf } from './restore-point.ts';
import type { Point } from './restore-point.ts';
import { hashOf } from './objects.ts';
import { digestProblem, loadSnapshot, replay } from './replay.ts';
import type { Reading } from './replay.ts';
import { Damaged, makeDirectory, writePrivately } from './store.ts';

export interface RestoreOptions extends Point {
  readonly dataDir: string;
  readonly epoch?: number | undefined;
  /** False with --no-counters. */
  readonly counters?: boolean | undefined;
  readonly ignoreDigests?: boolean | undefined;
}

interface Restoring extends Reading {
  readonly notify: (text: string) => void;
}

/** Added to the last epoch, because the old ensemble may have held elections after the last backup. */
const epochMargin = 1000;

/** Restores a backup to a data directory. Writes nothing until the whole tree has been read and verified. */
export async function restore(restoring: Restoring, options: RestoreOptions) {
  if (options.dataDir === '') throw new UsageError('--data-dir is empty: name the dataDir of the server');
  const directory = join(options.dataDir, 'version-2');
  await refuseUsed(directory);
  const catalog = await readCatalog(restoring.store);
  const chain = await chainFor(catalog, options);
  const epoch = await epochFor(catalog, chain.history, options.epoch);
  const { state, time } = await stateAt(restoring, catalog, chain, options);
  const problem = digestProblem(state);
  if (problem !== undefined && options.ignoreDigests !== true)
    throw new Error(`${problem}: restore to an earlier point, or accept this tree with --ignore-digests`);
  const reached = formatZxid(state.tree.lastZxid);
  const ids = new IdCounters();
  const raised = options.counters === false ? 0 : await keepCounters(restoring, catalog, chain.history, state, ids);
  const skippedEpochs = epoch - (await lastEpochOf(catalog, chain.history));
  const idWrites = options.counters === false ? [] : ids.writesFor(state, skippedEpochs);
  // Members restored to different trees by mistake must get different zxids, so that the leader resynchronizes them.
  const content = `${chain.history} ${reached}${raised === 0 ? '' : ` ${raised}`}${idWrites.map(writeText).join('')}`;
  const zxid = zxidOf(epoch, 1 + Number.parseInt(hashOf(content, 6), 16));
  const sessionsEnded = resetSessionsAndConfig(state, zxid, time);
  applyWrites(state, idWrites, zxid, time);
  const file = join(directory, snapshotFileName(zxid));
  // Parent directories get the default mode, not 0700, because the server may run as another user.
  await makeDirectories(dirname(options.dataDir));
  for (const path of [options.dataDir, directory]) await makeDirectory(path);
  await writePrivately(file, chunksOf(state, zxid));
  const moment = { history: chain.history, zxid: reached, time: new Date(time).toISOString() };
  return { file, ...moment, nodes: state.tree.count, sessionsEnded, newZxid: formatZxid(zxid) };
}

/** Reading this many segments takes long enough to say why. */
const manySegments = 100;

/** The later snapshots would not do: they lack the counter of a node that was deleted meanwhile. */
async function keepCounters(
  { notify }: Restoring,
  catalog: Catalog,
  history: string,
  state: RestoredState,
  ids: IdCounters,
): Promise<number> {
  const later = await countSegmentsAfter(catalog, history, state.tree.lastZxid);
  if (later >= manySegments)
    notify(`reading ${later} later segments, so that no sequence number is issued again; --no-counters skips that`);
  return raiseCounters(state, await openArchive(catalog, history, Infinity), ids, notify);
}

async function refuseUsed(directory: string): Promise<void> {
  if (existsSync(directory) && (await readdir(directory)).some((name) => !name.startsWith(partialPrefix)))
    throw new UsageError(
      `the restore target ${directory} holds data: stop the server, and move that directory away first`,
    );
}

/**
 * Picks the epoch of the restored data. It must exceed the old ensemble's: servers reject clients that have seen a
 * higher zxid, and fencing tokens must increase.
 */
async function epochFor(catalog: Catalog, history: string, given: number | undefined): Promise<number> {
  const own = await lastEpochOf(catalog, history);
  const epoch = given ?? own + epochMargin;
  if (epoch <= own || epoch > epochMax - epochMargin)
    throw new UsageError(`--epoch must lie between ${own + 1} and ${epochMax - epochMargin}`);
  if (given !== undefined) return given;
  let highest = own;
  for (const other of new Set(catalog.chains.map((chain) => chain.history)))
    highest = Math.max(highest, await lastEpochOf(catalog, other));
  // Never raise the epoch automatically: a member restored late would win an election against the running ensemble.
  if (epoch <= highest)
    throw new UsageError(
      `another history in this backup has reached epoch ${highest}. To restore all members once more, give each ` +
        `--epoch ${highest + epochMargin}. A member that joins a running ensemble needs no restore: start it empty`,
    );
  return epoch;
}

const lastEpochOf = async (catalog: Catalog, history: string): Promise<number> =>
  (await catalog.latest(history)).reduce((last, { end }) => Math.max(last, epochOf(end.zxid)), 0);

/** The state at `point`, with the time of its last transaction or else of the snapshot. */
async function stateAt(restoring: Restoring, catalog: Catalog, chain: Outline, point: Point) {
  const { zxid = Infinity, time: until = Infinity } = point;
  const { state, route } = await loadValidSnapshot(restoring, catalog, [chain]);
  let { time } = chain;
  let [isThere, occursTwice] = [false, false];
  const wants = (header: TxnHeader): boolean => {
    if (header.zxid <= chain.from.zxid) return true;
    isThere = header.zxid > zxid || header.time > until;
    if (!isThere) ({ time } = header);
    return !isThere;
  };
  const follow = async (next: Outline): Promise<void> => {
    const segments = (await catalog.open(next)).segments.filter(({ from }) => from.zxid < zxid);
    if (!isThere)
      await replay(restoring, state, segments, wants).catch((error: unknown) => {
        if (!(error instanceof Damaged)) throw error;
        throw new Damaged(`${error.message}; --zxid ${formatZxid(state.tree.lastZxid)} restores what came before`);
      });
    occursTwice ||= segments.some((later) => later.to.zxid > state.tree.lastZxid && later.time <= until);
  };
  for (const next of route) await follow(next);
  // A snapshot's time comes from any member's clock, so the requested time may be in a later chain, or occur there again.
  if (until !== Infinity) for await (const next of onwardsFrom(catalog, chain)) await follow(next);
  const reached = formatZxid(state.tree.lastZxid);
  if (zxid !== Infinity && state.tree.lastZxid !== zxid)
    throw new Error(`the backup has no transaction ${formatZxid(zxid)}; the last one before it is ${reached}`);
  if (until !== Infinity && occursTwice)
    throw new Error(
      `the leader's clock went back, so the requested time occurs twice in the log, first after zxid ${reached}: name a --zxid`,
    );
  return { state, time };
}

/** Falls back from a damaged snapshot to an older one whose log reaches it. `route` lists the chains to replay. */
async function loadValidSnapshot(
  restoring: Restoring,
  catalog: Catalog,
  route: readonly Outline[],
): Promise<{ state: RestoredState; route: readonly Outline[] }> {
  try {
    return { state: await loadSnapshot(restoring, route[0]), route };
  } catch (error) {
    if (!(error instanceof Damaged)) throw error;
    const older = await predecessorOf(catalog, route[0]);
    if (older === undefined) throw error;
    restoring.notify(`${error.message}; trying the previous snapshot`);
    return loadValidSnapshot(restoring, catalog, [older, ...route]);
  }
}

/**
 * Closes all sessions, so that clients notice the rollback, and clears the configuration, so that restored servers do
 * not contact the old hosts. Returns the number of closed sessions.
 */
function resetSessionsAndConfig(state: RestoredState, zxid: Zxid, time: number): number {
  state.finish();
  const forget = { kind: 'setData', code: 5, path: systemPaths.config, data: new Uint8Array(), version: -1 } as const;
  state.apply({ clientId: 0n as SessionId, cxid: 0, zxid: zxidZero, time: 0 }, forget);
  const sessions = [...state.sessions.values()].map(({ id }) => id);
  for (const clientId of sessions)
    state.apply({ clientId, cxid: 0, zxid, time }, { kind: 'closeSession', paths: null });
  return sessions.length;
}

function* chunksOf(state: RestoredState, zxid: Zxid): Generator<Uint8Array> {
  const source = snapshotOf(state, { digestEnabled: true, serializeLastZxid: true }, 'file', zxid);
  for (let chunk = source.next(); chunk !== null; chunk = source.next()) yield chunk;
}
