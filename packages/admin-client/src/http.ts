// The HTTP client for AdminServers: sends commands and parses responses.

import type { ClientRequest, IncomingMessage, RequestOptions } from 'node:http';
import { request as requestSecurely } from 'node:https';
import type { Socket } from 'node:net';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { TLSSocket } from 'node:tls';
import type { ConnectionOptions } from 'node:tls';
import { timerMs } from '@corral/platform';
import type { AdminAnswers, AdminCommandName } from '@corral/protocol';
import { formatHostPort, withLazyIssuers } from '@corral/protocol';
import { errorCodeOf, reasonOf } from './four-letter.ts';
import type { Port } from './four-letter.ts';

/** A response whose field names are known but whose values are not validated. */
type Unvalidated<T> = { readonly [Field in keyof T]?: unknown };

export type Answer<Name extends AdminCommandName = 'ruok'> = Unvalidated<AdminAnswers[Name]> & {
  readonly error?: string | null;
};

/** The result of a request to the address `at`. Exactly one of `answer` and `reason` is null. */
export interface AdminResult<Name extends AdminCommandName = 'ruok'> {
  readonly at: string;
  readonly answer: Answer<Name> | null;
  readonly reason: string | null;
  /** Why there is no answer: nothing listens there, another program does, or one side distrusts the other's certificate. */
  readonly listener?: 'none' | 'foreign' | 'distrusted' | undefined;
}

export type AdminPort = Port & { readonly commandUrl?: string };

export type Fetch = (url: string, init: RequestInit) => Promise<Response>;

/** A fetch that supports client certificates and private CAs. With `tls`, a request body must be a stream. */
export function fetchWith(tls: ConnectionOptions | undefined): Fetch {
  if (tls === undefined) return fetch;
  return fetchBy((url, options) => {
    const asked = requestSecurely(url, { ...tls, ...options });
    return asked.once('socket', (socket) => {
      if (socket instanceof TLSSocket && !asked.reusedSocket) withLazyIssuers(socket);
    });
  });
}

/** A fetch over the connections that `connect` makes. Of a URL's origin, only the port is sent. */
export const fetchOver = (connect: () => Socket): Fetch =>
  fetchBy((url, options) => {
    const { port, protocol, pathname, search } = new URL(url);
    const host = `localhost:${port || (protocol === 'https:' ? 443 : 80)}`;
    // An import would evaluate every export of the module, and so load Node's WebSocket client: 4 MB.
    const { request } = process.getBuiltinModule('node:http');
    return request({ ...options, path: pathname + search, createConnection: connect }).setHeader('host', host);
  });

const fetchBy =
  (begin: (url: string, options: RequestOptions) => ClientRequest): Fetch =>
  (url, { method, headers, signal, body: sent }) =>
    new Promise<IncomingMessage>((resolve, reject) => {
      const options = { method, headers: Object.fromEntries(new Headers(headers)), signal: signal ?? undefined };
      const asked = begin(url, options).once('response', resolve).on('error', reject);
      if (sent instanceof ReadableStream) pipeline(sent, asked).catch(reject);
      else asked.end();
    }).then((answer) => {
      const fields = Object.entries(answer.headers).map(([name, value]): [string, string] => [name, String(value)]);
      const body = Readable.toWeb(answer) as ReadableStream<Uint8Array>;
      return new Response(body, { status: answer.statusCode ?? 500, headers: fields });
    });

/** A server closes idle connections, which can cross a request. Several pooled connections may be stale at once. */
const attemptsMax = 4;
/** Endpoints that have sent an HTTP response, so a later failure is not about TLS. */
const responsive = new WeakSet<AdminPort>();

/** Sends a command. It follows no redirect, so that credentials reach only the server that was named. */
export async function sendCommand(
  endpoint: AdminPort,
  command: string,
  init: RequestInit,
  send: Fetch = fetchWith(endpoint.tls),
): Promise<Response> {
  const { tls, commandUrl = '/commands' } = endpoint;
  const at = formatHostPort(endpoint);
  const isRepeatable = (init.method ?? 'GET') === 'GET';
  const sendTo = async (path: string): Promise<Response> => {
    const url = `${tls === undefined ? 'http' : 'https'}://${at}${path}/${command}`;
    for (let attempt = 1; ; attempt++) {
      try {
        const response = await send(url, { redirect: 'error', ...init });
        responsive.add(endpoint);
        return response;
      } catch (cause) {
        if (isRepeatable && isClosed(cause) && attempt < attemptsMax) continue;
        if (tls !== undefined || !isNotHttp(cause)) throw cause;
        if (responsive.has(endpoint)) throw new Error('the server closed the connection without a response', { cause });
        throw new Error(`the server sent no HTTP response; if the port uses TLS, use https://${at}`, { cause });
      }
    }
  };
  const response = await sendTo(commandUrl);
  if (response.status !== 404 || commandUrl.endsWith('/commands') || init.body instanceof ReadableStream)
    return response;
  // Retry under /commands: the URL's path may be a proxy prefix, not admin.commandURL. Streamed bodies cannot be
  // retried.
  await response.body?.cancel();
  return sendTo(`${commandUrl}/commands`);
}

const causeOf = (error: unknown): Partial<NodeJS.ErrnoException> =>
  error instanceof Error ? (error.cause instanceof Error ? error.cause : error) : {};

const isClosed = (error: unknown): boolean =>
  ['UND_ERR_SOCKET', 'ECONNRESET', 'EPIPE'].includes(causeOf(error).code ?? '');

/** A TLS port reacts to plain HTTP with a close, a reset, or an alert that the HTTP parser rejects. */
const isNotHttp = (error: unknown): boolean => isClosed(error) || causeOf(error).name === 'HTTPParserError';

/**
 * Sends a known command, with an optional query string, and types the response. Never rejects.
 * @alias
 */
export const askCommand: <Name extends AdminCommandName>(
  endpoint: Port,
  command: Name | `${Name}?${string}`,
  timeoutMs: number,
  init?: RequestInit,
  send?: Fetch,
) => Promise<AdminResult<Name>> = askByWord;

/** Sends a command by any name, such as its four-letter alias. Never rejects. */
export async function askByWord(
  endpoint: AdminPort,
  command: string,
  timeoutMs: number,
  init: RequestInit = {},
  send?: Fetch,
): Promise<AdminResult> {
  const at = formatHostPort(endpoint);
  try {
    const signal = AbortSignal.timeout(timerMs(timeoutMs));
    const response = await sendCommand(endpoint, command, { ...init, signal }, send);
    return { at, answer: await readAnswer(response), reason: null };
  } catch (error) {
    return unanswered(at, error, timeoutMs);
  }
}

class ForeignAnswer extends Error {
  override readonly message = 'not a ZooKeeper AdminServer';
}

/** The codes of OpenSSL and Node for a certificate that is missing or not accepted. */
const certificateCodes = /CERT|UNABLE_TO_|UNKNOWN_CA|INVALID_(CA|PURPOSE)/;

/** The result of a request that has ended with `error`. */
export function unanswered(at: string, error: unknown, timeoutMs: number): AdminResult {
  const result = { at, answer: null, reason: reasonOf(error, timeoutMs) };
  if (error instanceof ForeignAnswer) return { ...result, listener: 'foreign' };
  const code = errorCodeOf(error);
  if (certificateCodes.test(code)) return { ...result, listener: 'distrusted' };
  return code === 'ECONNREFUSED' ? { ...result, listener: 'none' } : result;
}

const answerBytesMax = 64 * 1024 * 1024;

/** Throws if the body is not a JSON object or exceeds the size limit. */
export async function readAnswer(response: Response): Promise<Answer> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of (response.body ?? []) as AsyncIterable<Uint8Array>) {
    bytes += chunk.length;
    if (bytes > answerBytesMax) throw new Error(`the AdminServer's response exceeds ${answerBytesMax >> 20} MiB`);
    chunks.push(chunk);
  }
  const text = Buffer.concat(chunks).toString();
  const answer = parseAnswer(text);
  if (typeof answer === 'object' && answer !== null && !Array.isArray(answer)) {
    const { error } = answer as { readonly error?: unknown };
    return { ...answer, error: typeof error === 'string' ? error : null };
  }
  // A check of the host name, or a proxy, refuses in plain text.
  const why = /^[ -;=-~]{1,400}$/m.exec(text.split('\n', 1)[0])?.[0];
  if ([401, 403].includes(response.status))
    throw new Error(`refused with status ${response.status}${why === undefined ? '' : `: ${why}`}`);
  throw new ForeignAnswer();
}

const stringOrLong = /"[^"\\]*(?:\\.[^"\\]*)*"?|(?<=[:[,]\s*)-?\d{16,19}(?=\s*[,\]}])/g;

/** Parses long integers as strings, because session ids would lose precision as numbers. */
function parseAnswer(text: string): unknown {
  try {
    return JSON.parse(text.replace(stringOrLong, (found) => (found.startsWith('"') ? found : `"${found}"`)));
  } catch {
    return null;
  }
}

/** Formats a 64-bit integer, given as a number or string, in hex. Null for any other value. */
export const hexOf = (value: unknown): string | null =>
  (typeof value === 'string' || typeof value === 'number') && /^(-?\d{1,20}|0x[0-9a-f]{1,16})$/i.test(String(value))
    ? `0x${BigInt.asUintN(64, BigInt(value)).toString(16)}`
    : null;

/** Converts a string or number from a JSON response to text; null for any other value. */
export const textOf = (value: unknown): string | null =>
  typeof value === 'string' || typeof value === 'number' ? String(value) : null;

/** The elements that are objects; empty if the value is not an array. */
export const objectsIn = <Field extends string = string>(value: unknown): PartialAnswer<Field>[] =>
  (Array.isArray(value) ? (value as unknown[]) : []).filter(
    (one): one is PartialAnswer<Field> => typeof one === 'object' && one !== null,
  );

type PartialAnswer<Field extends string> = Readonly<Partial<Record<Field, unknown>>>;
