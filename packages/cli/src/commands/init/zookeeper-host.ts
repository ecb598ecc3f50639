// Inspects the local ZooKeeper installation, read-only, and checks that Corral can run with its configuration.

import { existsSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { isSea } from 'node:sea';
import { ConfigError, loadConfig } from '@corral/config';
import type { LoadedConfig } from '@corral/config';
import { lookUpOwnHost, reviewConfig, reviewSetting } from '@corral/doctor';
import { ProblemsFound, UsageError } from '../../lib/exit-codes.ts';
import { changedDefaults } from '../migrate/defaults.ts';
import { settingsIn } from '../../installation/files.ts';
import { accountIn, inspectAdvice, inspectInstallation, ownerOf } from '../../installation/inspect.ts';
import type { InspectOptions, Inspected } from '../../installation/inspect.ts';
import { serverEnv } from '../../installation/installation.ts';
import type { Context } from '../../lib/context.ts';

export interface Host {
  readonly configFile: string;
  readonly loaded: LoadedConfig;
  readonly cwd: string;
  /** The owner of the data: names, or numeric ids if they have no name. */
  readonly user: string;
  readonly group: string;
  /** The command that starts this installation of Corral. */
  readonly program: readonly string[];
  readonly source: string;
  /** The `-D` arguments that have an effect. They may hold secrets. */
  readonly properties: readonly string[];
  /** The Java system properties that Corral keeps, for display: `key=value`, with secrets masked. */
  readonly kept: readonly string[];
  readonly changes: readonly string[];
}

const notSeen =
  'no running ZooKeeper was found, so arguments in its unit or in other scripts are lost: run this as root while it runs';

/**
 * Inspects the local ZooKeeper installation; throws ProblemsFound if Corral cannot replace it. If `jvmFlags` is given,
 * ZooKeeper's JVM arguments are not auto-detected.
 */
export async function examineHost(file: string, options: InspectOptions, context: Context): Promise<Host> {
  const { PATH, HOME, USER } = context.env;
  const configFile = resolve(file);
  if (!statSync(configFile).isFile()) throw new UsageError(`--from ${file}: expected a zoo.cfg, which is a file`);
  const env = options.runStartFiles === true ? { PATH, HOME, USER } : {};
  const java = await inspectInstallation(configFile, { env, cwd: '/' }, options);
  const own = { env: context.env, cwd: process.cwd() };
  // Relative paths must hold in the working directory of the unit.
  context.enter?.({ ...own, cwd: java.cwd });
  return hostOf(configFile, java, options).finally(() => context.enter?.(own));
}

async function hostOf(configFile: string, java: Inspected, options: InspectOptions): Promise<Host> {
  const { cwd, unread, logDir, startFile } = java;
  refuse(
    java.doubts.length === 0 ? [] : [...java.doubts, `${inspectAdvice}. Or give Java's -D arguments with --jvm-flags`],
  );
  const words = java.applied.map(({ text }) => text);
  if (java.env['ZOO_DATADIR_AUTOCREATE_DISABLE']) words.unshift('-Dzookeeper.datadir.autocreate=false');
  const flags = words.filter((flag) => flag.startsWith('-D'));
  const inputWith = (some: readonly string[]) => ({
    argv: [configFile],
    env: serverEnv({ env: {}, applied: some.map((text) => ({ text, where: java.source })), unread, logDir, startFile }),
    cwd,
  });
  const { auditFile, jaasProperties = {} } = configOf(inputWith(flags));
  // The unit does not know ZooKeeper's log directory.
  if (auditFile !== undefined && dirname(auditFile) === logDir) flags.push(`-Dzookeeper.audit.file=${auditFile}`);
  const inJaas = Object.keys(jaasProperties);
  const all = flags.map((flag) => reviewed(flag, inJaas));
  const used = all.filter(({ level }) => level !== 'note');
  refuse(
    used.flatMap(({ flag, key }) =>
      /[\s\p{Cc}]/u.test(flag)
        ? [`the value of ${key} contains white space: set it in zoo.cfg, and leave it out of --jvm-flags`]
        : [],
    ),
  );
  const properties = used.map(({ flag }) => flag);
  await lookUpOwnHost(inputWith(properties));
  // Also validate the JVM flags that Corral drops: one may be a misplaced security setting, which must be an error.
  load(inputWith(flags));
  const { loaded, notes } = load(inputWith(properties));
  const owner = ownerOf(loaded.config.dataDir)!;
  const set = [...settingsIn(configFile), ...used].map(({ key }) => key);
  const machine = words.filter((flag) => flag.startsWith('-X')).map((flag) => flag.split('=')[0]);
  const [user, group] = [nameIn('/etc/passwd', owner.uid), nameIn('/etc/group', owner.gid)];
  const program = [process.execPath, ...(isSea() ? [] : [process.argv[1]])];
  const changes = [
    `the server is ${program.join(' ')}, which ${user} must be able to run`,
    ...(!java.isRunning && options.jvmFlags === undefined ? [notSeen] : []),
    ...notes,
    ...Object.keys(java.env)
      .filter((name) => name.startsWith('KRB5'))
      .map((name) => `${name} is left out: add it to corral.env`),
    ...all.filter(({ level }) => level === 'note').map(({ key, reason }) => `-D${key} is left out: ${reason}`),
    ...(machine.length === 0 ? [] : [`Corral needs none of these options of Java: ${machine.join(' ')}`]),
    ...changedDefaults(new Set(set)),
    'the log goes to the journal (journalctl -u corral), and there is no JMX',
    ...(owner.uid === 0 ? ['root owns the data, so Corral runs as root, though without any capability'] : []),
  ];
  const kept = used.map(({ key, value }) => `${key}=${value}`);
  return { configFile, loaded, cwd, user, group, program, source: java.source, properties, kept, changes };
}

function configOf(input: Parameters<typeof loadConfig>[0]): Partial<LoadedConfig['config']> {
  try {
    return loadConfig(input).config;
  } catch {
    return {}; // `load` reports it
  }
}

function reviewed(flag: string, inJaas: readonly string[]) {
  const [key, ...value] = flag.slice(2).split('=');
  if (inJaas.includes(key)) return { key, value: '[secret]', fallback: null, level: 'ok' as const, reason: null, flag };
  return { ...reviewSetting('property', key, value.join('=')), key: key.replace(/^zookeeper\./, ''), flag };
}

/** Runs the server's startup checks, including those of key stores and JAAS files. */
function load(input: Parameters<typeof loadConfig>[0]): { loaded: LoadedConfig; notes: string[] } {
  try {
    const loaded = loadConfig(input);
    const missing = [...new Set([loaded.config.dataDir, loaded.config.dataLogDir])].filter((dir) => !existsSync(dir));
    refuse(
      missing.map((dir) => `${dir} does not exist: run this on ZooKeeper's machine, with absolute paths in zoo.cfg`),
    );
    const found = reviewConfig(input);
    const texts = (wanted: string): string[] => found.filter(({ level }) => level === wanted).map(({ text }) => text);
    refuse(texts('problem'));
    return { loaded, notes: texts('note') };
  } catch (error) {
    if (error instanceof ConfigError) refuse(error.problems);
    throw error;
  }
}

function refuse(problems: readonly string[]): void {
  if (problems.length > 0)
    throw new ProblemsFound(['Corral cannot take over yet, and nothing was written:', ...problems].join('\n  '));
}

const nameIn = (file: string, id: number): string => accountIn(file, id)?.[0] ?? String(id);
