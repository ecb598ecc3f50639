// Lets the q key quit a full-screen command.

import type { Terminal } from '../../lib/context.ts';

/** Only a TTY has raw mode, which delivers keys without Enter. */
type Keys = Terminal['input'] & { setRawMode?(isRaw: boolean): unknown };

/**
 * Runs `work` with a signal that aborts on `interrupted` or on q. In raw mode Ctrl-C and Ctrl-D arrive as characters,
 * so they are handled here too.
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
