// Errors of recipes. An operation that a server refused fails with the client's ZkError instead.

import { ZkError, ConnectionLossError } from '@corral/client/core';

/** Code of a recipe's error. */
export type RecipeErrorCode = 'Ambiguous' | 'Conflict' | 'Deadlock' | 'Lost' | 'QueueFull';

// A registered symbol, so that two copies of this package in one process recognize each other's errors.
const brand = Symbol.for('corral.RecipeError');

/** A failure of a recipe. Branch on its `code` with `RecipeError.is`. */
export abstract class RecipeError extends Error {
  /** Kind of the error. */
  abstract readonly code: RecipeErrorCode;

  /** Creates an error as a recipe would, for tests. */
  constructor(message?: string, options?: ErrorOptions) {
    super(message, options);
    Object.defineProperty(this, brand, { value: true });
  }

  /**
   * True for a RecipeError, with that code if one is given. Unlike `instanceof`, this also recognizes errors
   * of another copy of this package.
   * @example
   * if (RecipeError.is(error, 'Lost')) return; // another process continues
   */
  static is<C extends RecipeErrorCode = RecipeErrorCode>(
    error: unknown,
    code?: C,
  ): error is RecipeError & { readonly code: C } {
    if (typeof error !== 'object' || error === null || !(brand in error)) return false;
    return code === undefined || (error as { readonly code?: unknown }).code === code;
  }
}

/**
 * Reason why a lock or other hold has ended:
 * - `deleted`: its node was deleted, but not by its own callback
 * - `session`: the session has expired, or no server has confirmed it in time
 * - `released`: it was released, or its own callback deleted its node
 */
export type LossReason = 'deleted' | 'session' | 'released';

const reasons: Readonly<Record<LossReason, string>> = {
  deleted: 'its node was deleted',
  session: 'its session has ended',
  released: 'it was released',
};

/** A lock, lease or other hold is lost. Another process may have it already. */
export class LostError extends RecipeError {
  override name = 'LostError';
  override readonly code = 'Lost';
  /** Path of the node behind the lost lock, lease or permit. */
  readonly path: string;
  /** Why the lock, lease or permit was lost. */
  readonly reason: LossReason;
  /** Why the lock, lease or permit was lost: `reason`, exposed as the standard `Error.cause`. */
  override readonly cause: LossReason;

  /** Creates an error as a recipe would, for tests. */
  constructor(path: string, reason: LossReason, why: string = reasons[reason]) {
    super(`${path} is lost: ${why}`);
    this.path = path;
    this.reason = reason;
    this.cause = reason;
  }
}

/** The call would wait for a lock that its own caller holds. */
export class DeadlockError extends RecipeError {
  override name = 'DeadlockError';
  override readonly code = 'Deadlock';
}

/** The queue has reached its limit of items. */
export class QueueFullError extends RecipeError {
  override name = 'QueueFullError';
  override readonly code = 'QueueFull';
}

/** The stored state conflicts with the recipe: a node has unexpected data, or belongs to another client. */
export class ConflictError extends RecipeError {
  override name = 'ConflictError';
  override readonly code = 'Conflict';
}

/** The work may or may not have been done: a process failed after it started the work and before it stored the result. */
export class AmbiguousError extends RecipeError {
  override name = 'AmbiguousError';
  override readonly code = 'Ambiguous';
}

/** Creates the error for a recipe whose client has been closed. */
export const closedError = (path: string): ZkError => new ZkError('Closing', { op: 'connect', path });

/** The error for a caller whose write lost its reply, when `error` ended the search for the outcome. */
export function stillAmbiguous(error: unknown, lossError: ZkError, signal: AbortSignal | undefined): ZkError {
  if (ZkError.is(error) && error.ambiguous) return error;
  const details = { op: lossError.op, path: lossError.path, ambiguous: true, cause: error };
  if (signal?.aborted === true) return new ZkError('Aborted', { ...details, cause: signal.reason });
  if (!ZkError.is(error)) return new ConnectionLossError('ConnectionLoss', details);
  const Class = error.opIndex === null ? (error.constructor as typeof ZkError) : ZkError;
  return new Class(error.code, details);
}

/** A guard can fail before its holder gets the watch event of the loss. */
export const asLoss = (error: unknown, { path }: { readonly path: string }): unknown =>
  ZkError.is(error, 'NoNode') && error.path === path ? new LostError(path, 'deleted') : error;

export const toError = (thrown: unknown): Error => (thrown instanceof Error ? thrown : new Error(String(thrown)));

/** For the `catch` of a read. */
export function nullIfMissing(error: unknown): null {
  if (ZkError.is(error, 'NoNode')) return null;
  throw error;
}
