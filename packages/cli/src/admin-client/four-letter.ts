// Sends a four-letter word to every server of --server, or the equivalent command to the AdminServers of --admin.

import { askByWord, fourLetterWord, reasonOf } from '@corral/server/cluster';
import { formatHostPort } from '@corral/protocol';
import type { Answer } from '@corral/server/cluster';
import { serversOf } from '../connection/servers.ts';
import type { Endpoint } from '@corral/client';
import type { Context } from '../lib/context.ts';
import { CodedError, UsageError } from '../lib/exit-codes.ts';
import { line } from '../lib/verb.ts';
import type { GlobalOptions } from '../connection/with-client.ts';
import { adminAddresses } from './servers.ts';

export interface WordAnswer {
  readonly server: string;
  /** The response to the four-letter word. Exactly one of `text` and `json` is null. */
  readonly text: string | null;
  readonly json: Answer | null;
}

const queryTimeoutMs = 5000;

export interface WordResults {
  readonly answers: readonly WordAnswer[];
  /** One error for each server that did not respond. */
  readonly failures: readonly UnreachableServer[];
}

export async function askWord(word: string, globals: GlobalOptions, admin?: string): Promise<WordResults> {
  const address = serversOf(globals.target);
  const queryMs = Math.min(globals.timeout, queryTimeoutMs);
  const asked =
    admin === undefined
      ? address.endpoints.map((endpoint) => askOne(word, endpoint, queryMs))
      : adminAddresses(admin, address).map(async (one): Promise<WordAnswer> => {
          const { at, answer, reason } = await askByWord(one, word, queryMs);
          if (answer === null) throw new UnreachableServer('ConnectFailed', `${at}: ${reason ?? 'no answer'}`);
          return { server: at, text: null, json: answer };
        });
  const results = await Promise.all(asked.map((one) => one.catch(unreachable)));
  return {
    answers: results.filter((one): one is WordAnswer => !(one instanceof UnreachableServer)),
    failures: results.filter((one) => one instanceof UnreachableServer),
  };
}

function unreachable(error: unknown): UnreachableServer {
  if (error instanceof UnreachableServer) return error;
  throw error;
}

/** Prints all errors but the last, and throws the last so that it sets the exit code. */
export function failIfUnanswered(failures: readonly UnreachableServer[], { stderr }: Context): void {
  const last = failures.at(-1);
  if (last === undefined) return;
  for (const { message } of failures.slice(0, -1)) stderr.write(line(`corral: ${message}`));
  throw last;
}

async function askOne(word: string, endpoint: Endpoint, queryMs: number): Promise<WordAnswer> {
  const server = formatHostPort(endpoint);
  const text = await fourLetterWord(word, endpoint, queryMs).catch((error: unknown) => {
    throw new UnreachableServer('ConnectFailed', `${server}: ${reasonOf(error, queryMs)}`, { cause: error });
  });
  if (!text.includes('is not in the whitelist')) return { server, text, json: null };
  const advice = `set 4lw.commands.whitelist=${word} there, or ask its AdminServer: --admin ${endpoint.host}:8080`;
  throw new UsageError(`${server} does not answer ${word}: ${advice}`);
}

class UnreachableServer extends CodedError {
  override readonly name = 'UnreachableServer';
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
