// Finds ZooKeeper's JVM options, in the running process or else in its startup scripts.

import { readFileSync, readdirSync, readlinkSync, realpathSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { reviewSetting } from '@corral/server';
import { isGarbled, notUtf8 } from '@corral/server/text';
import { decodeFile } from '../../lib/user-input.ts';
import { readAssignments, unknown } from './shell-assignments.ts';

export interface Java {
  /** The process or files from which `flags` was read. */
  readonly source: string;
  readonly flags: readonly string[];
  /** Reasons why `flags` may be incomplete. */
  readonly doubts: readonly string[];
}

export interface JavaProcess extends Java {
  readonly uid: number;
  readonly cwd: string;
}

const mainClass = /^org\.apache\.zookeeper\.server\.(quorum\.QuorumPeerMain|ZooKeeperServerMain)$/;
/** The JVM also reads options from these variables: the first two before its command line, the last after it. */
const ownVariables = ['JAVA_TOOL_OPTIONS', 'JDK_JAVA_OPTIONS', '_JAVA_OPTIONS'];

export const wordsOf = (text: string): string[] => text.split(/\s+/).filter((word) => word !== '');

/** Processes whose command line is that of a ZooKeeper with this configuration. Any user can fake one. */
export function processesOf(configFile: string): JavaProcess[] {
  const wanted = realpathSync(configFile);
  const pids = attempt(() => readdirSync('/proc'))?.filter((name) => /^\d+$/.test(name)) ?? [];
  return pids.flatMap((pid) => attempt(() => processOf(pid, wanted)) ?? []);
}

function processOf(pid: string, configFile: string): JavaProcess | undefined {
  const list = (name: string): string[] => readFileSync(`/proc/${pid}/${name}`, 'utf8').split('\0');
  const words = list('cmdline');
  const at = words.findIndex((word) => mainClass.test(word));
  if (at < 0) return undefined;
  const cwd = readlinkSync(`/proc/${pid}/cwd`);
  if (realpathSync(resolve(cwd, words[at + 1])) !== configFile) return undefined;
  // Compare inodes, because a container may have a different file at the same path.
  if (statSync(`/proc/${pid}/root${configFile}`).ino !== statSync(configFile).ino) return undefined;
  const environment = list('environ');
  const [tool, launcher, last] = ownVariables.map((name) =>
    wordsOf(environment.find((entry) => entry.startsWith(`${name}=`))?.slice(name.length + 1) ?? ''),
  );
  const flags = [...tool, ...launcher, ...words.slice(1, at), ...last];
  // Use the real uid: a setuid program runs as its owner, but with arguments chosen by the caller.
  const uid = Number(/^Uid:\s+(\d+)/m.exec(list('status')[0])?.[1]);
  return { source: `the running ZooKeeper (process ${pid})`, flags, doubts: argumentFiles(flags), uid, cwd };
}

const argumentFiles = (flags: readonly string[]): string[] =>
  flags.filter((flag) => flag.startsWith('@')).map((flag) => `Java reads further arguments from ${flag.slice(1)}`);

/** Ignores system errors: a process may exit meanwhile, and only root can read those of other users. */
function attempt<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof Error && 'syscall' in error) return undefined;
    throw error;
  }
}

/** Variables with JVM options. Debian's service uses JAVA_OPTS; zkServer.sh uses SERVER_JVMFLAGS and JVMFLAGS. */
const flagVariables = ['JAVA_OPTS', 'SERVER_JVMFLAGS', 'JVMFLAGS'];
const scriptBytesMax = 1 << 16;

/** Collects JVM options from ZooKeeper's environment scripts: Debian's first, then those that zkEnv.sh reads. */
export function scriptsOf(configFile: string): Java {
  const dir = dirname(configFile);
  const isThere = (file: string): boolean => statSync(file, { throwIfNoEntry: false }) !== undefined;
  const debian = [join(dir, 'environment'), join(dir, '..', '..', 'default', 'zookeeper')];
  const isDebian = isThere(debian[0]);
  const files = [...(isDebian ? debian : []), join(dir, 'zookeeper-env.sh'), join(dir, 'java.env')].filter(isThere);
  const variables = new Map([['ZOOCFGDIR', dir], ...flagVariables.map((name): [string, string] => [name, ''])]);
  const doubts = files.flatMap((file) => {
    const stat = statSync(file);
    if (!stat.isFile() || stat.size > scriptBytesMax) return [`${file} is not a file of at most 64 KiB`];
    const unread = readAssignments(decodeFile(file, readFileSync(file), 'mark'), variables);
    return unread
      .slice(0, 3)
      .map((line) => `${file}:${line} is not a plain variable assignment, so it was not evaluated`);
  });
  const flags = flagVariables.slice(isDebian ? 0 : 1).flatMap((name) => {
    const words = wordsOf(variables.get(name)!);
    if (words.some(mayHideSetting)) doubts.push(`${name} depends on a command, or on a variable that is set elsewhere`);
    if (words.some(isGarbled)) doubts.push(`${name} in ${files.join(' or ')} ${notUtf8}`);
    return words.map((word) => word.replaceAll(unknown, '?'));
  });
  const source = files.length === 0 ? `nowhere: ${dir} has no start files` : files.join(', ');
  return { source, flags, doubts: [...doubts, ...argumentFiles(flags)] };
}

/**
 * True if a JVM argument with an unexpanded shell expression may hide a setting that Corral needs. Heap size and log
 * directory options do not count.
 */
function mayHideSetting(word: string): boolean {
  if (!word.includes(unknown) || word.startsWith('-X')) return false;
  const key = /^-D([\w.-]+)=/.exec(word)?.[1];
  return key === undefined || reviewSetting('property', key, '').level !== 'note';
}
