// Ambiguous writes: the request was sent and no reply arrived, so it may or may not have been committed.

import { BadVersionError, makeError, ZkError } from '../lib/errors.ts';

/** True if the connection was lost after a write was sent. A retry or a read can resolve this case. */
export const isAmbiguousLoss = (error: unknown): error is ZkError =>
  ZkError.is(error, 'ConnectionLoss') && error.ambiguous;

/** Marks the error of a retry as ambiguous, because the first attempt may have been committed. */
export function stillAmbiguous(error: unknown, lossError: ZkError): ZkError {
  const { op, path } = lossError;
  if (!ZkError.is(error)) return makeError('Aborted', { op, path, ambiguous: true, cause: error });
  if (error.code === 'Aborted') return error;
  const expected = error instanceof BadVersionError ? (error.expected ?? undefined) : undefined;
  return makeError(error.code, { op, path, ambiguous: true, cause: error, expected });
}
