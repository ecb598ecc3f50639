// corral kubernetes scale: the Helm hooks. The pre-upgrade hook checks that the ensemble can shrink, and the
// post-upgrade hook completes the change. Each round rereads the configuration and takes one step, so a hook can be
// killed and rerun.

import { formatHostPort, parseEnsembleConfig } from '@corral/protocol';
import type { Member } from '@corral/protocol';
import { reconfigure } from '../cluster/reconfigure.ts';
import type { Context } from '../../lib/context.ts';
import { CodedError, UsageError } from '../../lib/exit-codes.ts';
import { pause } from '../../lib/time.ts';
import { withClient } from '../../connection/with-client.ts';
import type { GlobalOptions } from '../../connection/with-client.ts';
import { nextChange } from './membership.ts';
import { Mounted, hostOf, membersIn, podOf, superUser } from './mounted.ts';
import { askPeer, statePortOf } from './peers.ts';
import type { AskPeer } from './peers.ts';

export interface ScaleOptions {
  /** The mounted configuration directory. Before an upgrade, it still has the old member list. */
  readonly config: string;
  readonly downOnly: boolean;
  readonly waitMs: number;
}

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
  const notify = (text: string): void => void context.stderr.write(`${text}\n`);
  // Tools that render the chart themselves run this hook before the first install, when no member list is mounted.
  const present = downOnly && !mounted.has('members') ? [] : mounted.members();
  refuseRenaming(present, wanted);
  // Do not contact the ensemble: it may be down, and this upgrade may be the repair.
  if (downOnly && present.length <= wanted.length) return notify('no pod goes away, so no member has to leave');
  const globals = superLogin(wanted, mounted, flags)();
  const statePort = statePortOf(context.env);
  const ask: AskPeer = (member) => askPeer(member, statePort);
  const [interrupted, deadline] = [context.interrupted(), Date.now() + waitMs];
  for (let lastReason = ''; ;) {
    interrupted.throwIfAborted();
    try {
      const change = await nextChange(await membersNow(globals), wanted, downOnly, ask);
      if (change === undefined)
        return notify(`done: ${downOnly ? 'the StatefulSet can scale down to' : 'the voters are'} ${names(wanted)}`);
      await reconfigure(change, { yes: true }, { ...globals, signal: interrupted }, context);
    } catch (error) {
      // Retry authentication failures too: pods with the old password may still be running.
      const { message } = error as Error;
      if (Date.now() >= deadline)
        throw new CodedError(
          'OperationTimeout',
          `scaling the ensemble timed out: ${message}\nRepair the pods, and upgrade again`,
          {
            cause: error,
          },
        );
      if (message !== lastReason) notify(`waiting: ${message}`);
      lastReason = message;
      await pause(retryMs, interrupted);
    }
  }
}

const names = (members: readonly Member[]): string => members.map(podOf).join(', ');

/** Throws if an upgrade changes the pods' server ids (minServerId): members whose pods stay would be removed. */
function refuseRenaming(present: readonly Member[], wanted: readonly Member[]): void {
  const nameOf = (member: Member): string => `server ${member.sid} at ${hostOf(member)}`;
  const at = wanted.findIndex((member, index) => index < present.length && nameOf(member) !== nameOf(present[index]));
  if (at < 0) return;
  throw new UsageError(
    `${nameOf(present[at])} would become ${nameOf(wanted[at])}: minServerId and clusterDomain cannot change after installation`,
  );
}

/**
 * Logs in with SASL, so that the password never crosses the network. Like the server, it reads the port and password
 * once, but rereads the certificates.
 */
export function superLogin(members: readonly Member[], mounted: Mounted, flags: GlobalOptions): () => GlobalOptions {
  const securePort = /^secureClientPort=(\d+)$/m.exec(mounted.text('zoo.cfg'))?.[1];
  const pem = (name: string): string => mounted.text(`clients-tls/${name}`);
  const server = members
    .map((one) => formatHostPort({ host: hostOf(one), port: Number(securePort ?? one.client!.port) }))
    .join();
  const sasl = { username: superUser, password: mounted.password('super-password') };
  return () => {
    const tls = securePort === undefined ? undefined : { ca: pem('ca.crt'), cert: pem('tls.crt'), key: pem('tls.key') };
    return { ...flags, target: { server, auth: [], sasl, tls }, output: 'text', yes: true };
  };
}

function membersNow(globals: GlobalOptions): Promise<Member[]> {
  return withClient(globals, 'one command', async ({ client, call }) => {
    await client.sync('/zookeeper/config', call);
    return [...parseEnsembleConfig((await client.getConfig(call)).config).members.values()];
  });
}
