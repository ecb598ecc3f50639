// corral kubernetes scale: the hooks of the Helm chart. Members are removed before an upgrade takes their pods away, and
// added after it has made them. Each round reads the ensemble anew and takes one step, so a hook may end at any moment and
// be run again.

import { formatMember, parseEnsembleConfig } from '@corral/protocol';
import type { Member } from '@corral/protocol';
import { askServer } from '@corral/server/cluster';
import type { Change } from '@corral/server/cluster';
import { reconfigure } from '../cluster/reconfigure.ts';
import { askMsMax } from '../cluster/survey.ts';
import type { Context } from '../context.ts';
import { CodedError, UsageError } from '../exit-codes.ts';
import { shown } from '../host-port.ts';
import type { Target } from '../target.ts';
import { pause } from '../time.ts';
import { withClient } from '../with-client.ts';
import type { GlobalOptions } from '../with-client.ts';
import { Mounted, hostOf, membersIn, podOf, superUser } from './mounted.ts';

export interface ScaleOptions {
  /** The folder of mounted.ts. Before an upgrade, it still has the old list of members. */
  readonly config: string;
  readonly downOnly: boolean;
  readonly waitMs: number;
}

/** Resolves to why a member does not serve clients, or to undefined when it does. */
export type WhyNot = (member: Member) => Promise<string | undefined>;

const retryMs = 1000;

/** Throws UsageError when the pods would get other ids, and the code OperationTimeout after `waitMs`. */
export async function scale(
  lines: readonly string[],
  { config, downOnly, waitMs }: ScaleOptions,
  flags: GlobalOptions,
  context: Context,
): Promise<void> {
  const wanted = membersIn(lines.join('\n'), 'the servers');
  const mounted = new Mounted(config);
  const say = (text: string): void => void context.stderr.write(`${text}\n`);
  // Tools that render the chart themselves run this hook before the first installation too.
  const present = downOnly && !mounted.has('members') ? [] : mounted.members();
  refuseRenaming(present, wanted);
  // The ensemble is not asked, because this upgrade may be the one that repairs it.
  if (downOnly && present.length <= wanted.length) return say('no pod goes away, so no member has to leave');
  const { target, whyNot } = accessTo(wanted, mounted);
  const globals = { ...flags, target, output: 'text', yes: true } as const;
  const [interrupted, deadline] = [context.interrupted(), Date.now() + waitMs];
  for (let lastReason = ''; ;) {
    interrupted.throwIfAborted();
    try {
      const change = await nextChange(await membersNow(globals), wanted, downOnly, whyNot);
      if (change === undefined)
        return say(`done: ${downOnly ? 'no pod votes but' : 'the voters are'} ${names(wanted)}`);
      await reconfigure(change, { yes: true }, globals, context);
    } catch (error) {
      // A refused password may pass as well: it is new, and the pods are still being replaced.
      const { message } = error as Error;
      if (Date.now() >= deadline)
        throw new CodedError('OperationTimeout', `gave up: ${message}\nRepair the pods, and upgrade again`, {
          cause: error,
        });
      if (message !== lastReason) say(`waiting: ${message}`);
      lastReason = message;
      await pause(retryMs, interrupted);
    }
  }
}

const names = (members: readonly Member[]): string => members.map(podOf).join(', ');

/** With another minServerId, the hook would take pods that stay for members that go. */
function refuseRenaming(present: readonly Member[], wanted: readonly Member[]): void {
  const nameOf = (member: Member): string => `server ${member.sid} at ${hostOf(member)}`;
  const at = wanted.findIndex((member, index) => index < present.length && nameOf(member) !== nameOf(present[index]));
  if (at < 0) return;
  throw new UsageError(
    `${nameOf(present[at])} would become ${nameOf(wanted[at])}: minServerId and clusterDomain cannot change`,
  );
}

/** Always by SASL, so that the password does not cross the network. */
function accessTo(members: readonly Member[], mounted: Mounted): { target: Target; whyNot: WhyNot } {
  const securePort = /^secureClientPort=(\d+)$/m.exec(mounted.text('zoo.cfg'))?.[1];
  const pem = (name: string): string => mounted.text(`clients-tls/${name}`);
  const tls = securePort === undefined ? undefined : { ca: pem('ca.crt'), cert: pem('tls.crt'), key: pem('tls.key') };
  const endpointOf = (member: Member) => ({ host: hostOf(member), port: Number(securePort ?? member.client!.port) });
  const sasl = { username: superUser, password: mounted.password('super-password') };
  return {
    target: { server: members.map((member) => shown(endpointOf(member))).join(), auth: [], sasl, tls },
    async whyNot(member) {
      const facts = await askServer({ ...endpointOf(member), tls }, askMsMax);
      if (facts.kind !== 'serving') return facts.reason;
      return facts.mode === 'read-only' ? 'it has no leader' : undefined;
    },
  };
}

function membersNow(globals: GlobalOptions): Promise<Member[]> {
  return withClient(globals, 'one command', async ({ client, call }) => {
    await client.sync('/zookeeper/config', call);
    return [...parseEnsembleConfig((await client.getConfig(call)).config).members.values()];
  });
}

/**
 * The next step from `current` towards `wanted`, or undefined when none is left. Members outside of the pods' domain stay.
 * Rejects while a wanted pod does not serve: the new quorum would count on it.
 */
export async function nextChange(
  current: readonly Member[],
  wanted: readonly Member[],
  downOnly: boolean,
  whyNot: WhyNot,
): Promise<Change | undefined> {
  const domainOf = (member: Member): string => hostOf(member).slice(podOf(member).length);
  const isIn = (list: readonly Member[], { sid }: Member): boolean => list.some((other) => other.sid === sid);
  const leaving = current.filter((member) => !isIn(wanted, member) && domainOf(member) === domainOf(wanted[0]));
  const joining = downOnly ? [] : wanted.filter((member) => !isIn(current, member));
  if (leaving.length + joining.length === 0) return undefined;
  const reasons = new Map(
    await Promise.all([...wanted, ...leaving].map(async (one) => [one, await whyNot(one)] as const)),
  );
  const isDown = (member: Member): boolean => reasons.get(member) !== undefined;
  const absent = wanted.filter(isDown).map((member) => `${podOf(member)} does not serve (${reasons.get(member)})`);
  if (absent.length > 0) throw new Error(absent.join('; '));
  if (joining.length > 0)
    return { kind: 'incremental', joining: [`server.${joining[0].sid}=${formatMember(joining[0])}`], leaving: [] };
  // One that is down goes first, or it might be needed for the smaller quorum.
  const sid = leaving.find(isDown)?.sid ?? Math.max(...leaving.map((member) => member.sid));
  return { kind: 'incremental', joining: [], leaving: [sid] };
}
