// A command of the user's, run by a command of ours: it has the terminal, gets our signals, and its exit code is ours.

import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { statSync } from 'node:fs';
import { constants } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { UsageError } from './exit-codes.ts';
import { graceMs, spawnGuarded } from './child-guard.ts';

/** Carries the exit code of a child to the end of the program. */
export class ChildEnded extends Error {
  override readonly name = 'ChildEnded';
  readonly exitCode: number;
  constructor(exitCode: number) {
    super(`the command ended with ${exitCode}`);
    this.exitCode = exitCode;
  }
}

/** There is no such command, or it is none. */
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

/** As shells say it. */
const notStarted: Readonly<Record<string, Reason | undefined>> = {
  EACCES: { exitCode: 126, why: 'it may not be executed' },
  ENOENT: { exitCode: 127, why: 'there is no such command' },
};

export interface ChildOptions {
  /** Ends the child when it aborts: asks first, insists after five seconds. The child does not outlive this process then. */
  readonly signal?: AbortSignal;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** For its standard input; the terminal's otherwise. */
  readonly input?: Uint8Array | string;
}

/** The exit code for the end by a signal, as shells say it. */
export const signalCode = (name: NodeJS.Signals): number => 128 + constants.signals[name];

/**
 * The words of a command behind `--`.
 *
 * @throws UsageError when there are none, or the first is empty.
 */
export function commandOf(words: readonly string[], otherwise = ''): readonly string[] {
  if (words.length > 0 && words[0] !== '') return words;
  throw new UsageError(`there is no command to run: give one behind --${otherwise}`);
}

/** Runs a command to its end; its exit code, or 128 and the signal that ended it, as shells say it. */
export async function runChild(words: readonly string[], options: ChildOptions): Promise<number> {
  const { signal, input } = options;
  const env = { ...options.env };
  const stdio = [input === undefined ? 'inherit' : 'pipe', 'inherit', 'inherit'] as const;
  // At a terminal the keys reach everything that belongs to the command. Elsewhere it gets a process group of its own, so that
  // our signals reach the parts of a pipeline, too, and nothing of it works on when the lock is lost.
  const isGroup = signal !== undefined && !isAtTerminal();
  if (signal !== undefined) refuseUnknown(words[0], env);
  const { child, dismiss } =
    signal === undefined
      ? { child: spawn(words[0], words.slice(1), { stdio: [...stdio], env }), dismiss: () => undefined }
      : spawnGuarded(words, { stdio, env, isGroup });
  if (input !== undefined) {
    child.stdin?.on('error', () => undefined);
    child.stdin?.end(input);
  }
  const family = new Family(child, isGroup);
  const ends = [passSignals(family), endOnAbort(family, signal)];
  try {
    const code = await endOf(child, words[0]);
    await family.end();
    return code;
  } finally {
    ends.forEach((end) => end());
    dismiss();
  }
}

const isAtTerminal = (): boolean => [process.stdin, process.stdout, process.stderr].some(({ isTTY }) => isTTY);

/** Looked for as the system does: the shell in front of the command would say it in its own words. */
function refuseUnknown(command: string, { PATH = '/bin:/usr/bin' }: NodeJS.ProcessEnv): void {
  const files = command.includes('/') ? [command] : PATH.split(':').map((folder) => join(folder || '.', command));
  const found = files.flatMap((file) => statSync(file, { throwIfNoEntry: false }) ?? []);
  if (found.some((stat) => stat.isFile() && (stat.mode & 0o111) !== 0)) return;
  throw new NotStarted(command, notStarted[found.length > 0 ? 'EACCES' : 'ENOENT']!);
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

/** The child and its own children, as far as they can be identified. */
class Family {
  readonly #child: ChildProcess;
  readonly #isGroup: boolean;
  /** The last signal that asked it to end. */
  #told: NodeJS.Signals | null = null;

  constructor(child: ChildProcess, isGroup: boolean) {
    this.#child = child;
    this.#isGroup = isGroup;
  }

  /** False when nobody is left. */
  kill(name: NodeJS.Signals | 0): boolean {
    if (name !== 0 && ending.includes(name)) this.#told = name;
    if (!this.#isGroup || this.#child.pid === undefined) return this.#child.kill(name);
    try {
      return process.kill(-this.#child.pid, name);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ESRCH') return false;
      throw error;
    }
  }

  /**
   * Resolves when all processes that were told to end with the child have ended, because only then has the protected
   * work stopped. Processes that the command leaves behind when it ends by itself are its own responsibility.
   */
  async end(): Promise<void> {
    if (!this.#isGroup || (this.#told === null && this.#child.signalCode === null)) return;
    // Shells let what they run in the background ignore the signals of the keyboard.
    if (this.#told !== 'SIGTERM') this.kill('SIGTERM');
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

function passSignals(family: Family): () => void {
  const pass = (name: NodeJS.Signals): void => {
    if (!fromKeyboard.includes(name) || !isAtTerminal()) family.kill(name);
  };
  // Both processes stop and continue together, because a stopped process cannot keep the hold that the child relies on.
  // At a terminal, the child may clean up before it stops. Without one, its process group may be an orphan, in which
  // the kernel drops SIGTSTP.
  const stop = (): void => {
    family.kill(isAtTerminal() ? 'SIGTSTP' : 'SIGSTOP');
    process.kill(process.pid, 'SIGSTOP');
  };
  const goOn = (): void => void family.kill('SIGCONT');
  const handlers: (readonly [NodeJS.Signals, (name: NodeJS.Signals) => void])[] = [
    ...passed.map((name) => [name, pass] as const),
    ['SIGTSTP', stop],
    ['SIGCONT', goOn],
  ];
  for (const [name, handler] of handlers) process.on(name, handler);
  return () => handlers.forEach(([name, handler]) => process.off(name, handler));
}

function endOnAbort(family: Family, signal: AbortSignal | undefined): () => void {
  if (signal === undefined) return () => undefined;
  let timer: NodeJS.Timeout | undefined;
  const onAbort = (): void => {
    family.kill('SIGTERM');
    timer = setTimeout(() => family.kill('SIGKILL'), graceMs);
  };
  if (signal.aborted) onAbort();
  else signal.addEventListener('abort', onAbort, { once: true });
  return () => {
    clearTimeout(timer);
    signal.removeEventListener('abort', onAbort);
  };
}
