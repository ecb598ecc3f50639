// Programs that fill the screen end with the key q, without Enter.

import type { Terminal } from '../../lib/context.ts';

/** Not every stream has keys: only a real terminal has to be told not to wait for Enter. */
type Keys = Terminal['input'] & { setRawMode?(isRaw: boolean): unknown };

/**
 * Runs `work` with a signal that aborts with `interrupted`, and when somebody presses q. Ctrl-C and Ctrl-D come as characters
 * meanwhile, so they are keys as well.
 */
export async function untilQuit(
  terminal: Terminal | undefined,
  interrupted: AbortSignal,
  work: (signal: AbortSignal) => Promise<void>,
): Promise<void> {
  if (terminal === undefined) return work(interrupted);
  const input: Keys = terminal.input;
  const quit = new AbortController();
  const onData = (typed: Buffer | string): void => {
    if (/[qQ\u0003\u0004]/.test(String(typed))) quit.abort();
  };
  input.setRawMode?.(true);
  input.on('data', onData);
  try {
    await work(AbortSignal.any([interrupted, quit.signal]));
  } finally {
    input.off('data', onData);
    input.setRawMode?.(false);
    input.pause();
  }
}
