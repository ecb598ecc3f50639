// The server that runs on a configuration now, and that its next start replaces: ZooKeeper, or Corral before a restart.

import { readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { refusalIn } from '@corral/admin-client';
import type { Config, LoadedConfig } from '@corral/config';
import type { User } from '@corral/platform';
import { dataDirHolder } from '@corral/storage';
import { askSrvr, portOf } from '../../admin-client/local-server.ts';
import { apacheOn, runningOn } from '../../installation/inspect.ts';
import { attempt, processesOf, zooKeeperProcesses } from '../../installation/java-process.ts';
import type { JavaProcess } from '../../installation/java-process.ts';
import { listensOn } from '../../installation/listeners.ts';

const queryMs = 3000;

/** An answer to `srvr`. */
export interface Answer {
  /** The 9 of ZooKeeper 3.9; undefined for Corral, and for a server that does not serve. */
  readonly minor: number | undefined;
  readonly isServing: boolean;
  readonly zxid: bigint | undefined;
  readonly isObserver: boolean;
}

export interface OldServer {
  /** Undefined if it belongs to another user or container, or the system has no /proc. */
  readonly pid: number | undefined;
  readonly user: User | undefined;
  /** It is Corral, and holds the lock of the configured dataDir. */
  readonly holdsLock: boolean;
  /** What the configured client port says. That also shows a server whose process is hidden. */
  readonly answer: Answer | undefined;
}

/** Undefined if there is no sign of a server. */
export async function findOldServer({ config, configFile }: LoadedConfig): Promise<OldServer | undefined> {
  const holder = await lockHolder(config.dataDir);
  const pid = (holder ?? apacheOf(config, configFile!))?.pid;
  const answer = await ask(config);
  if (holder === undefined && pid === undefined && answer === undefined) return undefined;
  return { pid, user: pid === undefined ? undefined : userOf(pid), holdsLock: holder !== undefined, answer };
}

/** One that has only the file or the port in common may have other data, which the comparison then shows. */
function apacheOf(config: Config, configFile: string): JavaProcess | undefined {
  const { host, port } = portOf(config);
  const hasPort = ({ pid }: JavaProcess): boolean => listensOn(pid, port, isIP(host) === 0 ? undefined : host);
  const onData = runningOn(configFile) ?? apacheOn(config.dataDir);
  return onData ?? processesOf(configFile).at(0) ?? zooKeeperProcesses().find(hasPort);
}

/** Undefined also for a directory that cannot be opened, which the rehearsal reports. */
export async function lockHolder(dir: string): Promise<{ readonly pid: number | undefined } | undefined> {
  return (await dataDirHolder(dir).catch(() => undefined)) ?? undefined;
}

/** Undefined unless ZooKeeper or Corral answers. */
export async function ask(config: Config): Promise<Answer | undefined> {
  const text = await askSrvr(config, queryMs).catch(() => '');
  const isServing = text.startsWith('Zookeeper version: ');
  if (!isServing && refusalIn(text) !== 'not serving') return undefined;
  const minor = /^Zookeeper version: 3\.(\d+)(?!.*corral)/.exec(text)?.[1];
  const zxid = /^Zxid: (0x[\da-f]+)$/m.exec(text)?.[1];
  return {
    minor: minor === undefined ? undefined : Number(minor),
    isServing,
    zxid: zxid === undefined ? undefined : BigInt(zxid),
    isObserver: /^Mode: observer$/m.test(text),
  };
}

function userOf(pid: number): User | undefined {
  const status = attempt(() => readFileSync(`/proc/${pid}/status`, 'utf8'));
  if (status === undefined) return undefined;
  const ids = (name: string): number[] =>
    new RegExp(`^${name}:(.*)`, 'm').exec(status)?.[1].match(/\d+/g)?.map(Number) ?? [];
  return { uid: ids('Uid')[1], gid: ids('Gid')[1], groups: ids('Groups') };
}
