// Brings a backup up to date: appends new transactions to the newest chain, and starts a new chain when that one is too
// old or cannot be continued. Every step leaves a valid backup, so the process may be killed at any time.

import { SnapshotReader, logFileHeader } from '@corral/core/storage';
import type { LogRecord, SnapshotSummary } from '@corral/core';
import { describeGap } from '@corral/history';
import type { Gap } from '@corral/history';
import { byteText, counted, formatZxid } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';
import { linesOf } from '../../admin-client/failures.ts';
import { pause } from '../../lib/time.ts';
import { chainBeforeGap, gapBetweenEpochs } from './archive.ts';
import { readCatalog } from './catalog.ts';
import { endOf } from './chain.ts';
import type { Chain, ChainHead } from './chain.ts';
import { copyLabels } from './labels.ts';
import {
  getChecked,
  hashOf,
  isTime,
  newChainId,
  positionOf,
  positionText,
  putManifest,
  putPacked,
  unmarked,
} from './objects.ts';
import type { Position } from './objects.ts';
import { failure, noteIn, openSnapshot, orFailure, readPage, reportRun, together, txnOf } from './source.ts';
import type { Page, Source, SourceFailed } from './source.ts';
import { Damaged } from './store.ts';
import type { Store } from './store.ts';
import { survey } from './survey.ts';
import type { Survey } from './survey.ts';

export interface Shipping {
  readonly store: Store;
  readonly servers: readonly Source[];
  readonly snapshotEveryMs: number;
  readonly notify: (text: string) => void;
}

/** Uncompressed size of a snapshot part. Parts are buffered in memory, so no local disk is needed. */
const partBytes = 8 << 20;
/** Retries for a lagging member. Even the leader may apply a transaction later than a follower. */
const lag = { attempts: 10, pauseMs: 200 };

/** `lost` is a gap whose end the server does not tell. */
type Outcome = 'current' | Gap | 'lost' | 'foreign';

export interface Shipped {
  /** The newest chain. */
  readonly chain: Chain;
  /** Describes the gap that this run has left before that chain. Later runs continue the chain, and see no gap. */
  readonly gap?: string | undefined;
}

/** Brings the backup up to date. Pass its chain back as `known` to avoid listing the store. */
export async function ship(shipping: Shipping, known?: Chain): Promise<Shipped> {
  const found = await survey(shipping.servers);
  if (known === undefined)
    for (const why of linesOf(together(found.failures).failures)) shipping.notify(`${why}; using the other servers`);
  const { chain, gap } = await update(shipping, found, known);
  // A report that is lost leaves the backup valid, and at worst makes an alert fire.
  const { zxid } = endOf(chain);
  await Promise.all(found.servers.map((server) => reportRun(server, zxid, gap === undefined).catch(noteIn([]))));
  return { chain, gap };
}

async function update(shipping: Shipping, { servers, source, time }: Survey, known?: Chain): Promise<Shipped> {
  const { store, notify } = shipping;
  const chain =
    known?.source === source && (await store.get(known.manifestKey)) !== undefined
      ? known
      : await newestChain(shipping, source);
  const catchUp = (behind: Chain, from = servers): Promise<Outcome> => extendFromAll(shipping, from, behind);
  const checkedUpTo = known !== undefined && chain === known ? endOf(known).zxid : -1;
  const outcome = chain && (await catchUp(chain));
  let inner: Gap | undefined;
  if (chain && outcome === 'current') {
    // Servers of earlier releases do not report a lost end of an epoch.
    inner = await gapBetweenEpochs(store, chain, checkedUpTo);
    if (inner !== undefined) notify(`backup ${chain.id} has ${describeGap(inner)}; starting a new chain`);
    // Use the absolute age: a snapshot dated in the future by a wrong clock must not delay the next snapshot.
    else if (Math.abs(time - chain.time) < shipping.snapshotEveryMs) return { chain };
  }
  let history = chain?.history ?? source.slice(0, 8);
  if (chain && outcome === 'foreign') {
    history = historyAfter(chain);
    notify(
      `the servers were rolled back, or are a copy: their log does not continue backup history ${chain.history}; starting history ${history}`,
    );
  } else if (chain && outcome !== 'current') {
    const gap = typeof outcome === 'object' ? describeGap(outcome) : 'a gap from there on';
    notify(`no server has the log after ${formatZxid(endOf(chain).zxid)} any more: the backup has ${gap}`);
  }
  // Copy the old backup chain's log up to the new snapshot before publishing the new chain, so no zxid is missing.
  // Another server may lag behind that snapshot.
  const overlap = async (first: Source) =>
    chain && outcome === 'current' && catchUp(chain, [...new Set([first, ...servers])]);
  const gapAfter = chain && outcome !== 'current' ? endOf(chain).zxid : undefined;
  const begun = await firstSuccess(servers, (one) =>
    begin(shipping, one, { source, history }, () => overlap(one), gapAfter),
  );
  const lastBeforeGap = inner?.after ?? (chain && (await endBeforeGap(store, chain, begun)));
  if (lastBeforeGap !== undefined) {
    // No other failure may hide the gap, since the next run will not see it.
    await catchUp(begun).catch(noteIn([]));
    const [first, last] = [formatZxid(lastBeforeGap), formatZxid(begun.from.zxid)];
    return { chain: begun, gap: `history ${history} cannot be restored to a point between ${first} and ${last}` };
  }
  if ((await catchUp(begun)) !== 'current')
    throw new Error('no server has the transaction log that follows the downloaded snapshot; try again');
  return { chain: begun };
}

/** The last zxid before a gap between two chains, by the rule of `verify`. Their zxids also differ where an epoch begins. */
async function endBeforeGap(store: Store, old: Chain, begun: Chain): Promise<Zxid | undefined> {
  if (old.history !== begun.history || endOf(old).zxid >= begun.from.zxid) return undefined;
  return (await chainBeforeGap(await readCatalog(store), begun))?.end.zxid;
}

/**
 * The history id to use when a backup chain cannot be continued. It is the hash of that chain's id, so concurrent
 * backup runs agree on it and histories can be ordered without a clock.
 */
const historyAfter = ({ id }: ChainHead): string => hashOf(id, 8);

async function newestChain({ store, notify }: Shipping, source: string): Promise<Chain | undefined> {
  const catalog = await readCatalog(store);
  const { chains } = catalog;
  const histories = new Set(chains.map(({ history }) => history));
  const ended = new Set(chains.filter((chain) => histories.has(historyAfter(chain))).map(({ history }) => history));
  const latest = chains.findLast((chain) => chain.source === source && !ended.has(chain.history));
  const own = latest && (await catalog.open(catalog.chainsOf(latest.history).at(-1)!));
  if (own === undefined && chains.length > 0)
    notify(
      `the servers are new to this backup, or were restored or replaced: starting backup history ${source.slice(0, 8)}`,
    );
  // Lost log segments can be fetched again. If a snapshot part is lost, report time 0 to force a new snapshot.
  const isWhole = own?.parts.every((name) => own.keys.includes(`${own.id}/${name}`));
  return own && isWhole === false ? { ...own, time: 0 } : own;
}

async function firstSuccess(servers: readonly Source[], work: (server: Source) => Promise<Chain>): Promise<Chain> {
  const failures: SourceFailed[] = [];
  for (const server of servers) {
    const chain = await work(server).catch(noteIn(failures));
    if (chain !== undefined) return chain;
  }
  throw together(failures);
}

/** Tries each server until one succeeds, and all again after progress: each may have logs that the others lack. */
async function extendFromAll(shipping: Shipping, servers: readonly Source[], chain: Chain): Promise<Outcome> {
  const start = endOf(chain).zxid;
  const failures: SourceFailed[] = [];
  let verdict: Outcome | undefined;
  for (const server of servers) {
    const outcome = await extend(shipping, server, chain).catch(noteIn(failures));
    if (outcome === 'current') return outcome;
    if (verdict !== 'foreign') verdict = outcome ?? verdict;
  }
  if (verdict === undefined) throw together(failures);
  return endOf(chain).zxid > start ? extendFromAll(shipping, servers, chain) : verdict;
}

/** Retries briefly while the server has not reached `zxid`. */
async function pageAfter(server: Source, zxid: Zxid, source: string): Promise<Page> {
  for (let attempt = 1; ; attempt++) {
    const page = await readPage(server, zxid);
    if (page.source !== source) throw failure(server, 'the server was restored or replaced during this backup');
    if (page.reach !== 'behind' || (attempt === lag.attempts && page.isLeader)) return page;
    if (attempt === lag.attempts)
      throw failure(
        server,
        `the server has not reached ${formatZxid(zxid)}, the zxid from which the backup continues; add the leader to --admin`,
      );
    await pause(lag.pauseMs, server.signal);
  }
}

/** Checks that the server's log continues the backup. Compares transaction hashes too: a restore can reuse a zxid. */
function outcomeOf({ reach, anchor, gap }: Page, { mark }: Position): Outcome {
  if (reach !== 'follows') return reach === 'lost' ? (gap ?? 'lost') : 'foreign';
  if (mark === unmarked) return 'current';
  if (anchor === undefined) return 'lost';
  return positionOf(anchor).mark === mark ? 'current' : 'foreign';
}

function timeOf(server: Source, record: LogRecord): number {
  const { time } = orFailure(server, () => txnOf(record)).header;
  return isTime(time) ? time : 0;
}

/**
 * Appends new transactions to the backup, up to the last zxid that the server reports at the start. That fixed target
 * makes the loop end under any write load.
 */
async function extend({ store }: Shipping, server: Source, chain: Chain): Promise<Outcome> {
  for (let goal: Zxid | undefined; goal === undefined || endOf(chain).zxid < goal;) {
    const from = endOf(chain);
    const page = await pageAfter(server, from.zxid, chain.source);
    const [outcome, last] = [outcomeOf(page, from), page.records.at(-1)];
    if (outcome !== 'current' || last === undefined) return outcome;
    goal ??= page.lastZxid;
    const [to, time] = [positionOf(last), timeOf(server, last)];
    const log = Buffer.concat([logFileHeader(), page.bytes.subarray(page.records[0].offset)]);
    const labelKeys = await copyLabels(server, store, chain, page.records);
    const key = await putPacked(store, `${chain.id}/log.${positionText(from)}.${positionText(to)}.${time}`, log);
    if ((await store.get(chain.manifestKey)) === undefined) {
      for (const written of [key, ...labelKeys]) await store.remove(written);
      throw new Error(
        `backup ${chain.id} was removed while this run was appending to it; the next run starts a new chain`,
      );
    }
    chain.segments.push({ key, from, to, time });
  }
  return 'current';
}

async function begin(
  { store, notify }: Shipping,
  given: Source,
  { source, history }: Pick<Chain, 'source' | 'history'>,
  beforeManifest: () => Promise<unknown>,
  gapAfter: Zxid | undefined,
): Promise<Chain> {
  const ended = new AbortController();
  const server = { ...given, signal: AbortSignal.any([given.signal, ended.signal]) };
  const keys: string[] = [];
  try {
    const { zxid, body } = await openSnapshot(server, gapAfter);
    // A member without a quorum also serves snapshots, which may contain uncommitted transactions.
    const { reach, anchor, time: now, ttlNodes } = await pageAfter(server, zxid, source);
    if (reach !== 'follows')
      throw failure(server, `the server's log does not continue its snapshot at ${formatZxid(zxid)}`);
    // The member's clock may lag the leader's, so never date the snapshot before its last transaction.
    const time = Math.max(now, anchor ? timeOf(server, anchor) : 0);
    const id = newChainId(history, time);
    const summary = await inParts(server, body, async (part) => {
      keys.push(await putPacked(store, `${id}/snapshot.${String(keys.length).padStart(6, '0')}`, part));
    });
    // Compare digests to detect a fuzzy snapshot: one from Apache ZooKeeper, or from a member it has just synced.
    const recorded = anchor && orFailure(server, () => txnOf(anchor)).digest;
    const { digest, lastZxid } = summary;
    if (lastZxid !== zxid || (digest && recorded?.version === digest.version && recorded.value !== digest.value))
      throw failure(
        server,
        `the zxid or digest of the server's snapshot does not match its log at ${formatZxid(zxid)}`,
      );
    const from = anchor === undefined ? { zxid, mark: unmarked } : positionOf(anchor);
    const manifest = { source, from, time, ttlNodes, parts: keys.map((key) => key.slice(id.length + 1)) };
    await beforeManifest();
    // Exempt the snapshot parts from cleanup: the manifest may be stored even if its upload reports a failure.
    const written = keys.splice(0);
    const manifestKey = await putManifest(store, id, manifest);
    await getChecked(store, manifestKey).catch((error: unknown) => {
      throw error instanceof Damaged
        ? new Error('the backup store did not return the manifest that was just written')
        : error;
    });
    notify(`snapshot at ${formatZxid(zxid)}: ${counted(summary.nodes, 'node')}, ${byteText(summary.bytes)}`);
    return { id, history, ...manifest, manifestKey, keys: [...written, manifestKey], segments: [], spare: [] };
  } finally {
    ended.abort();
    // Delete the parts of an unfinished snapshot upload. If that fails, `corral backup prune` removes them later.
    await Promise.allSettled(keys.map((key) => store.remove(key)));
  }
}

/** Validates a snapshot while uploading it in parts. */
async function inParts(
  server: Source,
  body: AsyncIterable<Uint8Array>,
  put: (part: Uint8Array) => Promise<void>,
): Promise<SnapshotSummary> {
  const reader = new SnapshotReader({ session: () => undefined, acl: () => undefined, node: () => undefined });
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of body) {
    orFailure(server, () => reader.push(chunk));
    chunks.push(chunk);
    if ((bytes += chunk.length) < partBytes) continue;
    await put(Buffer.concat(chunks.splice(0)));
    bytes = 0;
  }
  const summary = orFailure(server, () => reader.finish());
  if (bytes > 0) await put(Buffer.concat(chunks));
  return summary;
}
