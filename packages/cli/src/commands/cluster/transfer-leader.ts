// corral cluster transfer-leader: asks the leader to step down, and waits for its successor.

import { refusalIn } from '@corral/admin-client';
import type { AdminResult } from '@corral/admin-client';
import { AdminPorts } from '../../admin-client/admin-ports.ts';
import type { Admin } from '../../admin-client/admin-ports.ts';
import { allFailedError, failureOf, isDenied } from '../../admin-client/failures.ts';
import type { GlobalOptions } from '../../connection/with-client.ts';
import { advising } from '../../lib/exit-codes.ts';

export interface Transfer {
  readonly from: number;
  readonly to: number;
  /** Time from the request until a server reported the new leader. */
  readonly ms: number;
}

const pollMs = 50;

/** Throws if there is no leader, if it refuses, or if no new leader appears within the timeout. With `chosen`, it also throws if any other server leads then. */
export async function transferLeader(
  admin: string | undefined,
  globals: Pick<GlobalOptions, 'target' | 'timeout'>,
  chosen?: number,
): Promise<Transfer> {
  const ports = new AdminPorts(globals);
  const endpoints = await ports.find(admin);
  const askLeader = (port: Admin): Promise<AdminResult<'leader'>> =>
    ports.ask(port, 'leader', { login: 'identity if private' });
  const results = await Promise.all(endpoints.map(askLeader));
  const leader = endpoints.find((_, at) => results[at].answer?.is_leader === true);
  if (leader === undefined && results.some(isDenied)) throw allFailedError(results);
  if (leader === undefined) {
    const isWaiting = results.some(({ answer }) => refusalIn(answer?.error) === 'not serving');
    const advice = isWaiting ? 'run corral doctor' : 'name its AdminServer with --admin';
    throw advising(
      new Error(`no leader answers at ${results.map(describeResult).join(', ')}; ${advice}`, {
        cause: allFailedError(results),
      }),
      'doctor',
    );
  }
  // A deposed leader may not know it yet, so all must agree.
  const named = results.map(({ answer }) => answer?.leader_id).filter((id) => typeof id === 'number');
  if (chosen !== undefined && named.length > 0 && named.every((id) => id === chosen))
    return { from: chosen, to: chosen, ms: 0 };
  const started = performance.now();
  const command = chosen === undefined ? 'hand_over' : (`hand_over_to?server=${chosen}` as const);
  const result = await ports.ask<'hand_over' | 'hand_over_to'>(leader, command, { method: 'POST' });
  const from = result.answer?.handed_over_by;
  if (chosen !== undefined && refusalIn(result.answer?.error ?? '') === 'unknown command')
    throw new Error(
      `the leader at ${result.at} stays: it runs Apache ZooKeeper or a release before 0.5, which cannot choose a successor`,
    );
  if (typeof from !== 'number')
    throw new Error(`the leader refuses to transfer leadership: ${failureOf(result)}`, {
      cause: allFailedError([result]),
    });
  // A member that is down must not use up the time for the election.
  const running = endpoints.filter((_, at) => results[at].answer !== null);
  // Only the former leader is known to have left the epoch. Others may still name it, or an even earlier leader.
  const witnesses = chosen === undefined ? running : [leader];
  for (;;) {
    ports.retry();
    const asked = await Promise.all(witnesses.map(askLeader));
    const to = asked
      .map(({ answer: reported }) => reported?.leader_id)
      .find((id) => typeof id === 'number' && (chosen !== undefined || id !== from));
    if (typeof to === 'number' && chosen !== undefined && to !== chosen)
      throw new Error(notTakenOver(chosen, from, to));
    if (typeof to === 'number') return { from, to, ms: Math.round(performance.now() - started) };
    if (performance.now() - started > ports.timeout)
      throw new Error(`server ${from} has given up leadership, but there is no leader after ${ports.timeout / 1000} s`);
    await new Promise((resolve) => setTimeout(resolve, pollMs));
  }
}

const notTakenOver = (chosen: number, from: number, to: number): string =>
  to === from
    ? `server ${chosen} did not catch up and take over in time; server ${from} still leads`
    : `server ${chosen} did not take over; server ${to} was elected instead of server ${from}`;

const describeResult = ({ at, answer, reason }: AdminResult): string =>
  `${at} (${reason ?? answer?.error ?? 'follows'})`;
