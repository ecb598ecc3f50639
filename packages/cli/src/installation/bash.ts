// Runs start files in bash, as ZooKeeper's scripts do, and reports the state that Java would inherit.

import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import type { Env, ProcessState } from '../lib/context.ts';
import { UsageError } from '../lib/exit-codes.ts';
import { encodingDoubts, locate, textOf } from './files.ts';
import { commandAsOption, sourcing } from './unread.ts';

export interface ShellState extends ProcessState {
  /** All shell variables. `env` has only the exported ones. */
  readonly variables: Env;
  /** The files that were sourced. */
  readonly files: readonly string[];
  /** Reasons why a setting may be missing. */
  readonly doubts: readonly string[];
  /** The output of the files, with harmless errors as `warning:` lines; undefined if they were only parsed. */
  readonly output?: string;
}

interface Run extends ProcessState {
  readonly commands: string;
  /** `$0` and the positional parameters. */
  readonly args: readonly string[];
  /** The files to name in an error. */
  readonly subject: string;
}

const timeoutMs = 60_000;
const outputLengthMax = 1 << 22;

// Must work in macOS's bash 3.2. `cat` turns Node's socket into a pipe, which `>/dev/stderr` needs. The function `type`
// lets zkEnv.sh pass on a machine without Java.
const program = (commands: string, mark: string): string => `
exec 117> >(command -p cat); exec >&117 2>&117
type() { [ "$*" = '-p java' ] || builtin type "$@"; }
_corral_last= _corral_files=
set -T
trap '[ "\${BASH_SOURCE-}" = "$_corral_last" ] || { _corral_last=\${BASH_SOURCE-}; _corral_files+="$_corral_last
"; }' DEBUG
${commands}
{ trap - DEBUG; set +euxv; } 2>/dev/null
unset IFS
{
  printf '%s\\0' ${mark} "$(pwd -P)" "$(umask)" "$_corral_files" "$(compgen -e)"
  for _corral_name in $(compgen -v -X 'BASH*'); do printf '%s=%s\\0' "$_corral_name" "\${!_corral_name}"; done
  printf '%s\\0' ${mark}
} >&117`;

/** A message of bash itself, which then skips a command or the rest of a file. */
const shellError = /^(.+?): (?:\w+: )?line (\d+): (?!ulimit:|warning:)(.*)\n/gm;

/** Undefined if there is no bash. Throws UsageError if the files do not run to their end. */
export async function runInBash(run: Run): Promise<ShellState | undefined> {
  const mark = randomUUID();
  const parts = await capture(run, mark);
  if (parts === undefined) return undefined;
  const doubts: string[] = [];
  const output = parts[0].replace(shellError, (_, file: string, line: string, message: string) => {
    // Omit source text, which may hold a password.
    if (message.startsWith('`')) return '';
    const text = `${file}:${line}: ${message.replace(/=.*(?=: )|=.*/, '=…')}`;
    if (!mayLoseSetting(message, textOf(locate(run.cwd, file)), Number(line))) return `warning: ${text}\n`;
    doubts.push(text);
    return '';
  });
  if (parts.length < 3)
    throw new UsageError(
      [`${run.subject}: a start file ended the shell`, ...doubts, output.slice(-1000)].join('\n').trim(),
    );
  const [cwd, umask, files, exported, ...pairs] = parts[1].split('\0');
  const variables = Object.fromEntries(pairs.map((pair) => pair.split(/=([^]*)/, 2) as [string, string]));
  // Bash passes on names such as `a.b` without listing them.
  const foreign = Object.entries(run.env).filter(([name]) => /\W/.test(name));
  const env = Object.fromEntries([...foreign, ...exported.split('\n').map((name) => [name, variables[name]] as const)]);
  const sourced = files.split('\n').filter((file) => !['', 'environment', 'main', run.args[0]].includes(file));
  const read = [...new Set(sourced.map((file) => locate(run.cwd, file)))];
  return {
    env: { ...env, LANGUAGE: run.env['LANGUAGE'] },
    cwd,
    umask: parseInt(umask, 8),
    variables,
    files: read,
    doubts: [...doubts, ...read.flatMap((file) => encodingDoubts(file))],
    output,
  };
}

/** True if bash skipped text or a sourced file, or if the failed command was to supply options. */
function mayLoseSetting(message: string, script: string, line: number): boolean {
  const code = (script.split('\n')[line - 1] ?? '').trim();
  if (script === '' || /syntax error|unexpected EOF|bad substitution|error token|(^|[\s`])-D/.test(message))
    return true;
  return commandAsOption.test(code) || (sourcing.test(code) && !message.endsWith('command not found'));
}

/** Returns the output, split at the marks. Does not wait for its end, which a background job may delay forever. */
function capture({ commands, args, env, cwd, subject }: Run, mark: string): Promise<string[] | undefined> {
  const child = spawn('bash', ['--norc', '-c', program(commands, mark), ...args], {
    cwd,
    env: { ...env, LANGUAGE: 'C' },
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  let timer: NodeJS.Timeout;
  return new Promise<string[] | undefined>((done, reject) => {
    const abort = (state: string): void => {
      child.kill('SIGKILL');
      reject(new UsageError(`${subject}: the start files ${state}`));
    };
    timer = setTimeout(abort, timeoutMs, `did not finish within ${timeoutMs / 1000} s`);
    let text = '';
    const parts = (): string[] => text.split(`${mark}\0`);
    child.stdout.setEncoding('utf8').on('data', (chunk: string) => {
      text += chunk;
      if (text.length > outputLengthMax) abort('printed more than 4 MiB');
      else if (parts().length > 2) done(parts());
    });
    child.on('error', (error: NodeJS.ErrnoException) => (error.code === 'ENOENT' ? done(undefined) : reject(error)));
    child.on('close', () => done(parts()));
  }).finally(() => {
    clearTimeout(timer);
    child.stdout.destroy();
  });
}
