// The routes about sessions. sessions/reports.ts does the work, as it does for the admin commands.

import { ProblemError } from '@corral/api';
import { endRefusals, sessionIdOf } from '@corral/member';
import type { Handlers } from '../context/call.ts';
import { autopsyOf, withOtherMembers } from '../operations/autopsy.ts';
import { askOthers } from '../operations/other-members.ts';
import { PastAccess } from '../operations/past-access.ts';
import { sessionQuestion } from '../operations/questions.ts';

const problems = { unknown: 'NotFound', noLeader: 'Unavailable', undecided: 'OperationTimeout' } as const;

export const sessionHandlers = {
  async 'GET /sessions'({ query }, call) {
    const { facts, scans, signal } = call;
    const page = await scans.run((pace) => facts.sessions.list(query, pace, new PastAccess(call)), signal);
    if (query.scope !== 'ensemble') return page;
    return withOtherMembers(page, query.state === 'ended', (question) => askOthers(question, call));
  },

  'GET /clients': ({ query }, { facts }) => ({
    clients: query.ids.split(',').map((id) => facts.labels.labelOf(BigInt(id)) ?? null),
  }),

  async 'GET /sessions/{id}'({ params }, call) {
    const own = call.facts.sessions.view(sessionIdOf(params.id)!, new PastAccess(call));
    const { answers, unheard } = await askOthers(sessionQuestion(params.id), call);
    return autopsyOf({ answers: [own, ...answers], unheard });
  },

  'GET /sessions/{id}/view': ({ params }, { facts }) => facts.sessions.view(sessionIdOf(params.id)!),

  async 'DELETE /sessions/{id}'({ params }, { facts, describe }) {
    describe(`session ${params.id}`);
    const session = await facts.sessions.end(sessionIdOf(params.id)!);
    if (typeof session === 'string') throw new ProblemError(problems[session], endRefusals[session]);
    return { session };
  },
} satisfies Partial<Handlers>;
