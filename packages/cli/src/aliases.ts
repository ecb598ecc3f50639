// Types of earlier releases.

import type { Context as RunContext } from './lib/context.ts';

/** The parts of the process that a command may use. `run` also accepts a context without `written`. */
export interface Context extends RunContext {
  /** Resolves once stdout is flushed; rejects on a write error. */
  written(): Promise<void>;
}
