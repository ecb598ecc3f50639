// Reads backup data with the admin commands `txn_log` and `snapshot`, and validates every response.

import { reasonOf, refusalIn } from '@corral/admin-client';
import { follows, readTxnPayload } from '@corral/core/storage';
import type { LogRecord, TxnRecord } from '@corral/core';
import { missingText } from '@corral/history';
import type { Gap } from '@corral/history';
import { epochOf, formatHostPort, formatZxid, isSafeZxid } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';
import { selectionText } from '@corral/storage';
import type { Selection } from '@corral/storage';
import { open } from '../../admin-client/downloads.ts';
import type { Source as AdminSource } from '../../admin-client/downloads.ts';
import { AdminError, asFailure } from '../../admin-client/failures.ts';
import type { Failure, Result } from '../../admin-client/failures.ts';
import { isSilence } from '../../admin-client/silence.ts';
import { pause } from '../../lib/time.ts';
import { isTime, recordsIn, ttlModes } from './objects.ts';
import type { Manifest } from './objects.ts';
import { bounded } from './store.ts';

export interface Source extends AdminSource {
  /** Names the backup, so that the server purges the log that it has not fetched last. */
  readonly backup?: string;
}

const backupParameter = ({ backup }: Source): string => (backup === undefined ? '' : `&backup=${backup}`);

/** A failure of one server; the caller may try another. */
export class SourceFailed extends AdminError {
  /** The HTTP status, if a response began and did not time out. With 200, its body broke off. */
  status: number | undefined;
  /** True if a connection was refused, and no server responded. */
  get isConnectionRefused(): boolean {
    return this.code === 'ConnectFailed' && this.failures.some(({ listener }) => listener === 'none');
  }
}

export const failure = ({ endpoint }: Source, reason: string, code: Failure['code'] = 'Refused'): SourceFailed =>
  new SourceFailed([{ at: formatHostPort(endpoint), reason, code }]);

export const noteIn =
  (failures: SourceFailed[]) =>
  (error: unknown): undefined => {
    if (!(error instanceof SourceFailed)) throw error;
    failures.push(error);
    return undefined;
  };

export function together(errors: readonly SourceFailed[]): SourceFailed {
  const failures = errors.flatMap((error) => error.failures);
  return new SourceFailed(failures);
}

const reaches = ['follows', 'behind', 'lost', 'foreign'] as const;
/** Time allowed for a snapshot download to start: the server first writes the snapshot to its disk. */
const snapshotMsMax = 300_000;
const retries = { attempts: 4, backoffMs: 100 };

export interface Page extends Pick<Manifest, 'source' | 'time' | 'ttlNodes'> {
  readonly reach: (typeof reaches)[number];
  /** True for a leader or a standalone server. */
  readonly isLeader: boolean;
  readonly lastZxid: Zxid;
  /** The transaction with the requested zxid, if the server has it. */
  readonly anchor: LogRecord | undefined;
  /** The committed transactions after the requested zxid, without gaps unless `isSelected`. */
  readonly records: readonly LogRecord[];
  /** False also if the server runs an older release, which ignores a selection. */
  readonly isSelected: boolean;
  /** The zxids that the page accounts for; undefined if there are none. */
  readonly covered: { readonly first: Zxid; readonly last: Zxid } | undefined;
  /** The missing range if `reach` is `lost`. An older release does not tell. */
  readonly gap: Gap | undefined;
  readonly bytes: Uint8Array;
}

export const txnOf = ({ bytes, start, payloadEnd }: LogRecord): TxnRecord => readTxnPayload(bytes, start, payloadEnd);

/** Waits for the backoff, if a read may succeed when repeated: its body broke off, or the server was unavailable. */
export async function mayRetry(server: Source, error: unknown, attempt: number): Promise<boolean> {
  const isTransient = error instanceof SourceFailed && [200, 502, 503].includes(error.status ?? 0);
  if (!isTransient || attempt === retries.attempts) return false;
  await pause(retries.backoffMs * 3 ** (attempt - 1), server.signal);
  return true;
}

async function download(server: Source, command: string): Promise<{ headers: Headers; bytes: Uint8Array | undefined }> {
  for (let attempt = 1; ; attempt++) {
    try {
      const { headers, body } = await request(server, command, server.ports.timeout);
      return { headers, bytes: await bounded(body) };
    } catch (error) {
      if (!(await mayRetry(server, error, attempt))) throw error;
    }
  }
}

/** Fetches a batch of transactions after zxid `after`; without it, only the server's state. Throws SourceFailed. */
export async function readPage(server: Source, after?: Zxid, selection?: Selection): Promise<Page> {
  const select = selection === undefined ? '' : `&select=${selectionText(selection)}`;
  const query = after === undefined ? '' : `?after=${formatZxid(after)}${select}${backupParameter(server)}`;
  const { headers, bytes } = await download(server, `txn_log${query}`);
  const [source, time] = [headers.get('history') ?? '', Number(headers.get('server_time') ?? NaN)];
  const reach = reaches.find((one) => one === headers.get('reach'));
  const ttlNodes = ttlModes.find((one) => one === headers.get('ttl_nodes'));
  if (!bytes || !reach || !ttlNodes || !isTime(time) || !/^[0-9a-f]{16}$/.test(source))
    throw failure(server, 'invalid response: not a Corral server');
  const all = orFailure(server, () => recordsIn(bytes));
  const anchor = all.at(0)?.zxid === after ? all.at(0) : undefined;
  const records = anchor === undefined ? all : all.slice(1);
  const isSelected = selection !== undefined && headers.has('covers_first');
  const ends = isSelected
    ? [zxidIn(headers, server, 'covers_first'), zxidIn(headers, server, 'covers_last')]
    : records.map(({ zxid }) => zxid);
  const covered = ends.length === 0 ? undefined : { first: ends[0], last: ends.at(-1)! };
  // A selection covers consecutive zxids, which on a standalone server may run on into the next epoch.
  const isInOrder = (zxid: Zxid, at: number): boolean =>
    isSelected && at > 0
      ? zxid >= ends[0] && epochOf(zxid) <= epochOf(ends[0]) + 1
      : follows(zxid, ends[at - 1] ?? after ?? Infinity);
  if (!ends.every(isInOrder)) throw failure(server, 'the transactions that the server sent are not in order of zxid');
  const isLeader = ['leader', 'standalone'].includes(headers.get('mode') ?? '');
  const [lastZxid, gap] = [zxidIn(headers, server), gapIn(headers, server, after)];
  return { source, time, ttlNodes, reach, isLeader, lastZxid, anchor, records, isSelected, covered, gap, bytes };
}

/**
 * Tells a server where the backup ends, so that it keeps the later logs even if another member has sent the earlier ones.
 * Its metrics show a success. Older releases ignore this. Throws SourceFailed.
 */
export async function reportRun(server: Source, end: Zxid, hasSucceeded: boolean): Promise<void> {
  const query = `backup_succeeded=${hasSucceeded}&backup_at=${formatZxid(end)}${backupParameter(server)}`;
  const { body } = await request(server, `txn_log?${query}`, server.ports.timeout);
  await bounded(body);
}

function gapIn(headers: Headers, server: Source, after = Infinity): Gap | undefined {
  const upTo = headers.has('gap_up_to') ? zxidIn(headers, server, 'gap_up_to') : 0;
  return upTo > after ? { after, upTo, reason: headers.get('gap_reason') ?? missingText } : undefined;
}

/** Fetches the client labels (who wrote) from zxid `from` to the end of that label file. Throws SourceFailed. */
export async function readLabels(server: Source, from: number): Promise<string> {
  const { headers, bytes } = await download(server, `txn_log?labels=true&after=${formatZxid(from)}`);
  // A server of an older release ignores the request for client labels, and sends its transaction log instead.
  return bytes !== undefined && headers.has('labels') ? Buffer.from(bytes).toString() : '';
}

/** Starts a snapshot download. The caller must read the whole body or abort `server.signal`. Throws SourceFailed. */
export async function openSnapshot(
  server: Source,
  gapAfter?: Zxid,
): Promise<{ zxid: Zxid; body: AsyncIterable<Uint8Array> }> {
  // Each backup has a rate limit of its own, which a server waives if it confirms the gap.
  const after = gapAfter === undefined ? '' : `&after=${formatZxid(gapAfter)}`;
  const { headers, body } = await request(
    server,
    `snapshot?streaming=true${after}${backupParameter(server)}`,
    Math.max(server.ports.timeout, snapshotMsMax),
  );
  return { zxid: zxidIn(headers, server), body };
}

/** Converts a decoding error to SourceFailed. */
export function orFailure<T>(server: Source, decode: () => T): T {
  try {
    return decode();
  } catch (error) {
    throw failure(server, `the response is damaged: ${error instanceof Error ? error.message : String(error)}`);
  }
}

function zxidIn(headers: Headers, server: Source, name = 'last_zxid'): Zxid {
  const zxid = Number(/^0x[0-9a-f]+$/.exec(headers.get(name) ?? '')?.[0]);
  if (isSafeZxid(zxid)) return zxid;
  throw failure(server, `the response has no zxid in its header ${name}`);
}

/** Sends an admin command that responds with bytes. Throws SourceFailed. */
export async function request(server: Source, command: string, firstByteMs: number) {
  const hasBytes = ({ headers }: Response): boolean => headers.get('content-type') === 'application/octet-stream';
  const opened = await open(server, command, firstByteMs, hasBytes);
  if ('result' in opened) {
    const { result, status } = opened;
    const refused = new SourceFailed([status === undefined ? asFailure(result) : refusal(result, status)]);
    throw Object.assign(refused, { status: status === 200 ? undefined : status });
  }
  const { response, within } = opened;
  const { timeout } = server.ports;
  const reader = (response.body as ReadableStream<Uint8Array>).getReader();
  async function* body(): AsyncGenerator<Uint8Array> {
    try {
      for (;;) {
        const { done, value } = await within(timeout, reader.read());
        if (done) return;
        yield value;
      }
    } catch (error) {
      server.signal.throwIfAborted();
      const broken = failure(server, reasonOf(error, timeout), 'ConnectFailed');
      throw Object.assign(broken, { status: isSilence(error) ? undefined : response.status });
    } finally {
      await reader.cancel().catch(() => undefined);
    }
  }
  return { headers: response.headers, body: body() };
}

function refusal(result: Result, status: number): Failure {
  const { at, answer, reason } = result;
  const refused = (why: string): Failure => ({ at, reason: why, code: 'Refused' });
  // The reason quotes a denial in plain text.
  if (reason !== null && (status === 401 || status === 403)) return refused(reason);
  if (typeof answer?.error !== 'string') return refused(`status ${status}; is this the AdminServer?`);
  if (refusalIn(answer.error) !== 'unknown command') return asFailure(result, status);
  const unsupported = 'txn_log is unsupported: the server is not Corral, or an older release; use corral snapshot save';
  return { ...refused(unsupported), commands: ['snapshot save'] };
}
