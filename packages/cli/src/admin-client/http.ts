// The HTTP client for AdminServers: sends commands and parses responses.

import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import type { ConnectionOptions } from 'node:tls';
import type { Address, Endpoint } from '@corral/client';
import type { AdminAnswers, AdminCommandName } from '@corral/protocol';
import type { Port } from '@corral/server/cluster';
import { formatHostPort } from '@corral/protocol';
import { UsageError } from '../lib/exit-codes.ts';
import { hex } from '../lib/output.ts';
import type { Target } from '../connection/target.ts';
import { timeLimit } from '../lib/time.ts';
import type { Servers } from '../connection/servers.ts';

/** A response whose field names are known but whose values are not validated. */
export type Unvalidated<T> = { readonly [Field in keyof T]?: unknown };

export type Answer<Name extends AdminCommandName = 'ruok'> = Unvalidated<AdminAnswers[Name]> & {
  readonly error?: string | null;
};

/** The result of a request to the address `at`. Exactly one of `answer` and `reason` is null. */
export interface AdminResult<Name extends AdminCommandName = 'ruok'> {
  readonly at: string;
  readonly answer: Answer<Name> | null;
  readonly reason: string | null;
}

export type AdminPort = Port & { readonly commandUrl?: string };

export const defaultPort = 8080;

/** Parses --admin, a list of `[https://]host[:port][/admin.commandURL]`. Defaults to port 8080 on the hosts of --server. */
export function adminAddresses(text: string | undefined, { endpoints }: Servers): AdminPort[] {
  if (text === undefined)
    return [...new Set(endpoints.map(({ host }) => host))].map((host) => ({ host, port: defaultPort }));
  return text.split(',').map((part) => {
    const [, bracketed, bare, port, commandUrl] =
      /^(?:\[([0-9a-f:.]+)\]|([^:/\s]+))(?::(\d{1,5}))?((?:\/[\w.~-]+)+)?\/?$/i.exec(
        part.trim().replace(/^https?:\/\//, ''),
      ) ?? [];
    const host = bracketed ?? bare;
    if (host === undefined)
      throw new UsageError(`--admin ${part}: expected host:port, with an IPv6 address in brackets`);
    const secure = part.trim().startsWith('https://') && { tls: endpoints.at(0)?.tls ?? {} };
    return {
      host,
      port: port === undefined ? defaultPort : Number(port),
      ...secure,
      ...(commandUrl && { commandUrl }),
    };
  });
}

export type Fetch = (url: string, init: RequestInit) => Promise<Response>;

/** Node's fetch takes no client certificate or private CA. With `tls`, a body must be a stream. */
export function fetchWith(tls: ConnectionOptions | undefined): Fetch {
  if (tls === undefined) return fetch;
  return (url, { method, headers, signal, body: sent }) =>
    new Promise<IncomingMessage>((resolve, reject) => {
      const options = {
        ...tls,
        method,
        headers: Object.fromEntries(new Headers(headers)),
        signal: signal ?? undefined,
      };
      const asked = request(url, options, resolve).on('error', reject);
      if (sent instanceof ReadableStream) pipeline(sent, asked).catch(reject);
      else asked.end();
    }).then((answer) => {
      const fields = Object.entries(answer.headers).map(([name, value]): [string, string] => [name, String(value)]);
      const body = Readable.toWeb(answer) as ReadableStream<Uint8Array>;
      return new Response(body, { status: answer.statusCode ?? 500, headers: fields });
    });
}

/** Sends a command. It follows no redirect, so that credentials reach only the server that was named. */
export function sendCommand(
  endpoint: AdminPort,
  command: string,
  init: RequestInit,
  send: Fetch = fetchWith(endpoint.tls),
): Promise<Response> {
  const url = `${endpoint.tls === undefined ? 'http' : 'https'}://${formatHostPort(endpoint)}${endpoint.commandUrl ?? '/commands'}/${command}`;
  return send(url, { redirect: 'error', ...init });
}

/** Sends a known command, with an optional query string, and types the response. Never rejects. */
export const askCommand: <Name extends AdminCommandName>(
  endpoint: Endpoint,
  command: Name | `${Name}?${string}`,
  timeoutMs: number,
  init?: RequestInit,
  send?: Fetch,
) => Promise<AdminResult<Name>> = askByWord;

/** Sends a command by any name, such as its four-letter alias. Never rejects. */
export async function askByWord(
  endpoint: Port,
  command: string,
  timeoutMs: number,
  init: RequestInit = {},
  send?: Fetch,
): Promise<AdminResult> {
  const at = formatHostPort(endpoint);
  try {
    const response = await sendCommand(endpoint, command, { ...init, signal: timeLimit(timeoutMs) }, send);
    return { at, answer: await readAnswer(response), reason: null };
  } catch (error) {
    return { at, answer: null, reason: reasonOf(error, timeoutMs) };
  }
}

const answerBytesMax = 64 * 1024 * 1024;

/** Throws if the body is not a JSON object or exceeds the size limit. */
export async function readAnswer(response: Response): Promise<Answer> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of (response.body ?? []) as AsyncIterable<Uint8Array>) {
    bytes += chunk.length;
    if (bytes > answerBytesMax) throw new Error(`the response exceeds ${answerBytesMax >> 20} MiB`);
    chunks.push(chunk);
  }
  const answer = parseAnswer(Buffer.concat(chunks).toString());
  if (typeof answer === 'object' && answer !== null && !Array.isArray(answer)) {
    const { error } = answer as { readonly error?: unknown };
    return { ...answer, error: typeof error === 'string' ? error : null };
  }
  throw new Error('not a ZooKeeper AdminServer');
}

/** Parses long integers as strings, because session ids would lose precision as numbers. */
function parseAnswer(text: string): unknown {
  try {
    return JSON.parse(text.replace(/(?<=[:[,]\s*)(-?\d{16,19})(?=\s*[,\]}])/g, '"$1"'));
  } catch {
    return null;
  }
}

/** Formats a 64-bit integer, given as a number or string, in hex. Null for any other value. */
export const hexOf = (value: unknown): string | null =>
  (typeof value === 'string' || typeof value === 'number') && /^(-?\d{1,20}|0x[0-9a-f]{1,16})$/i.test(String(value))
    ? hex(BigInt(value))
    : null;

/** Null unless the value is a string or a number. */
export const textOf = (value: unknown): string | null =>
  typeof value === 'string' || typeof value === 'number' ? String(value) : null;

/** The elements that are objects; empty if the value is not an array. */
export const objectsIn = <Field extends string = string>(value: unknown): PartialAnswer<Field>[] =>
  (Array.isArray(value) ? (value as unknown[]) : []).filter(
    (one): one is PartialAnswer<Field> => typeof one === 'object' && one !== null,
  );

type PartialAnswer<Field extends string> = Readonly<Partial<Record<Field, unknown>>>;

/** Why a request got no answer. */
export function reasonOf(error: unknown, timeoutMs: number): string {
  if (!(error instanceof Error)) return String(error);
  if (error.name === 'TimeoutError') return `no answer within ${timeoutMs / 1000} s`;
  const { cause } = error;
  const code = cause instanceof Error && 'code' in cause ? String(cause.code) : '';
  return code === 'ECONNREFUSED' ? 'nothing listens there' : cause instanceof Error ? cause.message : error.message;
}

/** The Authorization header: the first --auth identity, else the credentials in the URL, else the `ip` scheme. */
export function authorizationOf(
  { target }: { readonly target: Pick<Target, 'auth'> },
  { credentials }: Pick<Address, 'credentials'>,
): string {
  const [first] = target.auth;
  if (first !== undefined)
    return `${first.scheme} ${typeof first.id === 'string' ? first.id : Buffer.from(first.id).toString()}`;
  return credentials === null ? 'ip' : `digest ${credentials}`;
}
