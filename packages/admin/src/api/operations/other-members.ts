// Queries the HTTP API of the other members. It uses only the addresses in `console.members`, and never forwards the
// caller's credentials.

import { getJson, reasonOf } from '@corral/admin-client';
import type { Transport } from '@corral/admin-client';
import { apiBase } from '@corral/api';
import { memberUrlOf } from '@corral/config';
import { dialHost, dialTls } from '@corral/member';
import { hostNameOf } from '../../common/known-hosts.ts';
import type { Call } from '../context/call.ts';
import type { Answers, Question, Unheard } from './questions.ts';

type Facts = Call['facts'];

/** Timeout for querying one member. It is short, so that a stalled member does not block the console. */
const timeoutMs = 3000;

/** Asks all other members in parallel. Never rejects: the members that failed are listed in `unheard`. */
export async function askOthers<T extends { readonly server: number }>(
  question: Question<T>,
  call: Call,
): Promise<Answers<T>> {
  const ensemble = call.facts.ensemble();
  const others = [...(ensemble?.config.members.keys() ?? [])].filter((server) => server !== ensemble?.sid);
  const results = await Promise.all(others.sort((a, b) => a - b).map((server) => ask(server, question, call)));
  return {
    answers: results.flatMap((result) => ('answer' in result ? [result.answer] : [])),
    unheard: results.filter((result) => 'reason' in result),
  };
}

async function ask<T extends { readonly server: number }>(
  server: number,
  { path, bytesMax, parse }: Question<T>,
  { facts, caller }: Call,
): Promise<{ answer: T } | Unheard> {
  const url = memberUrlOf(facts.config.consoleMembers, server);
  if (url === undefined) return { server, url: null, reason: 'console.members does not name its address' };
  // Use console.token only for administrators: being local to this server must not grant access to other members.
  if (url.startsWith('https:') && facts.config.consoleToken !== undefined && !caller.isAdministrator())
    return { server, url, reason: 'this server queries other members only for an administrator; log in as one' };
  const signal = AbortSignal.timeout(timeoutMs);
  try {
    const target = new URL(`${url}${apiBase}${path}`);
    const answer = parse(await getJson(target, transportTo(target, facts), signal, bytesMax));
    if (answer.server !== server)
      throw new Error(`server ${answer.server} answers at the address of this member; check console.members`);
    return { answer };
  } catch (error) {
    return { server, url, reason: reasonOf(signal.aborted ? signal.reason : error, timeoutMs) };
  }
}

function transportTo(url: URL, { config, security: { adminTls } }: Facts): Transport {
  const host = hostNameOf(url.host);
  return {
    dial: (port, signal) => dialHost({ host, port, signal }),
    startTls: adminTls && ((raw) => dialTls(raw, adminTls, host)),
    token: config.consoleToken,
  };
}
