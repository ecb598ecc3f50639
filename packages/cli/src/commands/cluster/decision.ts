// Fetches and prints the commit trace of a write: proposal, ACKs and commit. Only the leader of that time has all of
// it.

import { objectsIn } from '@corral/admin-client';
import type { AdminResult, Answer } from '@corral/admin-client';
import type { AdminAnswers } from '@corral/protocol';
import type { GlobalOptions } from '../../connection/with-client.ts';
import { AdminPorts, briefTimeoutMs } from '../../admin-client/admin-ports.ts';
import { allFailedError, failureOf, isDenied, linesOf } from '../../admin-client/failures.ts';
import { lines } from '../../lib/verb.ts';
import { tableText } from '../../lib/text-table.ts';

export type DecisionAnswer = AdminAnswers['decision'];

interface Decision {
  readonly results: readonly AdminResult<'decision'>[];
  readonly best: DecisionAnswer | null;
  /** The servers that refused or did not respond, and so may know more. */
  readonly unheard: readonly { readonly at: string; readonly reason: string }[];
}

/** Asks every AdminServer what it knows about the commit of the transaction `zxid`. Throws if a denial hides it. */
export async function askDecision(
  zxid: string,
  admin: string | undefined,
  globals: Pick<GlobalOptions, 'target' | 'timeout'>,
): Promise<Decision> {
  const ports = new AdminPorts(globals, briefTimeoutMs);
  const endpoints = await ports.find(admin, 'all members');
  const results = await Promise.all(
    endpoints.map((one) => ports.ask(one, `decision?zxid=${zxid}`, { login: 'after denial' })),
  );
  const best = bestAnswer(results);
  if (best === null && results.some(isDenied)) throw allFailedError(results);
  const failed = results.filter(({ answer }) => answer === null || isDenied({ answer }));
  return { results, best, unheard: failed.map((one) => ({ at: one.at, reason: failureOf(one) })) };
}

export const unheardText = ({ unheard }: Decision): string =>
  lines(linesOf(unheard).map((why) => `no response: ${why}`));

/** Picks the most complete commit trace among the servers' responses; null if no server has one. */
export function bestAnswer(results: readonly AdminResult<'decision'>[]): DecisionAnswer | null {
  const answers = results.flatMap(({ answer }) => (answer !== null && isDecision(answer) ? [answer] : []));
  const known = ({ prepare, accept, decide }: DecisionAnswer): number =>
    accept.length + (prepare?.proposed_by === undefined ? 0 : 1) + (decide === null ? 0 : 1);
  return answers.reduce<DecisionAnswer | null>(
    (best, one) => (best === null || known(one) > known(best) ? one : best),
    null,
  );
}

/** Validates a server's commit trace, which is untrusted. Every step needs a valid timestamp. */
function isDecision(answer: Answer<'decision'>): answer is Answer<'decision'> & DecisionAnswer {
  const { error, zxid, accept, prepare, decide } = answer;
  const steps = [...objectsIn([prepare, decide]), ...objectsIn(accept)];
  const isTimed = steps.every(({ at }) => typeof at === 'number' && !Number.isNaN(new Date(at).getTime()));
  const isKnown = [prepare, decide].every((step) => typeof step === 'object');
  return (error ?? null) === null && typeof zxid === 'string' && Array.isArray(accept) && isKnown && isTimed;
}

const clock = (at: number): string => new Date(at).toISOString();
const later = (ms: number | null): string => (ms === null ? '' : `+${ms} ms`);

export function decisionText({ zxid, asked_server: asked, prepare, accept, decide }: DecisionAnswer): string {
  const rows = [
    prepare === null
      ? ['prepare', 'not recorded', '', '']
      : ['prepare', `proposed by server ${prepare.proposed_by}`, clock(prepare.at), ''],
    ...accept.map((one) => ['accept', `durable on server ${one.accepted_by}`, clock(one.at), later(one.after_ms)]),
    decide === null
      ? ['decide', 'not committed, as far as this server knows', '', '']
      : ['decide', 'a quorum has accepted it', clock(decide.at), later(decide.after_ms)],
  ];
  return `${zxid}, as server ${asked} saw it\n${tableText(rows)}`;
}
