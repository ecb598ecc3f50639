// Finds and invokes a user's command. Node cannot spawn a batch file such as npm.cmd, so on Windows cmd.exe runs it.

import { statSync } from 'node:fs';
import { delimiter, join, resolve } from 'node:path';
import { isWindows } from './system.ts';

type Env = Readonly<Record<string, string | undefined>>;

/** The arguments of `spawn`. */
export interface Invocation {
  readonly words: readonly string[];
  readonly env: Env;
  readonly windowsVerbatimArguments?: boolean;
}

export const defaultEditor = (): string => (isWindows() ? 'notepad' : 'vi');

/** Names of variables ignore case on Windows, but those of a copied environment do not. */
const variable = (env: Env, name: string): string | undefined =>
  Object.entries(env).find(([key]) => key.toUpperCase() === name)?.[1];

/** Searches PATH as a shell does. */
export function findCommand(command: string, env: Env): { file: string } | { error: 'EACCES' | 'ENOENT' } {
  const found = (isWindows() ? windowsCandidates(command, env) : posixCandidates(command, env)).flatMap((file) => {
    try {
      return [{ file, stat: statSync(file) }];
    } catch {
      return [];
    }
  });
  const program = found.find(({ stat }) => stat.isFile() && (isWindows() || (stat.mode & 0o111) !== 0));
  return program ? { file: program.file } : { error: found.length > 0 ? 'EACCES' : 'ENOENT' };
}

const posixCandidates = (command: string, { PATH = '/bin:/usr/bin' }: Env): string[] =>
  command.includes('/') ? [command] : PATH.split(delimiter).map((dir) => join(dir || '.', command));

function windowsCandidates(command: string, env: Env): string[] {
  const extensions = /\.(com|exe|bat|cmd)$/i.test(command) ? [''] : ['.com', '.exe', '.bat', '.cmd'];
  const path = /[\\/]/.test(command) ? [] : (variable(env, 'PATH') ?? '').replaceAll('"', '').split(delimiter);
  return [...path.filter(Boolean), '.'].flatMap((dir) => extensions.map((one) => resolve(dir, command + one)));
}

/** Runs a program with literal arguments. */
export function invocationOf(words: readonly string[], env: Env): Invocation {
  const found = isWindows() && findCommand(words[0], env);
  if (found === false || 'error' in found) return { words, env };
  const resolved = [found.file, ...words.slice(1)];
  return /\.(bat|cmd)$/i.test(found.file) ? shellInvocation('', resolved, env) : { words: resolved, env };
}

/** Runs a line of sh or cmd.exe, with literal arguments appended. */
export function shellInvocation(script: string, args: readonly string[], env: Env): Invocation {
  if (!isWindows()) return { words: ['sh', '-c', args.length > 0 ? `${script} "$@"` : script, 'sh', ...args], env };
  if (/%CORRAL_PATH[%:]/i.test(script))
    throw new Error('cmd.exe would execute a node name in %CORRAL_PATH%; read the variable inside your program');
  // cmd.exe has no escape for % inside quotes, but it does not expand the value of a variable again.
  const line = args.length > 0 ? `${script} %CORRAL_ARGUMENTS%`.trimStart() : script;
  return {
    words: [variable(env, 'COMSPEC') ?? 'cmd.exe', '/d', '/v:off', '/s', '/c', `"${line}"`],
    env: { ...env, CORRAL_ARGUMENTS: args.map(cmdQuote).join(' ') },
    windowsVerbatimArguments: true,
  };
}

function cmdQuote(word: string): string {
  if (/[\r\n]/.test(word)) throw new Error('an argument of a batch file cannot contain a line break');
  if (/^[\w.:/\\@+-]+$/.test(word)) return word;
  return `"${word.replaceAll(/\\+(?="|$)/g, '$&$&').replaceAll('"', '""')}"`;
}
