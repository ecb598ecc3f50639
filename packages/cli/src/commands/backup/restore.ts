// Restores a backup into a data directory as one snapshot in a new epoch, without sessions or ensemble configuration.
// The result is the same on every machine. See design decision 31.

import { existsSync } from 'node:fs';
import { mkdir, readdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { snapshotFileName, snapshotOf } from '@corral/core';
import type { RestoredState } from '@corral/core';
import { epochMax, epochOf, formatZxid, systemPaths, zxidOf, zxidZero } from '@corral/protocol';
import type { SessionId, Zxid } from '@corral/protocol';
import { UsageError } from '../../lib/exit-codes.ts';
import { archiveOf } from './archive.ts';
import { chainsOf, endOf, readCatalog } from './catalog.ts';
import type { Chain } from './catalog.ts';
import { raiseCounters } from './counters.ts';
import { chainFor, leadsTo, onwardsFrom } from './restore-point.ts';
import type { Point } from './restore-point.ts';
import { hashOf } from './objects.ts';
import { digestProblem, loadSnapshot, replay } from './replay.ts';
import type { Reading } from './replay.ts';
import { Damaged, makeDirectory, partialPrefix, writePrivately } from './store.ts';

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
  const chain = chainFor(catalog, options);
  const epoch = epochFor(catalog.chains, chain.history, options.epoch);
  const chains = chainsOf(catalog.chains, chain.history);
  const { state, time } = await stateAt(restoring, chains, chain, options);
  const problem = digestProblem(state);
  if (problem !== undefined && options.ignoreDigests !== true)
    throw new Error(`${problem}: restore to an earlier point, or accept this tree with --ignore-digests`);
  const reached = formatZxid(state.tree.lastZxid);
  const raised = options.counters === false ? 0 : await keepCounters(restoring, chains, state);
  // Members restored to different trees by mistake must get different zxids, so that the leader resynchronizes them.
  const content = `${chain.history} ${reached}${raised === 0 ? '' : ` ${raised}`}`;
  const zxid = zxidOf(epoch, 1 + Number.parseInt(hashOf(content, 6), 16));
  const sessionsEnded = resetSessionsAndConfig(state, zxid, time);
  const file = join(directory, snapshotFileName(zxid));
  // Parent directories get the default mode, not 0700, because the server may run as another user.
  await mkdir(dirname(options.dataDir), { recursive: true });
  for (const path of [options.dataDir, directory]) await makeDirectory(path);
  await writePrivately(file, chunksOf(state, zxid));
  const moment = { history: chain.history, zxid: reached, time: new Date(time).toISOString() };
  return { file, ...moment, nodes: state.tree.count, sessionsEnded, newZxid: formatZxid(zxid) };
}

/** Reading this many segments takes long enough to say why. */
const manySegments = 100;

/** The later snapshots would not do: they lack the counter of a node that was deleted meanwhile. */
function keepCounters({ store, notify }: Restoring, chains: readonly Chain[], state: RestoredState): Promise<number> {
  const later = chains.flatMap(({ segments }) => segments).filter(({ to }) => to.zxid > state.tree.lastZxid);
  if (later.length >= manySegments)
    notify(
      `reading ${later.length} later segments, so that no sequence number is issued again; --no-counters skips that`,
    );
  return raiseCounters(state, archiveOf(store, chains, Infinity), notify);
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
function epochFor(chains: readonly Chain[], history: string, given: number | undefined): number {
  const highestOf = (some: readonly Chain[]): number => Math.max(...some.map((chain) => epochOf(endOf(chain).zxid)));
  const [own, highest] = [highestOf(chainsOf(chains, history)), highestOf(chains)];
  const epoch = given ?? own + epochMargin;
  if (epoch <= own || epoch > epochMax - epochMargin)
    throw new UsageError(`--epoch must lie between ${own + 1} and ${epochMax - epochMargin}`);
  // Never raise the epoch automatically: a member restored late would win an election against the running ensemble.
  if (given === undefined && epoch <= highest)
    throw new UsageError(
      `another history in this backup has reached epoch ${highest}. To restore all members once more, give each ` +
        `--epoch ${highest + epochMargin}. A member that joins a running ensemble needs no restore: start it empty`,
    );
  return epoch;
}

/** The state at `point`, with the time of its last transaction or else of the snapshot. */
async function stateAt(restoring: Restoring, chains: readonly Chain[], chain: Chain, point: Point) {
  const { zxid = Infinity, time: until = Infinity } = point;
  // A snapshot's time comes from any member's clock, so the requested time may be in a later chain.
  const ahead = until === Infinity ? [chain] : onwardsFrom(chains, chain);
  const { state, route } = await loadValidSnapshot(restoring, chains, ahead);
  let { time } = chain;
  const segments = route.flatMap((one) => one.segments).filter(({ from }) => from.zxid < zxid);
  await replay(restoring, state, segments, (header) => {
    if (header.zxid <= chain.from.zxid) return true;
    if (header.zxid > zxid || header.time > until) return false;
    ({ time } = header);
    return true;
  }).catch((error: unknown) => {
    if (!(error instanceof Damaged)) throw error;
    throw new Damaged(`${error.message}; --zxid ${formatZxid(state.tree.lastZxid)} restores what came before`);
  });
  const reached = formatZxid(state.tree.lastZxid);
  if (zxid !== Infinity && state.tree.lastZxid !== zxid)
    throw new Error(`the backup has no transaction ${formatZxid(zxid)}; the last one before it is ${reached}`);
  if (until !== Infinity && segments.some((later) => later.to.zxid > state.tree.lastZxid && later.time <= until))
    throw new Error(
      `the leader's clock went back, so the requested time occurs twice in the log, first after zxid ${reached}: name a --zxid`,
    );
  return { state, time };
}

/** Falls back from a damaged snapshot to an older one whose log reaches it. `route` lists the chains to replay. */
async function loadValidSnapshot(
  restoring: Restoring,
  chains: readonly Chain[],
  route: readonly Chain[],
): Promise<{ state: RestoredState; route: readonly Chain[] }> {
  try {
    return { state: await loadSnapshot(restoring, route[0]), route };
  } catch (error) {
    const older = chains.slice(0, chains.indexOf(route[0])).findLast((chain) => leadsTo(chain, route[0]));
    if (!(error instanceof Damaged) || older === undefined) throw error;
    restoring.notify(`${error.message}; trying the previous snapshot`);
    return loadValidSnapshot(restoring, chains, [older, ...route]);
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
