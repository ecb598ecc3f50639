// Pipelined requests can exceed a server's rate limit. A throttled request was not executed, so it is safe to repeat.

import { setTimeout as sleep } from 'node:timers/promises';
import type { Task } from '../connection/with-client.ts';
import { hasCode } from '../lib/exit-codes.ts';

/** Retries with backoff until the delay would exceed the timeout of a request. */
export async function unthrottled<T>({ call }: Task, request: () => Promise<T>): Promise<T> {
  for (let delay = 20; ; delay *= 2) {
    try {
      return await request();
    } catch (error) {
      if (!hasCode(error, 'ThrottledOp') || delay > (call.timeout ?? 0)) throw error;
    }
    await sleep(delay);
  }
}
