// Evaluates an installation's start files: in bash where that is allowed and possible, and otherwise by parsing.

import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isWindows } from '@corral/platform';
import { getBOMEncoding } from '@corral/text';
import type { ProcessState } from '../lib/context.ts';
import type { ShellState } from './bash.ts';
import { codeOf, debianFilesIn, defaultConfDir, physical, startFilesIn, textOf, zkEnvOf, locate } from './files.ts';
import { optionVariables } from './java-options.ts';
import { readAssignments, unknown } from './shell-assignments.ts';

export interface Start extends ProcessState {
  /** `service` is a server that may also be started by Debian's init script. */
  readonly role: 'server' | 'service' | 'client';
  readonly binDir?: string | undefined;
  /** The home directory of Java's user, if that is another user. */
  readonly home?: string | undefined;
  /** Replaces ZOOCFGDIR. */
  readonly confDir?: string | undefined;
  /** The script's arguments, which start files can test. */
  readonly args: readonly string[];
  /** False for commands that only inspect: they often run as root, on files of another user. */
  readonly mayRun: boolean;
}

/** Variables that zkServer.sh uses even if they are not exported. */
export const scriptVariables = ['ZOOPIDFILE', 'ZOO_LOG_DIR', 'ZOO_DATADIR_AUTOCREATE_DISABLE'];

const withoutZkEnv = `
[ ! -f "$ZOOCFGDIR/zookeeper-env.sh" ] || . "$ZOOCFGDIR/zookeeper-env.sh"
ZOOCFG=$ZOOCFGDIR/\${ZOOCFG:-zoo.cfg}
[ ! -f "$ZOOCFGDIR/java.env" ] || . "$ZOOCFGDIR/java.env"`;

const quoted = (text: string): string => `'${text.replaceAll("'", String.raw`'\''`)}'`;

/** Afterwards, the variable ZOOCFG is the path of the default configuration file. */
export async function evaluateStartFiles(start: Start): Promise<ShellState> {
  const { env, cwd, binDir, role } = start;
  const named = start.confDir ?? (env['ZOOCFGDIR'] || undefined);
  const found = named ?? defaultConfDir(binDir, env);
  if (found === undefined) return { env, cwd, variables: env, files: [], doubts: [] };
  const confDir = locate(cwd, found);
  const script = binDir === undefined ? undefined : zkEnvOf(binDir);
  // Debian's zkEnv.sh is a link to the file `environment` of one fixed directory, which would override --config.
  const zkEnv = start.confDir !== undefined && physical(script ?? '').endsWith('/environment') ? undefined : script;
  const debian = role === 'service' ? debianFilesIn(confDir) : [];
  const files = [...debian, ...(zkEnv === undefined ? [] : [zkEnv]), ...startFilesIn(confDir)];
  const places = binDir === undefined ? {} : { ZOOBIN: binDir, ZOOBINDIR: binDir, ZOOKEEPER_PREFIX: `${binDir}/..` };
  const parsed = (): ShellState => parse(start, { ...places, ZOOCFGDIR: confDir }, debian, zkEnv);
  if (!start.mayRun || files.length === 0) return parsed();
  const misread = files.find(isMisreadByBash);
  if (misread !== undefined)
    return explained(parsed(), `bash cannot run ${misread}: save it as UTF-8 with LF line ends and no BOM`);
  // A distribution's zkEnv.sh may have its own default directory.
  const preset = { ...places, ...((zkEnv === undefined || named !== undefined) && { ZOOCFGDIR: confDir }) };
  const commands = [
    ...debian.map((file) => `ZOOCFGDIR=${quoted(confDir)}; . ${quoted(file)}`),
    ...Object.entries(preset).map(([name, value]) => `${name}=${quoted(value)}`),
    zkEnv === undefined ? withoutZkEnv : `. ${quoted(zkEnv)}`,
  ].join('\n');
  const args = [join(binDir ?? '', role === 'client' ? 'zkCli.sh' : 'zkServer.sh'), ...start.args];
  const { runInBash } = await import('./bash.ts');
  // On Windows, bash would report paths that Node cannot open.
  const state = isWindows() ? undefined : await runInBash({ commands, args, env, cwd, subject: files.join(', ') });
  return state ?? explained(parsed(), 'without bash, start files may only assign variables');
}

function isMisreadByBash(file: string): boolean {
  if (textOf(file) === '') return false;
  const bytes = readFileSync(file);
  return getBOMEncoding(bytes) !== null || bytes.includes('\r') || bytes.includes(0);
}

const explained = (state: ShellState, reason: string): ShellState =>
  state.doubts.length === 0 ? state : { ...state, doubts: [...state.doubts, reason] };

function parse(
  { env, cwd }: Start,
  preset: ProcessState['env'],
  debian: readonly string[],
  zkEnv: string | undefined,
): ShellState {
  const initial = { ...Object.fromEntries(optionVariables.map((name) => [name, ''])), ...env, ...preset };
  const variables = new Map(Object.entries(initial).map(([name, value = '']) => [name, value]));
  const exported = new Set(Object.keys(env).filter((name) => env[name] !== undefined));
  const doubts = zkEnv === undefined ? [] : localChanges(zkEnv);
  const files: string[] = [];
  const read = (file: string): void => {
    if (!existsSync(file)) return;
    files.push(file);
    for (const line of readAssignments(textOf(file, doubts), variables, exported).slice(0, 3))
      doubts.push(`${file}:${line} is not a plain variable assignment, so it was not evaluated`);
  };
  const inConfDir = (name: string): string => locate(cwd, variables.get('ZOOCFGDIR')!, name);
  debian.forEach(read);
  variables.set('ZOOCFGDIR', preset['ZOOCFGDIR']!);
  read(inConfDir('zookeeper-env.sh'));
  variables.set('ZOOCFG', inConfDir(variables.get('ZOOCFG') || 'zoo.cfg'));
  read(inConfDir('java.env'));
  for (const [name, value] of variables) {
    if (!value.includes(unknown)) continue;
    if (/^(ZOOCFG|KRB5|ZOO_DATADIR_)/.test(name)) doubts.push(`${name} in ${files.join(' or ')} cannot be evaluated`);
    if (!optionVariables.includes(name)) variables.set(name, env[name] ?? '');
  }
  const all = Object.fromEntries(variables);
  return {
    env: Object.fromEntries([...exported].map((name) => [name, all[name]])),
    cwd,
    variables: all,
    files,
    doubts,
  };
}

const mayConfigure = /JVMFLAGS|JAVA_\w*OPTIONS|KRB5|ZOOCFG(DIR)?=|(^|[;&|]\s*|(then|do)\s+)(\.|source|cd|eval)\s/;
const stockLines = [
  /^export (SERVER|CLIENT)_JVMFLAGS="-Xmx\S+ \$\1_JVMFLAGS"$/,
  /^\. "\$\{?ZOOCFGDIR\}?\/(zookeeper-env\.sh|java\.env)"$/,
  /^ZOOCFGDIR="?\$(1|confdir|ZOOBINDIR\/\.\.\/(conf|etc\/zookeeper))"?$/,
  /^ZOOCFG="?(zoo\.cfg|\$\{ZOOCFG:-zoo\.cfg\}|\$ZOOCFGDIR\/\$ZOOCFG)"?$/,
];

/** zkEnv.sh is too complex to parse, but `parse` has the effect of an unchanged one. */
function localChanges(zkEnv: string): string[] {
  const doubts: string[] = [];
  const at = codeOf(zkEnv, doubts).findIndex(
    (line) => mayConfigure.test(line) && !stockLines.some((stock) => stock.test(line)),
  );
  return at < 0 ? doubts : [`${zkEnv}:${at + 1} differs from Apache's script, and was not evaluated`];
}
