// Child processes: run one to its end, or start one in a process group of its own.

import { spawn } from 'node:child_process';
import type {
  ChildProcess,
  ChildProcessWithoutNullStreams,
  SpawnOptions,
  SpawnOptionsWithoutStdio,
} from 'node:child_process';
import { once } from 'node:events';
import { hasCode } from './errors.ts';

export interface RunOptions {
  readonly cwd?: string;
  /** In addition to the environment of this process. */
  readonly env?: Readonly<Record<string, string>>;
  /** Standard input of the command. */
  readonly input?: string;
  readonly timeoutMs?: number;
  /** Kills the command, as the timeout does. */
  readonly signal?: AbortSignal | undefined;
  /** Whether an exit code other than 0 is fine. */
  readonly allowFailure?: boolean;
}

/** Runs a command to its end and returns its output; a failure carries the tail of what it printed. */
export async function run(command: string, args: readonly string[], options: RunOptions = {}): Promise<string> {
  const { cwd, env, input, timeoutMs = 1_800_000, allowFailure = false } = options;
  options.signal?.throwIfAborted();
  const child = start(command, args, { cwd, env: { ...process.env, ...env } });
  let output = '';
  const collect = (chunk: Buffer) => (output += chunk.toString());
  child.stdout.on('data', collect);
  child.stderr.on('data', collect);
  child.stdin.on('error', () => {});
  child.stdin.end(input ?? '');
  const kill = (): void => killGroup(child, 'SIGKILL');
  const timer = setTimeout(kill, timeoutMs);
  options.signal?.addEventListener('abort', kill);
  try {
    const [code, signal] = await ended(child);
    if (code !== 0 && !allowFailure) {
      throw new Error(`${command} ${args.join(' ')} ended with ${signal ?? code}\n${output.slice(-2000)}`);
    }
    return output;
  } finally {
    clearTimeout(timer);
  }
}

/** Resolves with [code, signal]; rejects when the command could not be started at all. */
export function ended(child: ChildProcess): Promise<[code: number | null, signal: NodeJS.Signals | null]> {
  return new Promise((resolve, reject) => {
    child.once('error', reject);
    child.once('close', (code, signal) => resolve([code, signal]));
  });
}

const hasGroups = process.platform !== 'win32';
const live = new Set<ChildProcess>();

/** Starts a long-running child in its own process group; every one still alive dies with this process. */
export function start(
  command: string,
  args: readonly string[],
  options?: SpawnOptionsWithoutStdio,
): ChildProcessWithoutNullStreams;
export function start(command: string, args: readonly string[], options: SpawnOptions): ChildProcess;
export function start(command: string, args: readonly string[], options: SpawnOptions = {}): ChildProcess {
  const child = spawn(command, args, { ...options, detached: hasGroups });
  live.add(child);
  child.once('exit', () => live.delete(child));
  child.once('error', () => live.delete(child));
  return child;
}

export function killGroup(child: ChildProcess, signal: NodeJS.Signals): void {
  if (child.pid === undefined || child.exitCode !== null || child.signalCode !== null) return;
  try {
    process.kill(hasGroups ? -child.pid : child.pid, signal);
  } catch (error) {
    if (!hasCode(error, 'ESRCH')) throw error;
  }
}

/** Sends a signal and waits for the end; a child that ignores it is killed after a minute. */
export async function stop(child: ChildProcess, signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const gone = once(child, 'exit');
  killGroup(child, signal);
  const timer = setTimeout(() => killGroup(child, 'SIGKILL'), 60_000);
  await gone;
  clearTimeout(timer);
}

/** Runs when this process ends, also by a signal, which is how vitest ends its workers. */
export const atExit = (cleanUp: () => void): void => void process.once('exit', cleanUp);

atExit(() => {
  for (const child of live) killGroup(child, 'SIGKILL');
});
// Not process.exit, which throws inside vitest.
for (const signal of ['SIGINT', 'SIGTERM'] as const) {
  process.once(signal, () => {
    process.emit('exit', 130);
    process.kill(process.pid, signal);
  });
}
