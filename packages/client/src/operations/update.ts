// Optimistic read-modify-write of a node, retried when another client wrote in between.

import type { CallOptions } from '../connection/call-options.ts';
import type { Codec } from '../data/codec.ts';
import type { Data, Stat } from '../data/results.ts';
import { ZkError } from '../lib/errors.ts';
import { setDataAt } from './idempotent.ts';
import { getValue } from './reads.ts';
import { sharedTimeout } from './view.ts';
import type { View } from './view.ts';

/** Options of `client.update`. */
export interface UpdateOptions extends CallOptions {
  /**
   * Maximum read-modify-write attempts before `update` fails with a BadVersionError.
   * @default 10
   */
  readonly attempts?: number | undefined;
}

const defaultAttempts = 10;

export async function update<T>(
  view: View,
  path: string,
  codec: Codec<T>,
  change: (value: T, stat: Stat) => T | Promise<T>,
  options: UpdateOptions,
): Promise<Data<T>> {
  const limit = sharedTimeout(options, view.clock);
  const attempts = options.attempts ?? defaultAttempts;
  for (let attempt = 1; ; attempt++) {
    const { data: before, stat } = await getValue(view, path, codec, limit());
    const data = await change(before, stat);
    try {
      // The version makes it safe to send a write again. But competing changes, such as increments, write equal bytes.
      const repeating = { ...limit(), idempotent: true, needsProof: true };
      return { data, hasData: true, stat: await setDataAt(view, path, codec.encode(data), stat.version, repeating) };
    } catch (error) {
      // Retry only if the write definitely failed; otherwise the change could be applied twice.
      const overtaken = ZkError.is(error, 'BadVersion') && !error.ambiguous;
      if (!overtaken || attempt >= attempts) throw error;
    }
  }
}
