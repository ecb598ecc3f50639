// Types exported by earlier Corral releases, kept for backward compatibility.

import type { Context as RunContext } from './lib/context.ts';

/** The I/O streams, environment and signals that a CLI command may use. `run` also accepts one without `written`. */
export interface Context extends RunContext {
  /** Resolves once stdout is flushed; rejects on a write error. */
  written(): Promise<void>;
}
