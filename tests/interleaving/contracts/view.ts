// The contract of everything that follows the tree: it catches up with the server, unless its caller has stopped it.

import { isDeepStrictEqual } from 'node:util';
import type { Actor } from '../run/actor.ts';
import type { Run } from '../run/run.ts';

export function catchesUp(run: Run, actor: Actor, seen: () => unknown, stored: () => unknown): Promise<void> {
  return run.eventually(() => actor.had('abort', 'close') || isDeepStrictEqual(seen(), stored()), 'a view catches up');
}

/** Reads a loop until the actor aborts. Its body is sometimes slow. */
export async function follow<T>(
  run: Run,
  actor: Actor,
  loop: AsyncIterable<T>,
  body: (value: T) => unknown,
): Promise<void> {
  await actor.background('a loop', async () => {
    for await (const value of loop) {
      await body(value);
      await run.clock.sleep(run.pick(0, 0, 20));
    }
    run.check(actor.had('abort', 'close'), 'a loop ends only when it is stopped');
  });
}
