// Fallback for operations that an older server does not support. It rejects them and usually disconnects.

import { makeCall } from '../calls/call.ts';
import type { CallSpec } from '../calls/call.ts';
import type { SubmitOptions } from '../connection/call-options.ts';
import { ZkError } from '../lib/errors.ts';

/** True if the error means that the server does not support the operation, or one of the operations of a multi. */
export const isUnsupported = (error: unknown): boolean =>
  ZkError.is(error, 'Unimplemented') || (ZkError.is(error, 'MarshallingError') && error.op === 'multi');

/** Sends a fallback write. A read goes first to absorb the expected disconnect, because only reads are retried. */
export async function submitFallback<T>(
  connection: { submit<R>(call: CallSpec<R>, options: SubmitOptions): Promise<R> },
  write: CallSpec<T>,
  options: SubmitOptions,
): Promise<T> {
  const request = { path: '/', watch: false };
  const read = makeCall('exists', { request, path: '/', map: () => undefined });
  await connection.submit(read, { ...options, alwaysQueue: true });
  return await connection.submit(write, options);
}
