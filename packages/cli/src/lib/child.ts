// Runs a user's command as a child process: shares the terminal, forwards signals and propagates the exit code.

import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { constants } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { findCommand, invocationOf, isWindows, killTree, shellInvocation } from '@corral/platform';
import type { Invocation } from '@corral/platform';
import { UsageError } from './exit-codes.ts';
import { graceMs, spawnGuarded } from './child-guard.ts';

/** Thrown to make corral exit with a child's exit code, without a message. */
export class ChildEnded extends Error {
  override readonly name = 'ChildEnded';
  readonly exitCode: number;
  constructor(exitCode: number) {
    super(`the command exited with code ${exitCode}`);
    this.exitCode = exitCode;
  }
}

/** The command was not found or is not executable. */
export class NotStarted extends Error {
  override readonly name = 'NotStarted';
  readonly exitCode: number;
  constructor(command: string, { exitCode, why }: Reason) {
    super(`${command}: ${why}`);
    this.exitCode = exitCode;
  }
}

interface Reason {
  readonly exitCode: number;
  readonly why: string;
}

/** Maps a spawn error to the exit code that a shell returns when it cannot start a command. */
const notStarted: Readonly<Record<string, Reason | undefined>> = {
  EACCES: { exitCode: 126, why: 'not executable' },
  ENOENT: { exitCode: 127, why: 'command not found' },
};

export interface ChildOptions {
  /**
   * On abort, the child gets SIGTERM, then SIGKILL after `graceMs`. If set, the child is also killed if corral dies.
   */
  readonly signal?: AbortSignal;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Data for the child's stdin, which is otherwise inherited. */
  readonly input?: Uint8Array | string;
  /** Called with each signal that asks this process to end. If set, SIGTERM is not passed on to the child. */
  readonly onTerminate?: ((name: NodeJS.Signals) => void) | undefined;
}

/** The shell convention for the exit code of a process killed by a signal. */
export const signalCode = (name: NodeJS.Signals): number => 128 + constants.signals[name];

/** Validates the command after `--`. Throws UsageError if it is missing or empty. */
export function commandOf(words: readonly string[], otherwise = ''): readonly string[] {
  if (words.length > 0 && words[0] !== '') return words;
  throw new UsageError(`there is no command to run: give one after --${otherwise}`);
}

/** Resolves to the exit code, or to 128 plus the number of the signal that killed the command. */
export async function runChild(words: readonly string[], options: ChildOptions): Promise<number> {
  return run(invocationOf(words, options.env), options);
}

/** Like `runChild`, for a line of the system's shell. `args` are appended to it as literal words. */
export async function runScript(script: string, args: readonly string[], options: ChildOptions): Promise<number> {
  return run(shellInvocation(script, args, options.env), options);
}

async function run(
  { words, env, ...quoting }: Invocation,
  { signal, input, onTerminate }: ChildOptions,
): Promise<number> {
  // Windows itself kills the children of a Node process that dies.
  const isGuarded = signal !== undefined && !isWindows();
  const stdio = [input === undefined ? 'inherit' : 'pipe', 'inherit', 'inherit'] as const;
  // On a terminal, Ctrl-C already reaches all processes of the command. Otherwise it gets its own process group, so
  // that losing the lock stops a whole pipeline.
  const isGroup = isGuarded && !isAtTerminal();
  if (isGuarded) refuseUnknown(words[0], env);
  const { child, dismiss } = isGuarded
    ? spawnGuarded(words, { stdio, env, isGroup })
    : { child: spawn(words[0], words.slice(1), { stdio: [...stdio], env, ...quoting }), dismiss: () => undefined };
  if (input !== undefined) {
    child.stdin?.on('error', () => undefined);
    child.stdin?.end(input);
  }
  const group = new ProcessGroup(child, isGroup);
  const ends = [passSignals(group, onTerminate), endOnAbort(group, signal)];
  try {
    const code = await endOf(child, words[0]);
    await group.end();
    return code;
  } finally {
    ends.forEach((end) => end());
    dismiss();
  }
}

const isAtTerminal = (): boolean => [process.stdin, process.stdout, process.stderr].some(({ isTTY }) => isTTY);

/** Searches PATH first, because the wrapper shell would print its own error for a missing command. */
function refuseUnknown(command: string, env: NodeJS.ProcessEnv): void {
  const found = findCommand(command, env);
  if ('error' in found) throw new NotStarted(command, notStarted[found.error]!);
}

function endOf(child: ChildProcess, command: string): Promise<number> {
  return new Promise((resolve, reject) => {
    child.once('error', (error: NodeJS.ErrnoException) => {
      const known = notStarted[error.code ?? ''];
      reject(known === undefined ? error : new NotStarted(command, known));
    });
    child.once('exit', (code, killedBy) => resolve(code ?? signalCode(killedBy!)));
  });
}

const pollMs = 20;

/** The child, and its process group if it leads one. */
class ProcessGroup {
  readonly #child: ChildProcess;
  readonly #isGroup: boolean;
  /** The last terminating signal sent; null if none. */
  #lastSignal: NodeJS.Signals | null = null;

  constructor(child: ChildProcess, isGroup: boolean) {
    this.#child = child;
    this.#isGroup = isGroup;
  }

  /** Signals the child or its process group. Returns false if no process is left. */
  kill(name: NodeJS.Signals | 0): boolean {
    if (name !== 0 && ending.includes(name)) this.#lastSignal = name;
    if (isWindows() && name !== 0) return killTree(this.#child);
    if (!this.#isGroup || this.#child.pid === undefined) return this.#child.kill(name);
    try {
      return process.kill(-this.#child.pid, name);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ESRCH') return false;
      throw error;
    }
  }

  /**
   * If the child was signaled, waits for its whole group to exit, since only then has the protected work stopped.
   * Background processes of a child that exited normally are left alone.
   */
  async end(): Promise<void> {
    if (!this.#isGroup || (this.#lastSignal === null && this.#child.signalCode === null)) return;
    // Send SIGTERM to the rest of the process group: a shell's background jobs ignore SIGINT and SIGQUIT.
    if (this.#lastSignal !== 'SIGTERM') this.kill('SIGTERM');
    for (const late = performance.now() + graceMs; this.kill(0); await sleep(pollMs)) {
      if (performance.now() < late) continue;
      this.kill('SIGKILL');
      return;
    }
  }
}

/** Signals of this process are passed on to the child. Ctrl-C and Ctrl-\ at a terminal reach it directly. */
const passed = ['SIGTERM', 'SIGHUP', 'SIGINT', 'SIGQUIT', 'SIGUSR1', 'SIGUSR2'] as const;
const ending: readonly string[] = ['SIGTERM', 'SIGHUP', 'SIGINT', 'SIGQUIT', 'SIGKILL'];
const fromKeyboard: readonly string[] = ['SIGINT', 'SIGQUIT'];

function passSignals(group: ProcessGroup, onTerminate: ChildOptions['onTerminate']): () => void {
  const pass = (name: NodeJS.Signals): void => {
    if (ending.includes(name)) onTerminate?.(name);
    if (name === 'SIGTERM' && onTerminate !== undefined) return;
    if (!fromKeyboard.includes(name) || !isAtTerminal()) group.kill(name);
  };
  // Suspend and resume together, because a suspended corral cannot keep the child's lock. SIGTSTP lets the child clean
  // up, but without a terminal its group may be orphaned, and the kernel would drop that signal.
  const stop = (): void => {
    group.kill(isAtTerminal() ? 'SIGTSTP' : 'SIGSTOP');
    process.kill(process.pid, 'SIGSTOP');
  };
  const resume = (): void => void group.kill('SIGCONT');
  const handlers: (readonly [NodeJS.Signals, (name: NodeJS.Signals) => void])[] = [
    ...passed.map((name) => [name, pass] as const),
    ['SIGTSTP', stop],
    ['SIGCONT', resume],
  ];
  for (const [name, handler] of handlers) process.on(name, handler);
  return () => handlers.forEach(([name, handler]) => process.off(name, handler));
}

function endOnAbort(group: ProcessGroup, signal: AbortSignal | undefined): () => void {
  if (signal === undefined) return () => undefined;
  let timer: NodeJS.Timeout | undefined;
  const onAbort = (): void => {
    group.kill('SIGTERM');
    timer = setTimeout(() => group.kill('SIGKILL'), graceMs);
  };
  if (signal.aborted) onAbort();
  else signal.addEventListener('abort', onAbort, { once: true });
  return () => {
    clearTimeout(timer);
    signal.removeEventListener('abort', onAbort);
  };
}
