// Finds the settings that belong to a zoo.cfg, for commands that start no server.

import { existsSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import type { JavaOption } from '@corral/config';
import type { ProcessState } from '../lib/context.ts';
import { debianFilesIn, locate, physical, settingsIn, startFilesIn } from './files.ts';
import { readInstallation, withOptions } from './installation.ts';
import type { Installation } from './installation.ts';
import { expandOptions, propertiesOf, splitFlags } from './java-options.ts';
import { openFilesOf, processesOf, zooKeeperProcesses } from './java-process.ts';
import type { JavaProcess } from './java-process.ts';
import { withImplied } from './java-security.ts';
import { isStock } from './unread.ts';

export interface InspectOptions {
  /** Replaces all other sources. */
  readonly jvmFlags?: string | undefined;
  readonly runStartFiles?: boolean | undefined;
  /** The start files begin in this working directory, as in zkServer, and not in that of a running ZooKeeper. */
  readonly isStartedHere?: boolean | undefined;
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
  const cwd = options.isStartedHere === true ? own.cwd : (running?.cwd ?? own.cwd);
  const state = { env: own.env, cwd, variables: {}, files: [], doubts: [] };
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
    const unread = [...compareWithRunning(found.unread, configFile, state.cwd), ...lostAuditFile(running, found)];
    return { ...found, unread, source, isRunning: true };
  }
  const confDir = confDirOf(configFile);
  const found = await readInstallation({
    ...state,
    role: 'service',
    confDir,
    binDir: binDirBeside(configFile),
    home,
    args: ['start'],
    mayRun: options.runStartFiles === true,
  });
  const source = found.files.join(', ') || `nowhere: ${confDir} has no start files`;
  const unread = [...compareWithRunning(found.unread, configFile, found.cwd), ...lostByRestart(configFile, found)];
  return { ...found, unread, source, isRunning: false };
}

const usualConfDir = /^(.*?)[\\/](etc[\\/]zookeeper|conf[^\\/]*)$/;

/** For conf/n1/zoo.cfg, zkServer.sh reads the start files in conf, unless it is given that directory. */
function confDirOf(configFile: string): string {
  const own = dirname(configFile);
  const hasOwn = usualConfDir.test(own) || [...debianFilesIn(own), ...startFilesIn(own)].length > 0;
  return !hasOwn && usualConfDir.test(dirname(own)) ? dirname(own) : own;
}

export function binDirBeside(configFile: string): string | undefined {
  const prefix = usualConfDir.exec(confDirOf(configFile))?.[1];
  return prefix ? join(prefix, 'bin') : undefined;
}

const dataDirOf = (configFile: string): string =>
  settingsIn(configFile).findLast(({ key }) => key === 'dataDir')?.value ?? '';

/** Trusts only a process of the data's owner. Another user could fake one to inject a superuser. */
export const runningOn = (configFile: string): JavaProcess | undefined =>
  processesOf(configFile).find(({ uid, cwd }) => uid === ownerOf(resolve(cwd, dataDirOf(configFile)))?.uid);

/** The ZooKeeper that root or the data's owner runs on this directory, with any configuration file. */
export const apacheOn = (dataDir: string): JavaProcess | undefined =>
  zooKeeperProcesses().find(({ uid, cwd, configFile }) => {
    if (uid !== 0 && uid !== ownerOf(dataDir)?.uid) return false;
    const named = dataDirOf(configFile);
    return named !== '' && physical(resolve(cwd, named)) === physical(dataDir);
  });

export function optionsOf(running: JavaProcess): JavaOption[] {
  const where = `an option of the running ZooKeeper (process ${running.pid})`;
  const flags = running.flags.map((text) => ({ text, where }));
  return withImplied(expandOptions(flags, running, []), running.cwd).map((one) => ({ ...one, where }));
}

/** Marks the unread options that a running ZooKeeper has. A script may set others in a branch that was not taken. */
export function compareWithRunning(
  unread: readonly JavaOption[],
  configFile: string | undefined,
  cwd: string,
): readonly JavaOption[] {
  if (unread.length === 0 || configFile === undefined) return unread;
  const running = apacheOn(resolve(cwd, dataDirOf(locate(cwd, configFile))));
  if (running === undefined) return unread;
  const properties = propertiesOf(optionsOf(running));
  return unread.map((option) => {
    const [key, value] = [...propertiesOf([option])].at(0) ?? ['', ''];
    const actual = properties.get(key);
    // A variable or a command may stand for any value.
    if (actual !== undefined && /[$`]/.test(value)) return { ...option, isInEffect: true };
    return { ...option, isInEffect: actual === value };
  });
}

const ignoredByApache = 'zookeeper.requireClientAuthScheme';

/** The properties of a running ZooKeeper that `next` does not repeat, such as those from the shell that started it. */
export function lostByRestart(configFile: string, next: Installation): JavaOption[] {
  const running = runningOn(configFile);
  if (running === undefined) return [];
  const options = optionsOf(running);
  const own = options.filter(({ isShared }) => isShared !== true);
  const kept = propertiesOf(next.applied);
  const lost = [...propertiesOf(own)]
    .filter(([key, value]) => kept.get(key) !== value && key !== ignoredByApache)
    .map(([key, value]) => ({ text: `-D${key}=${value}`, where: own[0].where }))
    .filter(({ text }) => !isStock(text));
  // The values of the JVM's TLS restrictions must not be copied: one of them lists what is forbidden.
  const restrictions = options.filter(({ isShared }) => isShared === true);
  return [...lost, ...restrictions, ...lostAuditFile(running, next)].map((one) => ({ ...one, isInEffect: true }));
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
      isInEffect: true,
    },
  ];
}

/** The fields of a user in /etc/passwd, or of a group in /etc/group. */
export function accountIn(file: string, id: number | undefined): string[] | undefined {
  const rows = existsSync(file) ? readFileSync(file, 'utf8').split('\n') : [];
  return rows.map((row) => row.split(':')).find((row) => row[2] === String(id));
}

/** The directory that shows who owns the data. Prefers version-2, since dataDir may be a mount point owned by root. */
export const ownedDir = (dataDir: string): string | undefined => [join(dataDir, 'version-2'), dataDir].find(existsSync);

export function ownerOf(dataDir: string): { readonly uid: number; readonly gid: number } | undefined {
  const dir = ownedDir(dataDir);
  return dir === undefined ? undefined : statSync(dir);
}
