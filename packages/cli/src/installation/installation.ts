// The settings that a ZooKeeper installation passes to Java, for zkServer, zkCli, doctor and init --from.

import type { JavaOption, JavaOptions } from '@corral/config';
import { notUtf8 } from '@corral/text';
import type { Env } from '../lib/context.ts';
import type { ShellState } from './bash.ts';
import { codeOf, textOf, locate } from './files.ts';
import { expandOptions, propertiesOf, splitFlags } from './java-options.ts';
import { ownHome, securityOptions, withImplied } from './java-security.ts';
import { unknown } from './shell-assignments.ts';
import { evaluateStartFiles, scriptVariables } from './start-files.ts';
import type { Start } from './start-files.ts';
import { editedScripts, foreignVariables, opaqueEdits, propertiesIn, unreadVariables } from './unread.ts';

export interface Installation extends ShellState, JavaOptions {}

/** Throws UsageError if a start file aborts. */
export async function readInstallation(start: Start): Promise<Installation> {
  const doubts = start.role === 'client' ? [] : opaqueEdits(start.binDir);
  // Bitnami's image reads JVMFLAGS_FILE before it calls the scripts.
  const { JVMFLAGS_FILE: flagsFile, ...env } = { ...start.env };
  if (flagsFile) env['JVMFLAGS'] = textOf(locate(start.cwd, flagsFile), doubts);
  const state = await evaluateStartFiles({ ...start, env });
  const { variables, files } = state;
  const isDebian = start.role === 'service' && files.some((file) => file.endsWith('/environment'));
  const names = [
    ...(isDebian ? ['JAVA_OPTS'] : []),
    start.role === 'client' ? 'CLIENT_JVMFLAGS' : 'SERVER_JVMFLAGS',
    'JVMFLAGS',
  ];
  for (const name of names)
    if (variables[name]?.includes('\r') && !env[name]?.includes('\r'))
      doubts.push(`${name} contains a carriage return: save ${files.join(', ')} with LF line ends`);
  const commandLine = names.flatMap((name) => splitFlags(variables[name], name));
  const found = await withOptions(
    { ...state, doubts: [...state.doubts, ...doubts] },
    commandLine,
    start.home ?? ownHome(),
  );
  if (start.role === 'client') return { ...found, unread: editedScripts(start.binDir, 'zkCli') };
  const edits = editedScripts(start.binDir, 'zkServer');
  const scripts = [...new Set(edits.map(({ where }) => where))].flatMap((file) =>
    withImplied(
      edits.filter(({ where }) => where === file),
      state.cwd,
    ),
  );
  const others = unreadVariables(
    foreignVariables.filter((name) => !names.includes(name)),
    variables,
  );
  return {
    ...found,
    unread: [...found.unread, ...others, ...scripts],
    startFile: startFileOf(state),
  };
}

/** The file to which an option can be added. Debian's zkEnv.sh does not read java.env. */
function startFileOf({ files, variables, cwd }: ShellState): string | undefined {
  const zkEnv = files.find((file) => file.endsWith('/zkEnv.sh'));
  if (zkEnv !== undefined && !codeOf(zkEnv).join().includes('java.env')) return zkEnv;
  return variables['ZOOCFGDIR'] ? locate(cwd, variables['ZOOCFGDIR'], 'java.env') : undefined;
}

/** Adds the options of a JVM that is started in this state with this command line. */
export async function withOptions(
  state: ShellState,
  commandLine: readonly JavaOption[],
  home?: string,
): Promise<Installation> {
  const doubts = [...state.doubts];
  const options = expandOptions(commandLine, state, doubts);
  const inFiles = state.files.length === 0 ? '' : ` (see ${state.files.join(', ')})`;
  for (const { text, where } of options) {
    if (await mayHideSetting(text))
      doubts.push(`${where} depends on a command, or on a variable that is set elsewhere${inFiles}`);
    // Node and bash decode a variable themselves. If its text is from a file, a doubt names the line already.
    if (text.includes('\ufffd') && !doubts.some((doubt) => doubt.endsWith(notUtf8)))
      doubts.push(`${where}${inFiles}: ${notUtf8}`);
  }
  const texts = state.files.map((file) => ({ file, code: codeOf(file).join(' ') }));
  const located = options.map(({ text, where }) => {
    const file = texts.findLast(({ code }) => code.includes(text.split('=')[0]))?.file;
    return {
      text: text.replaceAll(unknown, '?'),
      where: /^\w+$/.test(where) ? `${where} (${file ?? 'environment'})` : where,
    };
  });
  const security = securityOptions(located, { ...state, env: state.variables }, home, doubts);
  // Java would take a word with literal quotes for the name of a class.
  const quoted = located.flatMap(({ text, where }) =>
    /^["']/.test(text) ? propertiesIn(text, `a quoted word in ${where}`) : [],
  );
  const env = Object.fromEntries([
    ...Object.entries(state.env).filter(([, value]) => !value?.includes(unknown)),
    ...scriptVariables.map((name) => [name, state.variables[name] || undefined] as const),
  ]);
  return {
    ...state,
    env,
    applied: [...located, ...security.applied],
    unread: [...security.unread, ...quoted],
    doubts: [...new Set(doubts)],
    logDir: logDirOf(state, options),
  };
}

function logDirOf({ variables, cwd }: ShellState, options: readonly JavaOption[]): string | undefined {
  const { ZOO_LOG_DIR: named, ZOOKEEPER_PREFIX: prefix } = variables;
  const dirs = [propertiesOf(options).get('zookeeper.log.dir'), named, prefix && `${prefix}/logs`];
  const dir = dirs.find((one) => one && !one.includes(unknown));
  return dir && locate(cwd, dir);
}

/** True if an unevaluated part of the option may be a setting. Heap sizes and log directories do not count. */
async function mayHideSetting(option: string): Promise<boolean> {
  if (!option.includes(unknown) || /^-(X|javaagent:)/.test(option)) return false;
  const key = /^-D([\w.-]+)=/.exec(option)?.[1];
  if (key === undefined) return true;
  // A JAAS file can refer to any other property.
  if (!key.startsWith('zookeeper.')) return !/^(log4j|logback|java\.rmi|java\.io|com\.sun\.management)/.test(key);
  return (await import('@corral/doctor')).reviewSetting('property', key, '').level !== 'note';
}

/** The environment in which `loadConfig` finds these options, also in a background server. */
export const serverEnv = ({
  env,
  applied,
  unread,
  logDir,
  startFile,
}: Partial<JavaOptions> & { readonly env: Env }): Env => ({
  ...env,
  CORRAL_JAVA_OPTIONS: JSON.stringify({ applied, unread, logDir, startFile }),
});
