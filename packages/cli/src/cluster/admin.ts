// The AdminServers of an ensemble, for what no four-letter word says: who accepted a write when, and to ask a leader to let
// another server lead.

import type { Address, Endpoint } from '@corral/client';
import type { AdminAnswers, AdminCommandName } from '@corral/protocol';
import type { Port } from '@corral/server/cluster';
import { shown } from '../host-port.ts';
import { UsageError } from '../exit-codes.ts';
import { hex } from '../output.ts';
import type { Target } from '../target.ts';
import { timeLimit } from '../time.ts';
import type { Servers } from './connection.ts';
import { fetchWith } from './https.ts';
import type { Fetch } from './https.ts';

/** An answer of another server: its fields are known, their contents are not. */
export type Unread<T> = { readonly [Field in keyof T]?: unknown };

export type Answer<Name extends AdminCommandName = 'ruok'> = Unread<AdminAnswers[Name]> & {
  readonly error?: string | null;
};

/** Answer of an AdminServer, or the reason why there was none. */
export interface Heard<Name extends AdminCommandName = 'ruok'> {
  readonly at: string;
  readonly answer: Answer<Name> | null;
  readonly reason: string | null;
}

const defaultPort = 8080;

/** `[https://]host[:port]`, with commas between; without any, the usual port on the hosts of --server. */
export function adminAddresses(text: string | undefined, { endpoints }: Servers): Port[] {
  if (text === undefined)
    return [...new Set(endpoints.map(({ host }) => host))].map((host) => ({ host, port: defaultPort }));
  return text.split(',').map((part) => {
    const [, bracketed, bare, port] =
      /^(?:\[([0-9a-f:.]+)\]|([^:\s]+))(?::(\d{1,5}))?$/i.exec(part.trim().replace(/^https?:\/\//, '')) ?? [];
    const host = bracketed ?? bare;
    if (host === undefined) throw new UsageError(`--admin ${part}: expected host:port, an IPv6 address in brackets`);
    const secure = part.trim().startsWith('https://') && { tls: endpoints.at(0)?.tls ?? {} };
    return { host, port: port === undefined ? defaultPort : Number(port), ...secure };
  });
}

export const commandUrl = (endpoint: Port, command: string): string =>
  `${endpoint.tls === undefined ? 'http' : 'https'}://${shown(endpoint)}/commands/${command}`;

/** Asks by the name of a command, with parameters behind it, if any; so the fields of the answer are known. */
export const askCommand: <Name extends AdminCommandName>(
  endpoint: Endpoint,
  command: Name | `${Name}?${string}`,
  timeoutMs: number,
  init?: RequestInit,
  request?: Fetch,
) => Promise<Heard<Name>> = askByWord;

/** Asks by any name that the server may know, such as a four-letter word. */
export async function askByWord(
  endpoint: Port,
  command: string,
  timeoutMs: number,
  init: RequestInit = {},
  request: Fetch = fetchWith(endpoint.tls),
): Promise<Heard> {
  const at = shown(endpoint);
  try {
    const signal = timeLimit(timeoutMs);
    // Nobody else is meant: what an identity was given for does not go where an answer points to.
    const response = await request(commandUrl(endpoint, command), { redirect: 'error', ...init, signal });
    return { at, answer: await readAnswer(response), reason: null };
  } catch (error) {
    return { at, answer: null, reason: reasonOf(error, timeoutMs) };
  }
}

const answerBytesMax = 64 * 1024 * 1024;

/** Throws when it is no answer of an AdminServer, or has no end. */
export async function readAnswer(response: Response): Promise<Answer> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of (response.body ?? []) as AsyncIterable<Uint8Array>) {
    bytes += chunk.length;
    if (bytes > answerBytesMax) throw new Error('it answers without end');
    chunks.push(chunk);
  }
  const answer = parseAnswer(Buffer.concat(chunks).toString());
  if (typeof answer === 'object' && answer !== null && !Array.isArray(answer)) {
    const { error } = answer as { readonly error?: unknown };
    return { ...answer, error: typeof error === 'string' ? error : null };
  }
  throw new Error('what answers there is no AdminServer');
}

/** Ids of sessions have more digits than a number holds: whole numbers that are too long come as text. */
function parseAnswer(text: string): unknown {
  try {
    return JSON.parse(text.replace(/(?<=[:[,]\s*)(-?\d{16,19})(?=\s*[,\]}])/g, '"$1"'));
  } catch {
    return null;
  }
}

/** 64 bits of an answer, given as a number or as text; null when they are something else. */
export const hexOf = (value: unknown): string | null =>
  (typeof value === 'string' || typeof value === 'number') && /^(-?\d{1,20}|0x[0-9a-f]{1,16})$/i.test(String(value))
    ? hex(BigInt(value))
    : null;

/** A text of an answer; null when it is something else. */
export const textOf = (value: unknown): string | null =>
  typeof value === 'string' || typeof value === 'number' ? String(value) : null;

/** A list of objects in an answer; what is none of them is left out. */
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

/** The caller's identity for the Authorization header: the first one of the command line, or none. */
export function authorizationOf(
  { target }: { readonly target: Pick<Target, 'auth'> },
  { credentials }: Pick<Address, 'credentials'>,
): string {
  const [first] = target.auth;
  if (first !== undefined)
    return `${first.scheme} ${typeof first.id === 'string' ? first.id : Buffer.from(first.id).toString()}`;
  return credentials === null ? 'ip' : `digest ${credentials}`;
}
