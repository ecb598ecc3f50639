// corral kubernetes start: runs a pod's server. Settings come from the Helm chart at every start; the member list only
// until the volume has a committed configuration. No `initialize` file is written: an empty server may vote after
// syncing with a leader, or once all initial members report that they are empty (design decision 30).

import { existsSync, readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { join, resolve } from 'node:path';
import { encodeText, parseEnsembleConfig } from '@corral/protocol';
import type { Member } from '@corral/protocol';
import { runServer } from '@corral/server/command';
import { NodeFiles } from '@corral/storage';
import { decodeCommented } from '@corral/text';
import { digestId } from '../../nodes/acl-text.ts';
import { plainServerEnv } from '../../installation/plain-server.ts';
import type { Context } from '../../lib/context.ts';
import { UsageError } from '../../lib/exit-codes.ts';
import type { GlobalOptions } from '../../connection/with-client.ts';
import { reconfigure } from '../cluster/reconfigure.ts';
import { Keys } from './keys.ts';
import { Membership } from './membership.ts';
import { Mounted, podOf, superUser } from './mounted.ts';
import { statePortOf } from './peers.ts';
import { superLogin } from './scale.ts';
import { supervise } from './supervisor.ts';
import type { SupervisedPod } from './supervisor.ts';

export interface StartFlags {
  readonly config: string;
  readonly ip?: string;
  readonly dataDir: string;
  readonly keys: string;
}

export interface Prepared extends SupervisedPod {
  readonly mounted: Mounted;
  /** The arguments of `corral server`. */
  readonly argv: readonly string[];
  /** Picks up renewed certificates. Returns false if the initial member list has changed and the server must restart. */
  readonly refresh: () => boolean;
}

const refreshMs = 2000;

/** Settings that users cannot override, because a pod could then run standalone or lose its data. */
const ownKeys =
  /^\s*((?:server|group|weight)\.\d+|dataDir|dataLogDir|dynamicConfigFile|peerType|reconfigEnabled|standaloneEnabled)\b/m;

/** Runs until the server ends, and resolves to its exit code. */
export async function start(pod: string, flags: StartFlags, globals: GlobalOptions, context: Context): Promise<number> {
  // Drop the image's ZOO_* variables: given a zoo.cfg, the server would ignore each of them with a warning.
  const own = Object.fromEntries(Object.entries(context.env).filter(([name]) => !name.startsWith('ZOO_')));
  const env = await plainServerEnv(undefined, { env: own, cwd: process.cwd() });
  const statePort = statePortOf(context.env);
  const { argv, refresh, mounted, ...supervised } = prepare(pod, flags);
  const stop = new AbortController();
  const reconciler: SupervisedPod['reconciler'] = (view, isTerminating) => {
    const membership = new Membership(view);
    const login = superLogin([view.self], mounted, globals);
    return async () => {
      const change = await membership.next(mounted.members());
      if (change !== undefined && !isTerminating()) await reconfigure(change, { yes: true }, login(), context);
    };
  };
  if (statePort === undefined) process.once('SIGTERM', () => stop.abort());
  else await supervise({ ...supervised, reconciler }, statePort, stop, context.stderr);
  let lastProblem = '';
  const timer = setInterval(() => {
    try {
      if (refresh()) return;
      clearInterval(timer);
      context.stderr.write(
        'the initial members changed before the ensemble formed: exiting to restart with the new list\n',
      );
      stop.abort();
    } catch (error) {
      const { message } = error as Error;
      if (message !== lastProblem)
        context.stderr.write(`corral: cannot reload the mounted ConfigMap and Secrets: ${message}\n`);
      lastProblem = message;
    }
  }, refreshMs);
  return runServer(argv, env, stop.signal).finally(() => {
    clearInterval(timer);
    stop.abort();
  });
}

/** Writes myid, zoo.cfg and the keys. Throws UsageError, before it touches the volume, when the pod must not start. */
export function prepare(pod: string, flags: StartFlags): Prepared {
  const mounted = new Mounted(resolve(flags.config));
  const dataDir = resolve(flags.dataDir);
  const [idFile, configFile] = [join(dataDir, 'myid'), join(dataDir, 'zoo.cfg')];
  const ownList = (): RegExpMatchArray | undefined =>
    textOf(configFile)?.match(/^dynamicConfigFile=(.*)$/m) ?? undefined;
  const members = (): Member[] => {
    const file = ownList()?.[1];
    return file === undefined ? [] : [...parseEnsembleConfig(decodeCommented(readFileSync(file))).members.values()];
  };
  const self = memberOf(pod, mounted.members(), members, idFile);
  const listenAddress = wildcardFor(flags.ip);
  const settings = mounted.text('zoo.cfg');
  const taken = ownKeys.exec(settings)?.[1];
  if (taken !== undefined)
    throw new UsageError(`${mounted.path('zoo.cfg')}: remove ${taken}, which the pod sets itself`);
  const founders = mounted.founders();
  const keys = new Keys(mounted, resolve(flags.keys));
  const jaasFile = keys.writeLogins();
  const lines = [
    `admin.serverAddress=${listenAddress}`,
    `metricsProvider.httpHost=${listenAddress}`,
    settings.trimEnd(),
    ...keys.writeStores(),
    `superUser=${superUser}`,
    `dataDir=${dataDir}`,
    'reconfigEnabled=true',
    'standaloneEnabled=false',
    ownList()?.[0] ?? founders,
  ];
  const files = new NodeFiles();
  files.makeDir(dataDir);
  files.writeDurably(idFile, encodeText(`${self.sid}\n`));
  files.writeDurably(configFile, encodeText(`${lines.join('\n')}\n`));
  const superDigest = digestId(`${superUser}:${mounted.password('super-password')}`);
  return {
    self,
    members,
    mounted,
    listenAddress,
    argv: [
      configFile,
      `-Djava.security.auth.login.config=${jaasFile}`,
      `-Dzookeeper.DigestAuthenticationProvider.superDigest=${superDigest}`,
    ],
    refresh() {
      keys.writeStores();
      return mounted.founders() === founders || ownList() !== undefined;
    },
  };
}

/** The wildcard listen address for the pod's IP family, for probes and Prometheus. `::` would fail without IPv6. */
function wildcardFor(ip = '0.0.0.0'): string {
  if (isIP(ip) === 0) throw new UsageError(`--ip ${ip}: expected an IP address`);
  return isIP(ip) === 6 ? '::' : '0.0.0.0';
}

function memberOf(pod: string, listed: readonly Member[], committed: () => Member[], idFile: string): Member {
  const isSelf = (member: Member): boolean => podOf(member) === pod;
  // After an upgrade that changed the ConfigMap but not the StatefulSet, a pod that is not listed still votes.
  const self = listed.find(isSelf) ?? committed().find(isSelf);
  if (self === undefined)
    throw new UsageError(
      `${pod} is not among the pods of the chart (${listed.map(podOf).join(', ')}). Scale with helm upgrade and ` +
        'replicaCount: kubectl scale does not change the members',
    );
  const written = textOf(idFile)?.trim();
  if (written === undefined || written === String(self.sid)) return self;
  throw new UsageError(
    `${idFile}: the volume belongs to server ${written}, but ${pod} is server ${self.sid}. Put minServerId back, or give ` +
      'the pod its own volume',
  );
}

const textOf = (file: string): string | undefined =>
  existsSync(file) ? decodeCommented(readFileSync(file)) : undefined;
