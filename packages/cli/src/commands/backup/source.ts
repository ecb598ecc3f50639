// Reads backup data with the admin commands `txn_log` and `snapshot`, and validates every response.

import { systemClock } from '@corral/client';
import { readTxnPayload } from '@corral/core';
import type { LogRecord, TxnRecord } from '@corral/core';
import { counterOf, formatHostPort, formatZxid, isSafeZxid } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';
import type { Port } from '@corral/server/cluster';
import { readAnswer, reasonOf, sendCommand } from '@corral/server/cluster';
import { UsageError } from '../../lib/exit-codes.ts';
import { isTime, recordsIn, ttlModes } from './objects.ts';
import type { Manifest } from './objects.ts';
import { bounded } from './store.ts';

export interface Source {
  readonly endpoint: Port;
  /** The value of the Authorization header. */
  readonly authorization: string;
  /** Idle timeout of a response. */
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

/** A failure of one server; the caller may try another. `code` selects the exit code. */
export class SourceFailed extends Error {
  override readonly name = 'SourceFailed';
  readonly code: 'ConnectFailed' | 'NoAuth' | 'Refused';
  constructor(message: string, code: SourceFailed['code'] = 'Refused') {
    super(message);
    this.code = code;
  }
}

export const failure = ({ endpoint }: Source, why: string, code?: SourceFailed['code']): SourceFailed =>
  new SourceFailed(`${formatHostPort(endpoint)}: ${why}`, code);

/** Validates an Authorization header, because the HTTP client's error would quote the password. */
export function checkHeader(authorization: string): string {
  if (/^[ -~\xa0-\xff]+$/.test(authorization.trim())) return authorization.trim();
  throw new UsageError('the credentials have a character that HTTP cannot carry in a header, such as a line break');
}

const reaches = ['follows', 'behind', 'lost', 'foreign'] as const;
/** Time allowed for a snapshot download to start: the server first writes the snapshot to its disk. */
const snapshotMsMax = 300_000;

export interface Page extends Pick<Manifest, 'source' | 'time' | 'ttlNodes'> {
  readonly reach: (typeof reaches)[number];
  /** True for a leader or a standalone server. */
  readonly isLeader: boolean;
  readonly lastZxid: Zxid;
  /** The transaction with the requested zxid, if the server has it. */
  readonly anchor: LogRecord | undefined;
  /** The committed transactions after the requested zxid, without gaps. */
  readonly records: readonly LogRecord[];
  readonly bytes: Uint8Array;
}

export const txnOf = ({ bytes, start, payloadEnd }: LogRecord): TxnRecord => readTxnPayload(bytes, start, payloadEnd);

/** True if `zxid` directly follows `last`: zxids are consecutive within an epoch, whose counter starts at 1. */
export const follows = (zxid: Zxid, last: Zxid): boolean => zxid === last + 1 || (zxid > last && counterOf(zxid) === 1);

/** Fetches a batch of transactions after zxid `after`; without it, only the server's state. Throws SourceFailed. */
export async function readPage(server: Source, after?: Zxid): Promise<Page> {
  const query = after === undefined ? '' : `?after=${formatZxid(after)}`;
  const { headers, body } = await request(server, `txn_log${query}`, server.timeoutMs);
  const bytes = await bounded(body);
  const [source, time] = [headers.get('history') ?? '', Number(headers.get('server_time') ?? NaN)];
  const reach = reaches.find((one) => one === headers.get('reach'));
  const ttlNodes = ttlModes.find((one) => one === headers.get('ttl_nodes'));
  if (!bytes || !reach || !ttlNodes || !isTime(time) || !/^[0-9a-f]{16}$/.test(source))
    throw failure(server, 'invalid response: not a Corral server');
  const all = orFailure(server, () => recordsIn(bytes));
  const anchor = all.at(0)?.zxid === after ? all.at(0) : undefined;
  const records = anchor === undefined ? all : all.slice(1);
  if (records.some(({ zxid }, at) => after === undefined || !follows(zxid, at === 0 ? after : records[at - 1].zxid)))
    throw failure(server, 'the transactions that the server sent are not in order of zxid');
  const isLeader = ['leader', 'standalone'].includes(headers.get('mode') ?? '');
  return { source, time, ttlNodes, reach, isLeader, lastZxid: zxidIn(headers, server), anchor, records, bytes };
}

/** Fetches the client labels (who wrote) from zxid `from` to the end of that label file. Throws SourceFailed. */
export async function readLabels(server: Source, from: number): Promise<string> {
  const { headers, body } = await request(server, `txn_log?labels=true&after=${formatZxid(from)}`, server.timeoutMs);
  const bytes = await bounded(body);
  // A server of an older release ignores the request for client labels, and sends its transaction log instead.
  return bytes !== undefined && headers.has('labels') ? Buffer.from(bytes).toString() : '';
}

/** Starts a snapshot download. The caller must read the whole body or abort `server.signal`. Throws SourceFailed. */
export async function openSnapshot(server: Source): Promise<{ zxid: Zxid; body: AsyncIterable<Uint8Array> }> {
  const { headers, body } = await request(server, 'snapshot?streaming=true', Math.max(server.timeoutMs, snapshotMsMax));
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

function zxidIn(headers: Headers, server: Source): Zxid {
  const zxid = Number(/^0x[0-9a-f]+$/.exec(headers.get('last_zxid') ?? '')?.[0]);
  if (isSafeZxid(zxid)) return zxid;
  throw failure(server, 'the snapshot response has no zxid');
}

/** Sends an admin command that responds with bytes. Throws SourceFailed. */
export async function request(server: Source, command: string, firstByteMs: number) {
  const { endpoint, authorization, timeoutMs } = server;
  const late = new AbortController();
  const within = async <T>(ms: number, step: Promise<T>): Promise<T> => {
    const cancel = systemClock.after(ms, () => late.abort());
    try {
      return await step;
    } catch (error) {
      server.signal.throwIfAborted();
      const why = late.signal.aborted ? `no answer within ${ms / 1000} s` : reasonOf(error, ms);
      throw failure(server, why, 'ConnectFailed');
    } finally {
      cancel();
    }
  };
  const signal = AbortSignal.any([server.signal, late.signal]);
  const response = await within(firstByteMs, sendCommand(endpoint, command, { headers: { authorization }, signal }));
  if (!response.ok || response.body === null || response.headers.get('content-type') !== 'application/octet-stream') {
    const answer = readAnswer(response).catch(() => undefined);
    throw refusal(server, response.status, (await within(timeoutMs, answer))?.error);
  }
  const reader = (response.body as ReadableStream<Uint8Array>).getReader();
  async function* body(): AsyncGenerator<Uint8Array> {
    try {
      for (;;) {
        const { done, value } = await within(timeoutMs, reader.read());
        if (done) return;
        yield value;
      }
    } finally {
      await reader.cancel().catch(() => undefined);
    }
  }
  return { headers: response.headers, body: body() };
}

function refusal(server: Source, status: number, error: string | null | undefined): SourceFailed {
  if (typeof error !== 'string') {
    const advice = status === 403 ? 'add this name to its admin.allowedHosts' : 'is this the AdminServer?';
    return failure(server, `status ${status}; ${advice}`);
  }
  if (status === 401 || status === 403) {
    const advice = server.authorization.startsWith('x509')
      ? 'x509 needs --admin https://HOST:PORT, admin.needClientAuth=true, and a certificate with all permissions on /'
      : 'put an identity with all permissions on / into CORRAL_AUTH, such as digest:super:PASSWORD (docs/guide/operate/production.md)';
    return failure(server, `${error}; ${advice}`, 'NoAuth');
  }
  if (error.startsWith('Unknown command'))
    return failure(
      server,
      'txn_log is unsupported: the server is not Corral, or an older release; use corral snapshot save',
    );
  const isEarly = error.startsWith('Rate limit');
  return failure(
    server,
    isEarly ? 'the server allows one snapshot in five minutes (admin.rateLimiterIntervalInMS)' : error,
  );
}
