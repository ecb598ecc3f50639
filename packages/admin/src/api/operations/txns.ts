// Finds transactions in the logs and shows each as far as the caller may see it: pages for `GET /txns`, and the feed of the
// topic `txn`.

import type { Change, RouteOutput, RouteRequest, Txn as TxnJson } from '@corral/api';
import { ProblemError } from '@corral/api';
import { accessPath } from '@corral/core';
import {
  beginningOf,
  describeGap,
  gapJson,
  isGap,
  missingText,
  positionAt,
  readBackward,
  readForward,
} from '@corral/history';
import type { Gap, LocalArchive } from '@corral/history';
import type { Instant, Pace, Steps } from '@corral/member';
import { errorName, formatSessionId, formatZxid, opcodes } from '@corral/protocol';
import { recordsOf } from '@corral/storage';
import type { Run, Span } from '@corral/storage';
import type { Call } from '../context/call.ts';
import type { Feed } from '../context/feed.ts';
import { contentJson } from '../common/values.ts';
import { refusalFor } from '../web/callers.ts';
import { localArchiveOf } from './replays.ts';
import { PastAccess } from './past-access.ts';
import { isWithin, shownPath } from './shown-paths.ts';
import { outcomeOf, outlineOf, partOf, pathOf } from './txn-outline.ts';
import type { Outline, Part } from './txn-outline.ts';

type Query = RouteRequest<'GET /txns'>['query'];
type Filter = Partial<Pick<Query, 'path' | 'exact' | 'session' | 'kind'>>;

interface Search extends Span, Filter, Pick<Query, 'order' | 'limit'> {
  /** Limit on the log bytes scanned. */
  readonly bytesMax: number;
}

export const txnLimits = {
  pageBytesMax: 32 << 20,
  /** An event has only the newest transactions and reports the skipped range, so its cost is independent of the load. */
  event: { limit: 100, bytesMax: 1 << 20 },
  changesMax: 20,
  dataBytesMax: 1024,
  /** A response ends early once its paths and values total this many characters. */
  charactersMax: 128 << 10,
} as const;

interface Found {
  readonly txns: TxnJson[];
  readonly gaps: Gap[];
  /** The zxid to resume at, if the search stopped before the end of its range. */
  readonly next: number | undefined;
}

export async function txnsPage({ from, skipDamaged, ...query }: Query, call: Call): Promise<RouteOutput<'GET /txns'>> {
  const refusal = refusalFor(call.caller, 'read');
  if (refusal !== undefined) throw refusal;
  // Refuse unless serving: a member that just started has replayed proposals that may never commit.
  const { serving, reason } = call.facts.serving();
  if (!serving) throw new ProblemError('Unavailable', reason);
  const archive = await localArchiveOf(call, 'undated');
  const { lastZxid } = archive;
  const span =
    query.order === 'oldest'
      ? { after: await positionAt(archive, Math.min(lastZxid, Number(from ?? 0) - 1)), upTo: lastZxid }
      : { after: await beginningOf(archive), upTo: Math.min(lastZxid, Number(from ?? lastZxid)) };
  const oldest = await archive.oldestLogged();
  const { txns, gaps, next } = await find(archive, { ...query, ...span, bytesMax: txnLimits.pageBytesMax }, call);
  const damage = gaps.find(({ reason }) => reason !== missingText);
  if (damage !== undefined && !skipDamaged)
    throw new ProblemError(
      'Conflict',
      `the log has ${describeGap(damage)}; run corral doctor --data-dir, or continue with skipDamaged=true`,
    );
  const hex = (zxid = Infinity): string | null => (zxid === Infinity ? null : formatZxid(zxid));
  return { txns, next: hex(next), oldest: hex(oldest), newest: formatZxid(lastZxid), gaps: gaps.map(gapJson) };
}

export const txnFeed = (path: string, call: Call): Feed<'txn'> => ({
  async poll(after, upTo) {
    this.isFlooded = false;
    if (after === upTo) return undefined;
    if (!call.facts.serving().serving) return 'lost';
    const filter = path === '/' ? {} : { path };
    const search: Search = { after, upTo, order: 'newest', ...filter, ...txnLimits.event };
    const { txns, gaps, next } = await find(await localArchiveOf(call, 'undated'), search, call);
    if (gaps.length > 0) return 'lost';
    this.isFlooded = next !== undefined;
    const skipped = next !== undefined && { skipped: { after: formatZxid(after), before: formatZxid(next + 1) } };
    return txns.length === 0 && !skipped ? undefined : { path, txns: txns.reverse(), ...skipped };
  },
});

/** Searches the log like `scan`, and adds the name, address and identities of each transaction's client. */
async function find(archive: LocalArchive, search: Search, call: Call): Promise<Found> {
  const found = await scan(archive, search, call);
  const { labels } = call.facts;
  for (const txn of found.txns) {
    const session = BigInt(txn.session);
    txn.client = (await labels.labelAt(session, Number(txn.zxid))) ?? labels.labelOf(session) ?? null;
  }
  return found;
}

async function scan(archive: LocalArchive, search: Search, call: Call): Promise<Found> {
  const { order, limit } = search;
  const access = new PastAccess(call);
  const txns: TxnJson[] = [];
  let bytes = 0;
  const gaps: Gap[] = [];
  for await (const slice of (order === 'oldest' ? readForward : readBackward)(archive, search)) {
    if (isGap(slice)) {
      gaps.push(slice);
      continue;
    }
    if (bytes >= search.bytesMax) return { txns, gaps, next: order === 'oldest' ? slice.first : slice.last };
    bytes += slice.bytes.length;
    call.signal.throwIfAborted();
    if (search.path !== undefined && maySkip(slice, search.path, access, call)) continue;
    const room = { limit: limit - txns.length, characters: txnLimits.charactersMax - charactersOf(txns) };
    const found = await access.judging({ after: slice.first - 1, upTo: slice.last }, () =>
      call.scans.run((pace) => scanRun(slice, { ...search, ...room }, access, call, pace), call.signal),
    );
    txns.push(...found.txns);
    if (found.next !== undefined) return { txns, gaps, next: found.next };
  }
  return { txns, gaps, next: undefined };
}

const charactersOf = (txns: readonly TxnJson[]): number =>
  txns
    .flatMap(({ changes }) => changes)
    .reduce((sum, { path, value }) => sum + (path?.length ?? 0) + (value?.data?.length ?? 0), 0);

function* scanRun(
  run: Run,
  search: Search & { readonly characters: number },
  access: PastAccess,
  call: Call,
  pace: Pace,
): Steps<Omit<Found, 'gaps'>> {
  const records = recordsOf(run);
  const txns: TxnJson[] = [];
  let { characters } = search;
  for (const record of search.order === 'oldest' ? records : records.reverse()) {
    if (txns.length >= search.limit || characters <= 0) return { txns, next: record.zxid };
    if (pace.isDue(100 + record.payloadEnd)) yield;
    const txn = yield* txnJson(outlineOf(record), search, access, call, pace);
    if (txn === undefined) continue;
    txns.push(txn);
    characters -= charactersOf([txn]);
  }
  return { txns, next: undefined };
}

/** True if a log slice can be skipped. Skipping shows in timing and `next`, so it must not depend on hidden data. */
function maySkip(run: Run, path: string, access: PastAccess, { facts }: Call): boolean {
  const bytes = Buffer.from(run.bytes.buffer, run.bytes.byteOffset, run.bytes.length);
  return (
    facts.config.consoleMask.length === 0 &&
    access.seesAllFrom(run.first) &&
    !bytes.includes(accessPath) &&
    !bytes.includes(path)
  );
}

/** A transaction as JSON; undefined if filtered out. Hidden paths never match, or a filter could reveal them. */
function* txnJson(
  txn: Outline,
  filter: Filter,
  access: PastAccess,
  call: Call,
  pace: Pace,
): Steps<TxnJson | undefined> {
  const { zxid, clientId, time, kind } = txn;
  if (filter.kind !== undefined && kind !== filter.kind) return undefined;
  if (filter.session !== undefined && BigInt(filter.session) !== BigInt.asUintN(64, clientId)) return undefined;
  const { count, error } = yield* outcomeOf(txn, pace);
  const changes: Change[] = [];
  let part = -1;
  for (const raw of error === undefined ? txn.parts() : []) {
    if (pace.isDue(50 + raw.body.remaining)) yield;
    if (raw.type !== opcodes.check) part++;
    const path = pathOf(raw);
    if (!isWithin(path, filter)) continue;
    const change = changeJson(partOf(raw, path), { zxid, part }, access, call);
    if (change.path !== null || filter.path === undefined) changes.push(change);
    if (changes.length === txnLimits.changesMax) break;
  }
  if (filter.path !== undefined && changes.length === 0) return undefined;
  const failure = error !== undefined && { error: errorName(error) ?? String(error) };
  const session = formatSessionId(clientId);
  return { zxid: formatZxid(zxid), time, session, client: null, kind, ...failure, changes, changesTotal: count };
}

function changeJson(part: Part, at: Instant, access: PastAccess, { isMasked }: Call): Change {
  const seen = access.judge(part, at);
  if (seen === 'denied' || seen === 'unknown') return { op: part.kind, path: null };
  const change = { op: part.kind, path: shownPath(part.path) };
  if ((part.kind !== 'create' && part.kind !== 'setData') || seen !== 'all') return change;
  const { data } = part;
  const version = part.kind === 'create' ? 0 : part.version;
  return {
    ...change,
    value: { ...contentJson(data && headOf(data), isMasked(part.path)), bytes: data?.length ?? 0, version },
  };
}

/** Truncates at a UTF-8 character boundary. */
function headOf(data: Uint8Array): Uint8Array {
  let end: number = txnLimits.dataBytesMax;
  while (end > txnLimits.dataBytesMax - 3 && (data[end] & 0xc0) === 0x80) end--;
  return data.subarray(0, end);
}
