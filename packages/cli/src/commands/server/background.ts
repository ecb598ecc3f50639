// Starts a detached process, and manages its pid file.

import { spawn } from 'node:child_process';
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { isSea } from 'node:sea';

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
/** Unit of start times in /proc, on every machine that Node supports. */
const ticksPerSecond = 100;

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

/**
 * True if the process is `corral server` or zkServer, and started before the file `writtenAfter` was written. Without
 * /proc, any live process passes.
 */
export function isServer(pid: number, writtenAfter?: string): boolean {
  if (!existsSync('/proc/self/cmdline')) return isAlive(pid);
  try {
    const words = readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0');
    const isThisFile = (word: string): boolean => isSea() && basename(word) === basename(process.execPath);
    const script = words.findIndex(
      (word) => /^(corral|zkServer)(\.(js|sh))?$/.test(basename(word)) || isThisFile(word),
    );
    const isOne = script >= 0 && (basename(words[script]).startsWith('zkServer') || words[script + 1] === 'server');
    return isOne && (writtenAfter === undefined || startedAt(pid) <= statSync(writtenAfter).mtimeMs + startMs);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return false;
    throw error;
  }
}

/** The start time of a process, in Unix milliseconds. */
function startedAt(pid: number): number {
  const boot = Number(/^btime (\d+)$/m.exec(readFileSync('/proc/stat', 'utf8'))?.[1]);
  return (boot + Number(factsOf(pid)[19]) / ticksPerSecond) * 1000;
}

/** The fields of /proc/PID/stat from the state on. The process name before them may contain anything. */
function factsOf(pid: number): string[] {
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
  return stat.slice(stat.lastIndexOf(')') + 2).split(' ');
}

export function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EPERM') return false;
  }
  try {
    // A zombie has exited, but stays listed until its parent reaps it.
    return factsOf(pid)[0] !== 'Z';
  } catch {
    return !existsSync('/proc/self/stat');
  }
}
