// Sends four-letter words, and parses the status that `srvr` returns. An unreachable server is a status, not an error.

import { connect } from 'node:net';
import { connect as connectTls } from 'node:tls';
import type { ConnectionOptions } from 'node:tls';
import { timerMs } from '@corral/platform';
import { systemNames, tlsRefusalIn, withLazyIssuers } from '@corral/protocol';
import type { HostPort } from '@corral/protocol';
import { whyNotServing } from './not-serving.ts';
import { isReadOnlyServer, refusalIn } from './refusals.ts';

/** An endpoint, with TLS options if it uses TLS. */
export interface Port extends HostPort {
  readonly tls?: ConnectionOptions | undefined;
}

export interface Latency {
  readonly min: number;
  readonly avg: number;
  readonly max: number;
}

export interface ServingFacts {
  readonly kind: 'serving';
  /** leader, follower, observer, standalone or read-only, as the server calls it. */
  readonly mode: string;
  readonly zxid: bigint;
  /** Number of clients. Like the next two fields, null if another member reported this server's status. */
  readonly clients: number | null;
  readonly latencyMs: Latency | null;
  readonly version: string | null;
}

/** How a connection has failed: nothing listens, nothing answers, the name is unknown, or the server has ended it. */
export type Absence = 'refused' | 'silent' | 'unresolved' | 'dropped';

export type ServerFacts =
  | ServingFacts
  /** Running, but electing a leader, loading data, or not answering `srvr`. */
  | { readonly kind: 'not serving'; readonly reason: string; readonly absence?: Absence | undefined }
  | { readonly kind: 'unreachable'; readonly reason: string; readonly absence?: Absence | undefined }
  /** The member was not queried because its client port is unknown; it may still be serving. */
  | { readonly kind: 'not asked'; readonly reason: string };

export type Ask = (endpoint: HostPort) => Promise<ServerFacts>;

const answerBytesMax = 1 << 20;
const listBytesMax = 64 << 20;
/** The words whose response grows with the number of clients or watches. */
const listWords = new Set(['cons', 'name', 'wchp']);

/** Sends `srvr` to the client port. Never rejects. */
export async function askServer(endpoint: Port, timeoutMs: number): Promise<ServerFacts> {
  return (await askSrvr(endpoint, timeoutMs)).facts;
}

/** Like `askServer`, with the text of the response. */
export async function askSrvr(endpoint: Port, timeoutMs: number): Promise<{ facts: ServerFacts; text: string }> {
  try {
    const text = await fourLetterWord('srvr', endpoint, timeoutMs);
    return { facts: readSrvr(text), text };
  } catch (error) {
    const kind = error instanceof NoAnswer ? 'not serving' : 'unreachable';
    return { facts: { kind, reason: reasonOf(error, timeoutMs), absence: absenceOf(error) }, text: '' };
  }
}

/**
 * Sends `srvr` to a member with the caller's TLS setting, then in plaintext, because server.N lines do not mark TLS
 * ports. The fallback is safe: the request holds no secret.
 */
export async function askMember(
  endpoint: Port,
  { endpoints }: { readonly endpoints: readonly Port[] },
  timeoutMs: number,
): Promise<ServerFacts> {
  const tls = endpoints.at(0)?.tls;
  const facts = await askServer({ ...endpoint, tls }, timeoutMs);
  if (facts.kind !== 'unreachable' || tls === endpoint.tls) return facts;
  const plain = await askServer(endpoint, timeoutMs);
  return plain.kind === 'unreachable' ? facts : plain;
}

class NoAnswer extends Error {
  override readonly message = 'the server closed the connection without a response';
}

/** A list may be long, and its timeout rejects even if a part has arrived. */
export function fourLetterWord(
  word: string,
  { host, port, tls }: Port,
  timeoutMs: number,
  signal?: AbortSignal,
): Promise<string> {
  const isList = listWords.has(word);
  const bytesMax = isList ? listBytesMax : answerBytesMax;
  return new Promise((resolve, reject) => {
    const target = { host, port, lookup: systemNames(process).lookup };
    const socket = tls === undefined ? connect(target) : withLazyIssuers(connectTls({ ...tls, ...target }));
    let answer = '';
    const timer = setTimeout(() => socket.destroy(new TimedOut()), timerMs(timeoutMs));
    signal?.addEventListener('abort', () => socket.destroy());
    socket.setEncoding('utf8');
    // Use `write`, not `end`: some servers drop a half-closed connection before they respond.
    let isConnected = false;
    socket.on(tls === undefined ? 'connect' : 'secureConnect', () => {
      isConnected = true;
      socket.write(word);
    });
    socket.on('data', (text: string) => {
      answer += text;
      if (answer.length <= bytesMax) return;
      reject(new Error(`the four-letter word's response exceeds ${bytesMax >> 20} MiB`));
      socket.destroy();
    });
    socket.on('error', (error: NodeJS.ErrnoException) => {
      if (isList && error instanceof TimedOut) reject(error);
      // Ignore a socket error, such as a connection reset, if a response has already arrived.
      if (answer === '') reject(isConnected && error.code !== 'ETIMEDOUT' ? new NoAnswer() : error);
    });
    socket.on('close', () => {
      clearTimeout(timer);
      const refusal = tlsRefusalIn(Buffer.from(answer));
      if (answer === '') reject(new NoAnswer());
      else if (refusal !== undefined) reject(new Error(refusal));
      else resolve(answer);
    });
  });
}

class TimedOut extends Error {
  readonly code = 'ETIMEDOUT';
}

/** Messages by error code. The console matches these and `notServing` by exact text (strings/alerts.ts). */
const reasons: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connection refused',
  ENOTFOUND: 'host not found',
  EAI_AGAIN: 'temporary DNS failure',
  EHOSTUNREACH: 'no route to host',
  ENETUNREACH: 'network unreachable',
  ECONNRESET: 'connection reset',
  ERR_SSL_WRONG_VERSION_NUMBER: 'this port does not use TLS',
  ERR_SSL_PACKET_LENGTH_TOO_LONG: 'this port does not use TLS',
};

const absences: Readonly<Partial<Record<string, Absence>>> = {
  ECONNREFUSED: 'refused',
  ETIMEDOUT: 'silent',
  EHOSTUNREACH: 'silent',
  ENETUNREACH: 'silent',
  ENOTFOUND: 'unresolved',
  EAI_AGAIN: 'unresolved',
  ECONNRESET: 'dropped',
  ERR_SSL_WRONG_VERSION_NUMBER: 'dropped',
  ERR_SSL_PACKET_LENGTH_TOO_LONG: 'dropped',
};

const absenceOf = (error: unknown): Absence | undefined =>
  error instanceof NoAnswer ? 'dropped' : absences[errorCodeOf(error)];

/** The error that `fetch`, or an attempt on several addresses, has wrapped. */
function unwrapped(error: unknown): unknown {
  if (!(error instanceof Error)) return error;
  if (error.name === 'AggregateError') return unwrapped((error as AggregateError).errors[0]);
  const isWrapper = error.name === 'AbortError' || ['fetch failed', 'terminated'].includes(error.message);
  return isWrapper && error.cause !== undefined ? unwrapped(error.cause) : error;
}

/** The code of a network error, such as ECONNREFUSED. Empty if it has none. */
export function errorCodeOf(thrown: unknown): string {
  const error = unwrapped(thrown);
  return error instanceof Error && 'code' in error ? String(error.code) : '';
}

/** Describes a network error in one phrase. */
export function reasonOf(thrown: unknown, timeoutMs: number): string {
  const error = unwrapped(thrown);
  if (!(error instanceof Error)) return String(error);
  const code = errorCodeOf(error);
  if (code === 'ETIMEDOUT' || error.name === 'TimeoutError') return `no answer within ${timeoutMs / 1000} s`;
  // OpenSSL's message adds a thread id and a source line, so that no two members would give the same reason.
  const brief = code.startsWith('ERR_SSL_') && 'reason' in error ? String(error.reason) : undefined;
  return reasons[code] ?? brief ?? error.message;
}

/** Parses the response to `srvr`. */
export function readSrvr(text: string): ServerFacts {
  const field = (name: string): string | undefined => new RegExp(`^${name}: *(.*)$`, 'm').exec(text)?.[1];
  const mode = field('Mode');
  const zxid = field('Zxid');
  if (mode === undefined || zxid === undefined || !/^0x[0-9a-f]{1,16}$/i.test(zxid)) {
    if (refusalIn(text) === 'not whitelisted') {
      return { kind: 'not serving', reason: 'srvr is not in its 4lw.commands.whitelist; try --admin-port' };
    }
    if (refusalIn(text) === 'not serving') return { kind: 'not serving', reason: whyNotServing(text) };
    return { kind: 'not serving', reason: 'not a ZooKeeper server: invalid response to srvr' };
  }
  const [min = 0, avg = 0, max = 0] = (field('Latency min/avg/max') ?? '').split('/').map((ms) => Number(ms) || 0);
  const isReadOnly = isReadOnlyServer(text);
  return {
    kind: 'serving',
    mode: isReadOnly ? 'read-only' : mode.trim(),
    zxid: BigInt(zxid),
    clients: Number(field('Connections')) || 0,
    latencyMs: { min, avg, max },
    version: shortVersion(field('Zookeeper version') ?? ''),
  };
}

/** Removes the commit hash and build date from a server's version string. */
export const shortVersion = (version: string): string => version.split(',', 1)[0].replace(/-[0-9a-f]{40}$/, '');
