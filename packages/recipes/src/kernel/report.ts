// Reports errors that no caller awaits: to the application's callback, or else as a process warning.

import { ZkError } from '@corral/client/core';
import type { Client } from '@corral/client/core';

/** The text of any thrown value. It avoids `instanceof`, which fails for errors of another realm. */
export function describeError(thrown: unknown): string {
  try {
    const { name = 'Error', message } = Object(thrown) as Partial<Error>;
    if (typeof message === 'string') return `${name}: ${message}`;
    return typeof thrown === 'string' ? thrown : (JSON.stringify(thrown) ?? String(thrown));
  } catch {
    return Object.prototype.toString.call(thrown);
  }
}

/** Emits a process warning named CorralWarning, whose `cause` is the error. A browser logs it to its console. */
export function warn(what: string, error: unknown): void {
  const warning = new Error(`${what}: ${describeError(error)}`, { cause: error });
  warning.name = 'CorralWarning';
  const { process } = globalThis as {
    readonly process?: { emitWarning?(warning: Error | string, name?: string): void };
  };
  if (process?.emitWarning === undefined) return console.warn(`corral: ${warning.message}`);
  try {
    process.emitWarning(warning);
  } catch {
    // Node refuses an Error of another realm, such as Jest's sandbox.
    process.emitWarning(warning.message, warning.name);
  }
}

/** Passes an error to the application's listener. Warns if there is none, or if the listener fails too. */
export function report<E, A extends unknown[]>(
  what: string,
  error: E,
  listener: ((error: E, ...details: A) => unknown) | undefined,
  ...details: A
): void {
  if (listener === undefined) return warn(what, error);
  new Promise((resolve) => resolve(listener(error, ...details))).catch((thrown: unknown) => {
    warn(what, error);
    if (thrown !== error) warn(`${what}, and the error callback threw`, thrown);
  });
}

/** One scan of a cache can be refused thousands of times. */
const retryWarningPauseMs = 60_000;
/** By the signal `closing`, which all scopes of a client have in common. */
const retryWarnedAt = new WeakMap<AbortSignal, number>();

export function warnRetrying({ clock, closing }: Client, error: unknown): void {
  if (clock.now() < (retryWarnedAt.get(closing) ?? -Infinity) + retryWarningPauseMs) return;
  retryWarnedAt.set(closing, clock.now());
  warn('the server has refused a request of a recipe, which retries it with backoff', error);
}

/** Warns that a recipe's background work has ended, unless the application closed the client. */
export function warnStopped(path: string, error: unknown): void {
  if (!ZkError.is(error, 'Closing')) warn(`${path} is no longer kept up to date`, error);
}

/** True if `error` only says that `signal` has aborted: it is the reason, or wraps it as Node's AbortError does. */
export const isAbortOf = (signal: AbortSignal | undefined, error: unknown): boolean =>
  signal?.aborted === true && (error === signal.reason || (Object(error) as Error).cause === signal.reason);
