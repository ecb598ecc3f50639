// Finds the settings that belong to a zoo.cfg, for commands that start no server.

import { existsSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { reviewLines } from '@corral/server';
import type { JavaOption } from '@corral/server';
import type { ProcessState } from '../lib/context.ts';
import { debianFilesIn, physical, startFilesIn, textOf } from './files.ts';
import { readInstallation, withOptions } from './installation.ts';
import type { Installation } from './installation.ts';
import { expandOptions, propertiesOf, splitFlags } from './java-options.ts';
import { openFilesOf, processesOf } from './java-process.ts';
import type { JavaProcess } from './java-process.ts';
import { withImplied } from './java-security.ts';
import { isStock } from './unread.ts';

export interface InspectOptions {
  /** Replaces all other sources. */
  readonly jvmFlags?: string | undefined;
  readonly runStartFiles?: boolean | undefined;
}

export interface Inspected extends Installation {
  /** The origin of the options, for display. */
  readonly source: string;
  readonly isRunning: boolean;
}

export const inspectAdvice =
  "Run this as root while ZooKeeper runs, or as ZooKeeper's user with --run-start-files, which executes them";

/** Prefers a running ZooKeeper to the start files. Flags in `own.env` add to either. */
export async function inspectInstallation(
  configFile: string,
  own: ProcessState,
  options: InspectOptions,
): Promise<Inspected> {
  const running = runningOn(configFile);
  const state = { env: own.env, cwd: running?.cwd ?? own.cwd, variables: {}, files: [], doubts: [] };
  const home = accountIn('/etc/passwd', ownerOf(resolve(state.cwd, dataDirOf(configFile)))?.uid)?.[5];
  if (options.jvmFlags !== undefined) {
    const source = '--jvm-flags';
    return { ...(await withOptions(state, splitFlags(options.jvmFlags, source))), source, isRunning: false };
  }
  if (running !== undefined && options.runStartFiles !== true) {
    const source = `the running ZooKeeper (process ${running.pid})`;
    const flags = running.flags.map((text) => ({ text, where: source }));
    const added = ['SERVER_JVMFLAGS', 'JVMFLAGS'].flatMap((name) => splitFlags(own.env[name], name));
    const found = await withOptions({ ...state, env: { ...own.env, ...running.env } }, [...flags, ...added], home);
    return { ...found, unread: [...found.unread, ...lostAuditFile(running, found)], source, isRunning: true };
  }
  const confDir = confDirOf(configFile);
  const prefix = usualConfDir.exec(confDir)?.[1];
  const binDir = prefix ? join(prefix, 'bin') : undefined;
  const found = await readInstallation({
    ...state,
    role: 'service',
    confDir,
    binDir,
    home,
    args: ['start'],
    mayRun: options.runStartFiles === true,
  });
  const source = found.files.join(', ') || `nowhere: ${confDir} has no start files`;
  return { ...found, unread: [...found.unread, ...lostByRestart(configFile, found)], source, isRunning: false };
}

const usualConfDir = /^(.*?)[\\/](etc[\\/]zookeeper|conf[^\\/]*)$/;

/** For conf/n1/zoo.cfg, zkServer.sh reads the start files in conf, unless it is given that directory. */
function confDirOf(configFile: string): string {
  const own = dirname(configFile);
  const hasOwn = usualConfDir.test(own) || [...debianFilesIn(own), ...startFilesIn(own)].length > 0;
  return !hasOwn && usualConfDir.test(dirname(own)) ? dirname(own) : own;
}

const dataDirOf = (configFile: string): string =>
  reviewLines(textOf(configFile))?.findLast(({ key }) => key === 'dataDir')?.value ?? '';

/** Trusts only a process of the data's owner. Another user could fake one to inject a superuser. */
const runningOn = (configFile: string): JavaProcess | undefined =>
  processesOf(configFile).find(({ uid, cwd }) => uid === ownerOf(resolve(cwd, dataDirOf(configFile)))?.uid);

/** The properties of a running ZooKeeper that `next` does not repeat, such as those from the shell that started it. */
export function lostByRestart(configFile: string, next: Installation): JavaOption[] {
  const running = runningOn(configFile);
  if (running === undefined) return [];
  const where = `an option of the running ZooKeeper (process ${running.pid})`;
  const flags = running.flags.map((text) => ({ text, where }));
  const kept = propertiesOf(next.applied);
  return [...propertiesOf(withImplied(expandOptions(flags, running, []), running.cwd))]
    .filter(([key, value]) => kept.get(key) !== value)
    .map(([key, value]) => ({ text: `-D${key}=${value}`, where }))
    .filter(({ text }) => !isStock(text))
    .concat(lostAuditFile(running, next));
}

/** With Apache's own logback.xml, this file is in the working directory, where `next` does not look. */
function lostAuditFile(running: JavaProcess, next: Installation): JavaOption[] {
  const audit = openFilesOf(running).find((file) => file.endsWith('/zookeeper_audit.log'));
  if (audit === undefined || propertiesOf(next.applied).has('zookeeper.audit.file')) return [];
  if (dirname(audit) === physical(next.logDir ?? '')) return [];
  return [
    {
      text: `-Dzookeeper.audit.file=${audit}`,
      where: `the log configuration of the running ZooKeeper (process ${running.pid})`,
    },
  ];
}

/** The fields of a user in /etc/passwd, or of a group in /etc/group. */
export function accountIn(file: string, id: number | undefined): string[] | undefined {
  const rows = existsSync(file) ? readFileSync(file, 'utf8').split('\n') : [];
  return rows.map((row) => row.split(':')).find((row) => row[2] === String(id));
}

/** The owner of ZooKeeper's data. Prefers that of version-2, since dataDir may be a mount point owned by root. */
export const ownerOf = (dataDir: string): { readonly uid: number; readonly gid: number } | undefined =>
  [join(dataDir, 'version-2'), dataDir]
    .filter(existsSync)
    .map((dir) => statSync(dir))
    .at(0);
