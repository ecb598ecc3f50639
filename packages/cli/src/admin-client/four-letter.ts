// Sends a four-letter word to every server of --server, or the equivalent command to their AdminServers.

import { fourLetterWord, isHiddenName, reasonOf, refusalIn, whyNotServing } from '@corral/admin-client';
import type { AdminResult, Answer, Port } from '@corral/admin-client';
import { formatHostPort } from '@corral/protocol';
import { queryTimeoutMs, serversOf } from '../connection/servers.ts';
import type { Context } from '../lib/context.ts';
import { CodedError } from '../lib/exit-codes.ts';
import { report } from '../lib/output.ts';
import type { Report } from '../lib/output.ts';
import { line } from '../lib/verb.ts';
import type { GlobalOptions } from '../connection/with-client.ts';
import { AdminPorts, briefTimeoutMs } from './admin-ports.ts';
import type { Admin } from './admin-ports.ts';
import { AdminError, allFailedError, asFailure, isDenied } from './failures.ts';
import type { Result } from './failures.ts';
import { checkGuessedAdmin } from './reported-admin.ts';
import { NotWhitelisted } from './whitelist.ts';
import type { Blocked } from './whitelist.ts';

export interface WordAnswer {
  readonly server: string;
  /** The response to the four-letter word. Exactly one of `text` and `json` is null. */
  readonly text: string | null;
  readonly json: Answer | null;
}

export interface WordResults<T = WordAnswer> {
  readonly answers: readonly T[];
  /** One error for each server that did not respond, or refused. */
  readonly failures: readonly Error[];
}

/** The words that answer with a list, and its field in the AdminServer's response. */
const listFields: Readonly<Partial<Record<string, string>>> = { cons: 'connections', wchp: 'path_to_session_ids' };

/** `isAsked` selects servers by their position in --admin or --server. */
export async function askWord(
  word: string,
  globals: GlobalOptions,
  admin?: string,
  isAsked = (_at: number): boolean => true,
  ports = new AdminPorts(globals, briefTimeoutMs),
): Promise<WordResults> {
  const asked = <T>(all: readonly T[]): T[] => all.filter((_, at) => isAsked(at));
  const results = await Promise.all(
    admin === undefined
      ? asked(serversOf(globals.target).endpoints).map((endpoint) => askClientPort(word, endpoint, ports))
      : asked(await ports.find(admin)).map(async (one) => answerIn(word, await askAdminPort(word, one, ports))),
  );
  return {
    answers: results.filter((one): one is WordAnswer => !(one instanceof Error)),
    failures: results.filter((one) => one instanceof Error),
  };
}

/** Prints the report if any server has answered. Then names the others, and throws the last error for its exit code. */
export async function reportAnswers(
  { answers, failures }: WordResults<unknown>,
  result: Report,
  { output }: GlobalOptions,
  context: Context,
): Promise<void> {
  if (answers.length > 0) await report(context, output, result);
  if (failures.length === 0) return;
  const all = merged(failures);
  for (const { message } of all.slice(0, -1)) context.stderr.write(line(`corral: ${message}`));
  throw all.at(-1)!;
}

/** Joins the errors of a kind that all members tend to share. The last of them keeps its place. */
function merged(errors: readonly Error[]): Error[] {
  const admin = errors.filter((one) => one instanceof AdminError);
  const failures = admin.flatMap((one) => one.failures);
  const unlisted = errors.filter((one) => one instanceof NotWhitelisted);
  return errors.flatMap((error): Error[] => {
    if (error instanceof AdminError) return error === admin.at(-1) ? [new AdminError(failures)] : [];
    if (!(error instanceof NotWhitelisted)) return [error];
    const servers = unlisted.flatMap((one) => one.servers);
    return error === unlisted.at(-1) ? [new NotWhitelisted(error.word, servers)] : [];
  });
}

const askAdminPort = (word: string, admin: Admin, ports: AdminPorts): Promise<Result> =>
  ports.ask(admin, { path: word }, { login: 'after denial' });

/** For `srvr`, that the server does not serve is the status that was asked for. */
const isUnserved = (word: string, text: string): boolean => word !== 'srvr' && refusalIn(text) === 'not serving';

const unserved = (server: string, text: string): Error =>
  new CodedError('ConnectFailed', `${server} is not currently serving requests: ${whyNotServing(text)}`);

async function askClientPort(word: string, endpoint: Port, ports: AdminPorts): Promise<WordAnswer | Error> {
  const server = formatHostPort(endpoint);
  const isList = listFields[word] !== undefined;
  let text: string;
  try {
    text = await fourLetterWord(word, endpoint, ports.timeout);
  } catch (error) {
    return new CodedError('ConnectFailed', `${server}: ${reasonOf(error, ports.timeout)}`, { cause: error });
  }
  if (refusalIn(text) === 'not whitelisted') return askOwnAdminPort(word, endpoint, ports);
  if (isUnserved(word, text)) return unserved(server, text);
  if (isList && !/^\s*(\/|$)/.test(text)) return new Error(`${server}: invalid response to ${word}`);
  // A word cannot prove that its caller may read the data files, but the admin socket does.
  const fuller = isList && text.split('\n').some(isHiddenName) && (await askOwnAdminPort(word, endpoint, ports));
  return fuller && !(fuller instanceof Error) ? fuller : { server, text, json: null };
}

/** Stands in for a word that is not in the whitelist. */
async function askOwnAdminPort(word: string, endpoint: Port, ports: AdminPorts): Promise<WordAnswer | Error> {
  const server = formatHostPort(endpoint);
  const refuse = async (why: Blocked['why']): Promise<Error> => {
    // Without a quorum, no other port would answer either.
    const status = await fourLetterWord('srvr', endpoint, Math.min(ports.timeout, queryTimeoutMs)).catch(() => '');
    if (isUnserved(word, status)) return unserved(server, status);
    return new NotWhitelisted(word, [{ server, why }]);
  };
  const admin = await ports.of(endpoint);
  if (admin.doubt?.isAbsent === true) return refuse(admin.doubt.reason);
  let isConfirmed = admin.doubt === undefined;
  try {
    isConfirmed ||= checkGuessedAdmin(await askAdminPort('configuration', admin, ports), [endpoint]);
  } catch (error) {
    return refuse((error as Error).message);
  }
  const result = await askAdminPort(word, admin, ports);
  const doubt = doubtAbout(result, isConfirmed);
  if (doubt !== undefined) return refuse({ ...asFailure(result), reason: doubt });
  const answer = answerIn(word, result);
  return answer instanceof Error ? answer : { ...answer, server };
}

/** Why an answer may not be the server's own. Anything may listen on a guessed port, also a neighbor's AdminServer. */
function doubtAbout({ answer, reason }: AdminResult, isConfirmed: boolean): string | undefined {
  if (answer === null || !('command' in answer)) return reason ?? 'no answer in the format of an AdminServer';
  return isConfirmed || isDenied({ answer }) ? undefined : 'it does not say which server it belongs to';
}

function answerIn(word: string, result: Result): WordAnswer | Error {
  const { at, answer } = result;
  const error = answer?.error ?? null;
  if (error !== null && isUnserved(word, error)) return unserved(at, error);
  const field = listFields[word];
  const isValid =
    answer !== null &&
    (error === null ? field === undefined || Object.hasOwn(answer, field) : refusalIn(error) === 'not serving');
  return isValid ? { server: at, text: null, json: answer } : allFailedError([result]);
}

const pairPattern = /^([\w. /-]+?)(?:\t|=|: )(.*)$/;

/** Parses key-value lines, separated by a tab, `=` or `: `. Other lines, such as `imok`, go into `lines`. */
export function fieldsOf(text: string): Record<string, string | number | readonly string[]> {
  const all = text.split('\n').filter((line) => line.trim() !== '');
  const pairs = all.map((line) => pairPattern.exec(line)).filter((pair) => pair !== null);
  const others = all.filter((line) => !pairPattern.test(line));
  const fields = Object.fromEntries(pairs.map(([, name, value]) => [name.trim(), asNumber(value.trim())]));
  return others.length === 0 ? fields : { ...fields, lines: others };
}

const asNumber = (text: string): string | number => (/^-?\d{1,15}(\.\d+)?$/.test(text) ? Number(text) : text);
