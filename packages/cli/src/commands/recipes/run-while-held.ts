// The common part of lock, elect, semaphore and barrier: they wait for a hold, run the user's command while they have
// it, and end the command as soon as they lose it.

import { constants } from 'node:os';
import { limits } from '@corral/protocol';
import { ChildEnded, runChild, signalCode } from '../../lib/child.ts';
import type { Context } from '../../lib/context.ts';
import { CodedError, exitCodes } from '../../lib/exit-codes.ts';
import { hex } from '../../lib/output.ts';
import { timeLimit } from '../../lib/time.ts';
import { parseDuration } from '../../lib/values.ts';
import { withClient } from '../../connection/with-client.ts';
import type { GlobalOptions, Task } from '../../connection/with-client.ts';

const interruptedCode = ({ reason }: AbortSignal): number =>
  signalCode(
    reason instanceof Error && Object.hasOwn(constants.signals, reason.message)
      ? (reason.message as NodeJS.Signals)
      : 'SIGINT',
  );

/**
 * For as long as it takes: the client survives broken links, which are told, and holds end with its session.
 * Recipes retry after a lost connection, so the server must accept `maxRequestBytes`, or they would retry forever.
 */
export const whileConnected = <T>(
  globals: GlobalOptions,
  { stderr }: Context,
  work: (task: Task) => Promise<T>,
  maxRequestBytes: number = limits.frameBytesMax,
): Promise<T> => {
  const reporting = (task: Task): Promise<T> => {
    let isAway = false;
    task.client.on('state', (state) => {
      if (state === 'suspended') stderr.write('corral: no server answers; it goes on when one does\n');
      else if (isAway && state === 'connected') stderr.write('corral: connected again\n');
      isAway = state === 'suspended' || state === 'lost';
    });
    return work(task);
  };
  return withClient(globals, 'until interrupted', reporting, { maxRequestBytes });
};

/** Waits for something. `--wait` limits that: then it throws a TimeoutError, and Ctrl-C ends the program. */
export async function waitFor<T>(
  context: Context,
  wait: string | undefined,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const interrupted = context.interrupted();
  const limit = wait === undefined ? [] : [timeLimit(parseDuration(wait))];
  try {
    return await work(AbortSignal.any([interrupted, ...limit]));
  } catch (error) {
    if (interrupted.aborted) throw new ChildEnded(interruptedCode(interrupted));
    if (limit.some(({ aborted }) => aborted))
      throw new CodedError('OperationTimeout', `nothing came of it within ${wait!}`);
    throw error;
  }
}

interface Held {
  readonly signal: AbortSignal;
  readonly token?: bigint;
  /** For the standard input of the command. */
  readonly input?: Uint8Array;
}

/**
 * Runs the command during a hold and returns its exit code, which is never 0 if the command was ended. Facts about the
 * hold are in its environment.
 */
export async function runHeld(
  command: readonly string[],
  { signal, token, input }: Held,
  what: string,
  context: Context,
): Promise<number> {
  // The signal that asked for the end before there was a command to pass it to.
  const interrupted = context.interrupted();
  if (interrupted.aborted) return interruptedCode(interrupted);
  const env = { ...context.env, CORRAL_PATH: what, ...(token === undefined ? {} : { CORRAL_TOKEN: hex(token) }) };
  const code = await runChild(command, { signal, env, ...(input === undefined ? {} : { input }) });
  if (signal.aborted) {
    const reason = signal.reason instanceof Error ? signal.reason.message : 'unknown';
    context.stderr.write(`corral: ${what} is lost (${reason}): the command was ended\n`);
  }
  return signal.aborted && code === 0 ? exitCodes.failed : code;
}

/** The end of the program with the code of the command. */
export function endWith(code: number): void {
  if (code !== 0) throw new ChildEnded(code);
}
