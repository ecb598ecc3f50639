// Combines what all members know about sessions: only the server of a client knows its connection.

import { ProblemError, endOf, verdictOf } from '@corral/api';
import type { Autopsy, SessionSummary, SessionView } from '@corral/api';
import { listQuestion } from './questions.ts';
import type { Answers, AskMembers, SessionPage } from './questions.ts';

/** Explains a session's fate from the members' records. Throws NotFound only if all have answered, and none knows it. */
export function autopsyOf({ answers, unheard }: Answers<SessionView>): Autopsy {
  const views = answers.toSorted((a, b) => a.server - b.server);
  const verdict = verdictOf(views);
  if (verdict.reason === 'forgotten' && unheard.length === 0) throw new ProblemError('NotFound', verdict.text);
  return { verdict, end: endOf(views) ?? null, views, unheard };
}

/** Completes a page of one server's session list with the connections that the other members have or had. */
export async function withOtherMembers(page: SessionPage, areEnded: boolean, ask: AskMembers): Promise<SessionPage> {
  const ids = page.sessions.filter((one) => (areEnded ? one.address === null : !one.connected)).map(({ id }) => id);
  if (ids.length === 0) return { ...page, unheard: [] };
  const state = areEnded ? 'ended' : 'connected';
  const { answers, unheard } = await ask(listQuestion({ state, limit: ids.length, ids: ids.join() }));
  const found = new Map<string, Partial<SessionSummary>>();
  for (const { server, sessions } of answers)
    for (const { id, address, identities, watches, inFlight, latencyMs } of sessions)
      if (address !== null) found.set(id, { server, address, identities, watches, inFlight, latencyMs });
  return { ...page, sessions: page.sessions.map((one) => ({ ...one, ...found.get(one.id) })), unheard };
}
