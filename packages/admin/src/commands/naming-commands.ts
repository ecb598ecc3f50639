// The admin commands that name nodes. Each shows all names if its four-letter word is whitelisted.

import { maskedByPath, maskedBySession, monitorEntries } from '@corral/member';
import type { ServerStatus } from '@corral/member';
import { namesWithLogin, namesWithoutLogin } from './caller-names.ts';
import type { Caller } from './command-callers.ts';
import { LongMap, repeating } from './json.ts';
import type { Answer } from './json.ts';

/** A session id as Java prints it: a signed long, which is negative for server ids from 128 on. */
export const signed = (session: bigint): bigint => BigInt.asIntN(64, session);

const quoted = (text: string): string => JSON.stringify(text);
const quotedNumber = (value: number): string => `"${value}"`;
const sessionNumber = (session: bigint): string => signed(session).toString();
const sessionKey = (session: bigint): string => `"${signed(session)}"`;

export function dump(facts: ServerStatus, _query: unknown, _describe: unknown, caller: Caller): Answer<'dump'> {
  const owners = maskedBySession(facts.ephemeralsBySession(), namesWithLogin(facts, caller, 'dump'));
  const expiries = facts.sessionBuckets().map((bucket) => [bucket.expiresAt, bucket.sessions] as const);
  return {
    expiry_time_to_session_ids: LongMap.of(expiries, quotedNumber, sessionNumber),
    session_id_to_ephemeral_paths: LongMap.of(owners, sessionKey, quoted),
  };
}

export function monitor(facts: ServerStatus, _query: unknown, _describe: unknown, caller: Caller): Answer<'monitor'> {
  const fields: Record<string, string | number> = { version: facts.version, server_state: facts.mode() };
  const member = facts.ensemble();
  if (member !== undefined) fields['peer_state'] = `${member.state} - ${member.phase}`;
  for (const { name, value } of monitorEntries(facts, namesWithoutLogin(facts, caller, 'mntr'))) fields[name] = value;
  return fields;
}

export function watches(facts: ServerStatus, _query: unknown, _describe: unknown, caller: Caller): Answer<'watches'> {
  const rows = maskedBySession(facts.watchesBySession(), namesWithLogin(facts, caller, 'wchc'));
  return { session_id_to_watched_paths: LongMap.of(rows, sessionKey, quoted) };
}

export function watchesByPath(
  facts: ServerStatus,
  _query: unknown,
  _describe: unknown,
  caller: Caller,
): Answer<'watches_by_path'> {
  const rows = maskedByPath(facts.watchesByPath(), namesWithLogin(facts, caller, 'wchp'));
  return { path_to_session_ids: LongMap.of(rows, quoted, repeating(sessionNumber)) };
}
