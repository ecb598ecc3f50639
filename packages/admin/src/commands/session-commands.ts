// Admin commands about sessions, for `corral session` and `restore`. sessions/reports.ts does the work.

import { readZxid } from '@corral/history';
import { endRefusals, sessionIdOf } from '@corral/member';
import type { ServerStatus } from '@corral/member';
import { pathProblem } from '@corral/protocol';
import { namesWithLogin } from './caller-names.ts';
import type { Caller } from './command-callers.ts';
import type { Answer, Call } from './json.ts';

const badId = { error: 'id: expected a session id such as 0x100000a2b3c0001' };

export function view(facts: ServerStatus, query: Call['query'], _: unknown, caller: Caller): Answer<'session'> {
  const id = sessionIdOf(query['id'] ?? '');
  return id === undefined ? badId : { view: facts.sessions.view(id, namesWithLogin(facts, caller)) };
}

export async function end(
  { sessions }: ServerStatus,
  query: Call['query'],
  describe: Call['describe'],
): Promise<Answer<'end_session'>> {
  const id = sessionIdOf(query['id'] ?? '');
  if (id === undefined) return badId;
  describe(`session ${query['id']}`);
  const ended = await sessions.end(id);
  return typeof ended === 'string'
    ? { error: endRefusals[ended] }
    : { session: ended.id, ephemerals: ended.ephemerals };
}

export function deleteWatchers(facts: ServerStatus, query: Call['query']): Answer<'delete_watchers'> {
  const [path, after] = [query['path'] ?? '/', readZxid(query['after'] ?? '0')];
  const problem = pathProblem(path);
  if (problem !== undefined) return { error: `path: ${problem}` };
  if (typeof after === 'string') return { error: `after: ${after}` };
  return { ...facts.sessions.deleteWatchers(path, after), members: facts.ensemble()?.config.members.size ?? 1 };
}
