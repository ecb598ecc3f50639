// Computes the next reconfiguration toward the chart's member list. Used by the hooks and by the pods.

import type { Change } from '@corral/doctor';
import { formatMember } from '@corral/protocol';
import type { Member } from '@corral/protocol';
import { hostOf, podOf } from './mounted.ts';
import type { AskPeer } from './peers.ts';
import type { PodView } from './termination.ts';

type Step = Extract<Change, { kind: 'incremental' }>;

/**
 * Delay before a removed pod rejoins. It may be about to be deleted, and the kubelet takes a minute or two to update
 * the mounted list.
 */
const rejoinMs = 300_000;

const isIn = (list: readonly Member[], { sid }: Member): boolean => list.some((other) => other.sid === sid);
const domainOf = (member: Member): string => hostOf(member).slice(podOf(member).length);
const lineOf = (member: Member): string => `server.${member.sid}=${formatMember(member)}`;

/** The members to remove. Members outside the pods' DNS domain are never removed. */
const surplus = (current: readonly Member[], wanted: readonly Member[]): Member[] =>
  current.filter((member) => !isIn(wanted, member) && domainOf(member) === domainOf(wanted[0]));

/**
 * The next step from `current` towards `wanted`, or undefined when none is left. Rejects while a wanted pod does not
 * serve, because the new quorum would count on it, and while Kubernetes has not deleted the pods that are to leave.
 */
export async function nextChange(
  current: readonly Member[],
  wanted: readonly Member[],
  beforeUpgrade: boolean,
  ask: AskPeer,
): Promise<Step | undefined> {
  const surplusPods = surplus(current, wanted);
  const joining = beforeUpgrade ? [] : wanted.filter((member) => !isIn(current, member));
  if (surplusPods.length + joining.length === 0) return undefined;
  const pods = await Promise.all([...wanted, ...surplusPods].map(async (one) => ({ ...one, ...(await ask(one)) })));
  const leaving = pods.slice(wanted.length);
  const down = pods.filter(({ problem }) => problem !== undefined);
  const absent = down.filter((pod) => isIn(wanted, pod)).map((pod) => `${podOf(pod)} does not serve (${pod.problem})`);
  if (absent.length > 0) throw new Error(absent.join('; '));
  if (joining.length > 0) return { kind: 'incremental', joining: [lineOf(joining[0])], leaving: [] };
  // Kubernetes may still reject the upgrade. So remove members before it only if their pods would stop on SIGTERM
  // without waiting until the remaining voters have a quorum.
  const wouldWait = current.length > 2 && pods.every((pod) => pod.state !== undefined || down.includes(pod));
  if (beforeUpgrade && wouldWait) return undefined;
  const running = leaving.filter(({ state }) => state === 'running').map(podOf);
  if (!beforeUpgrade && running.length > 0)
    throw new Error(`the chart no longer lists ${running.join(', ')}, but the StatefulSet has not scaled down`);
  const sids = leaving.map(({ sid }) => sid);
  // Remove all leaving members in one reconfig: a terminating pod waits only briefly once two voters are left.
  if (!beforeUpgrade && leaving.some(({ state }) => state !== undefined))
    return { kind: 'incremental', joining: [], leaving: sids };
  // Remove a failed member first, or the smaller quorum might depend on it.
  return { kind: 'incremental', joining: [], leaving: [down.at(0)?.sid ?? Math.max(...sids)] };
}

/**
 * Reconfigures the ensemble from a running pod: adds that pod, and removes the members whose pods are gone. The member
 * list mounted from the Helm chart may be out of date.
 */
export class Membership {
  readonly #view: PodView;
  /** The members this pod knows of. If an unknown member joins, the mounted member list is stale. */
  #known: readonly Member[] | undefined;
  #memberAt = -Infinity;

  constructor(view: PodView) {
    this.#view = view;
  }

  /** The reconfiguration that this pod should submit, if any. Rejects while the pods are not ready for it. */
  async next(listed: readonly Member[]): Promise<Step | undefined> {
    const { self, members, ask, now } = this.#view;
    const current = members();
    if (current.length === 0) return undefined;
    if (this.#known === undefined) {
      // Until the pod serves, its volume may hold an old configuration.
      if ((await ask(self)).problem === undefined) this.#known = members();
      return undefined;
    }
    const known = [...listed, ...this.#known.filter((member) => isIn(current, member) && !isIn(listed, member))];
    this.#known = known;
    if (isIn(current, self)) this.#memberAt = now();
    else if (now() - this.#memberAt < rejoinMs) return undefined;
    if (!isIn(listed, self) || surplus(current, known).length > 0) return undefined;
    const joiner = listed.find((member) => !isIn(current, member));
    return joiner === undefined || joiner.sid === self.sid ? nextChange(current, listed, false, ask) : undefined;
  }
}
