// Starts a detached process, and manages its pid file.

import { spawn } from 'node:child_process';
import { closeSync, mkdirSync, openSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { isSea } from 'node:sea';
import { acceptsStopRequests, describeProcess, isWindows } from '@corral/platform';

export interface Launched {
  /** Null while the process is running. */
  readonly exitCode: () => number | null;
  /** The spawn error, if any, and the last lines of output. */
  readonly logTail: () => string;
}

interface LaunchOptions {
  readonly cwd: string;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** The file to which stdout and stderr are appended. */
  readonly log: string;
  readonly pidFile: string;
}

const wordsMax = 10;
/** Tolerance when comparing a process's start time with the mtime of its pid file. */
const startMs = 5000;

export const pidFileIn = (dataDir: string, env: LaunchOptions['env']): string =>
  env['ZOOPIDFILE'] || join(dataDir, 'zookeeper_server.pid');

export function launch([command, ...args]: readonly string[], { cwd, env, log, pidFile }: LaunchOptions): Launched {
  for (const file of [log, pidFile]) mkdirSync(dirname(file), { recursive: true });
  const output = openSync(log, 'a');
  const before = statSync(log).size;
  const child = spawn(command, args, { cwd, env: { ...env }, detached: true, stdio: ['ignore', output, output] });
  closeSync(output);
  child.unref();
  let failure = '';
  child.once('error', ({ message }) => (failure = `${message}\n`));
  if (child.pid !== undefined) writeFileSync(pidFile, `${child.pid}\n`);
  return {
    exitCode: () => (failure === '' ? (child.exitCode ?? (child.signalCode === null ? null : 1)) : 1),
    logTail: () => `${failure}${readFileSync(log).subarray(before).toString().split('\n').slice(-wordsMax).join('\n')}`,
  };
}

/** Reads a pid file. Undefined when it does not exist or holds no number. */
export function readPid(file: string): number | undefined {
  try {
    const pid = Number(readFileSync(file, 'utf8'));
    return Number.isSafeInteger(pid) && pid > 0 ? pid : undefined;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}

export const removePid = (file: string): void => rmSync(file, { force: true });

/** True if the process is `corral server` or zkServer, and started before the file `writtenAfter` was written. */
export async function isServer(pid: number, writtenAfter?: string): Promise<boolean> {
  if (isWindows()) return writtenAfter === undefined && acceptsStopRequests(pid);
  const found = describeProcess(pid);
  if (found === undefined) return false;
  const names = found.words.map((word) => basename(word));
  const isCorral = (name: string): boolean =>
    /^corral(\.(m?js|sh))?$/.test(name) || (isSea() && name === basename(process.execPath));
  const isOne = names.some(
    (name, at) => /^zkServer(\.(m?js|sh))?$/.test(name) || (isCorral(name) && found.words[at + 1] === 'server'),
  );
  return isOne && (writtenAfter === undefined || found.startedAt <= statSync(writtenAfter).mtimeMs + startMs);
}
