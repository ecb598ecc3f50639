// Options of a call: those of the application, and those that only the client and the recipes set.

import type { RetryPolicy } from './retries.ts';

/** Options of every request. */
export interface CallOptions {
  /** Signal that cancels the call, and removes the watch that it set. */
  readonly signal?: AbortSignal | undefined;
  /**
   * Milliseconds to wait for the reply; `Infinity` disables the limit.
   * @default the `callTimeout` of the client or scope
   */
  readonly timeout?: number | undefined;
  /**
   * Id of the session that the call must run in, or `false` for any. When that session has expired, the call fails with
   * `SessionExpired` instead of running in the next one.
   * @default the current session for writes, any session for reads
   */
  readonly pin?: false | bigint | undefined;
}

/** Defaults that recipes give to all calls of their scopes. */
export interface CallPolicy {
  readonly retry?: RetryPolicy | undefined;
  /** If true, the call waits for a connection whatever the limits of the offline queue. */
  readonly alwaysQueue?: boolean | undefined;
  /** If true, an `idempotent` set does not take equal bytes for its own write, and stays ambiguous. */
  readonly needsProof?: boolean | undefined;
}

/** Further options for operations that consist of several calls. */
export interface SubmitOptions extends CallOptions, CallPolicy {
  /** Pins the call to one session, by the number that `generationOf` returns. Takes precedence over `pin`. */
  readonly generation?: number | null | undefined;
  /** Timeout of the whole operation, for error messages, when `timeout` is only the remaining time. */
  readonly totalTimeout?: number | undefined;
}
