// corral kubernetes start: the settings come from the chart at every start, the list of members only until the ensemble has
// written its own to the volume. Nothing here decides whether an ensemble is new, and the file `initialize` is never
// written: an empty server gets its vote from a leader, or when all founders say that they are empty (decision 30).

import { existsSync, readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { join, resolve } from 'node:path';
import { encodeText } from '@corral/protocol';
import { NodeFiles, runServer } from '@corral/server';
import { digestId } from '../acl-text.ts';
import type { Context } from '../context.ts';
import { UsageError } from '../exit-codes.ts';
import { Keys } from './keys.ts';
import { Mounted, podOf, superUser } from './mounted.ts';

export interface StartFlags {
  readonly config: string;
  readonly ip?: string;
  readonly dataDir: string;
  readonly keys: string;
}

export interface Prepared {
  /** The arguments of `corral server`. */
  readonly argv: readonly string[];
  /** Takes over renewed certificates. Returns false when the server must start again, with other founders. */
  readonly refresh: () => boolean;
}

const refreshMs = 2000;

/** With other values of these, a pod could serve alone or lose its data. */
const ownKeys =
  /^\s*((?:server|group|weight)\.\d+|dataDir|dataLogDir|dynamicConfigFile|peerType|reconfigEnabled|standaloneEnabled)\b/m;

/** Runs until the server ends, and resolves to its exit code. */
export async function start(pod: string, flags: StartFlags, context: Context): Promise<number> {
  const { argv, refresh } = prepare(pod, flags);
  let lastProblem = '';
  const timer = setInterval(() => {
    try {
      if (refresh()) return;
      clearInterval(timer);
      context.stderr.write(
        'the founders have changed before the ensemble began: this server ends, to start with them\n',
      );
      process.kill(process.pid, 'SIGTERM');
    } catch (error) {
      const { message } = error as Error;
      if (message !== lastProblem) context.stderr.write(`corral: the mounted files cannot be read again: ${message}\n`);
      lastProblem = message;
    }
  }, refreshMs);
  // The defaults of the image do not count beside a file, and each would cause a warning.
  const env = Object.fromEntries(Object.entries(context.env).filter(([name]) => !name.startsWith('ZOO_')));
  return runServer(argv, env).finally(() => clearInterval(timer));
}

/** Writes myid, zoo.cfg and the keys. Throws UsageError, before it touches the volume, when the pod must not start. */
export function prepare(pod: string, flags: StartFlags): Prepared {
  const mounted = new Mounted(resolve(flags.config));
  const dataDir = resolve(flags.dataDir);
  const [idFile, configFile] = [join(dataDir, 'myid'), join(dataDir, 'zoo.cfg')];
  const id = idOf(pod, mounted, idFile);
  const settings = mounted.text('zoo.cfg');
  const taken = ownKeys.exec(settings)?.[1];
  if (taken !== undefined)
    throw new UsageError(`${mounted.path('zoo.cfg')}: remove ${taken}, which the pod sets itself`);
  const founders = mounted.text('founders');
  const keys = new Keys(mounted, resolve(flags.keys));
  const jaasFile = keys.writeLogins();
  const ownList = (): string | undefined => textOf(configFile)?.match(/^dynamicConfigFile=.*$/m)?.[0];
  const lines = [
    ...httpAddresses(flags.ip),
    settings.trimEnd(),
    ...keys.writeStores(),
    `superUser=${superUser}`,
    `dataDir=${dataDir}`,
    'reconfigEnabled=true',
    'standaloneEnabled=false',
    ownList() ?? founders.trimEnd(),
  ];
  const files = new NodeFiles();
  files.makeDir(dataDir);
  files.writeDurably(idFile, encodeText(`${id}\n`));
  files.writeDurably(configFile, encodeText(`${lines.join('\n')}\n`));
  const superDigest = digestId(`${superUser}:${mounted.password('super-password')}`);
  return {
    argv: [
      configFile,
      `-Djava.security.auth.login.config=${jaasFile}`,
      `-Dzookeeper.DigestAuthenticationProvider.superDigest=${superDigest}`,
    ],
    refresh() {
      keys.writeStores();
      return mounted.text('founders') === founders || ownList() !== undefined;
    },
  };
}

/** Probes and Prometheus call the pod's address. `::` would fail on a machine without IPv6. */
function httpAddresses(ip = '0.0.0.0'): string[] {
  if (isIP(ip) === 0) throw new UsageError(`--ip ${ip}: expected an IP address`);
  const any = isIP(ip) === 6 ? '::' : '0.0.0.0';
  return [`admin.serverAddress=${any}`, `metricsProvider.httpHost=${any}`];
}

function idOf(pod: string, mounted: Mounted, idFile: string): number {
  const members = mounted.members();
  const id = members.find((member) => podOf(member) === pod)?.sid;
  if (id === undefined)
    throw new UsageError(
      `${pod} is not among the pods of the chart (${members.map(podOf).join(', ')}). Scale with helm upgrade and ` +
        'replicaCount: kubectl scale does not change the members',
    );
  const written = textOf(idFile)?.trim();
  if (written === undefined || written === String(id)) return id;
  throw new UsageError(
    `${idFile}: the volume belongs to server ${written}, but ${pod} is server ${id}. Put minServerId back, or give ` +
      'the pod its own volume',
  );
}

const textOf = (file: string): string | undefined => (existsSync(file) ? readFileSync(file, 'utf8') : undefined);
