// corral cluster transfer-leader: asks the leader to step down, and waits for its successor.

import type { Endpoint } from '@corral/client';
import { askCommand } from '@corral/server/cluster';
import type { AdminResult, Fetch } from '@corral/server/cluster';

export interface Transfer {
  readonly from: number;
  readonly to: number;
  /** Time from the request until a server reported the new leader. */
  readonly ms: number;
}

const pollMs = 50;

/** Finds the AdminServer that reports itself as the leader. */
async function leaderAmong(
  endpoints: readonly Endpoint[],
  timeoutMs: number,
  request?: Fetch,
): Promise<{ leader: Endpoint | undefined; results: AdminResult<'leader'>[] }> {
  const results = await Promise.all(
    endpoints.map((endpoint) => askCommand(endpoint, 'leader', timeoutMs, {}, request)),
  );
  return { leader: endpoints.find((_, i) => results[i]?.answer?.is_leader === true), results };
}

/** Throws if there is no leader, if it refuses, or if no new leader appears within the timeout. */
export async function transferLeader(
  endpoints: readonly Endpoint[],
  authorization: string,
  timeoutMs: number,
  request?: Fetch,
): Promise<Transfer> {
  const { leader, results } = await leaderAmong(endpoints, timeoutMs, request);
  if (leader === undefined)
    throw new Error(
      `no leader answers at ${results.map(describeResult).join(', ')}; name its AdminServer with --admin`,
    );
  const started = performance.now();
  const init = { method: 'POST', headers: { authorization } };
  const { answer, reason } = await askCommand(leader, 'hand_over', timeoutMs, init, request);
  const from = answer?.handed_over_by;
  if (typeof from !== 'number')
    throw new Error(
      `the leader refuses to transfer leadership: ${reason ?? answer?.error ?? 'it is not a Corral server'}`,
    );
  for (;;) {
    const asked = await Promise.all(
      endpoints.map((endpoint) => askCommand(endpoint, 'leader', timeoutMs, {}, request)),
    );
    const to = asked
      .map(({ answer: reported }) => reported?.leader_id)
      .find((id) => typeof id === 'number' && id !== from);
    if (typeof to === 'number') return { from, to, ms: Math.round(performance.now() - started) };
    if (performance.now() - started > timeoutMs)
      throw new Error(`server ${from} has given up leadership, but there is no leader after ${timeoutMs / 1000} s`);
    await new Promise((resolve) => setTimeout(resolve, pollMs));
  }
}

const describeResult = ({ at, answer, reason }: AdminResult): string =>
  `${at} (${reason ?? answer?.error ?? 'follows'})`;
