// A progress indicator on stderr. It prints nothing unless stderr is a terminal.

import type { Context } from './context.ts';
import { control } from './terminal.ts';

export interface Progress {
  readonly count: (done: number) => void;
  readonly end: () => void;
}

const everyMs = 100;
const barWidth = 24;

/** Shows a bar if `total` is known, otherwise a counter. */
export function progress({ stderr }: Context, what: string, total?: number): Progress {
  if (stderr.isTTY !== true) return { count: () => undefined, end: () => undefined };
  let shownAt = 0;
  const show = (done: number): void => {
    const filled = total === undefined || total === 0 ? 0 : Math.round((barWidth * done) / total);
    const bar = total === undefined ? '' : `[${'#'.repeat(filled)}${'.'.repeat(barWidth - filled)}] `;
    stderr.write(`${control('[G')}${bar}${done}${total === undefined ? '' : `/${total}`} ${what}`);
  };
  return {
    count(done) {
      if (Date.now() - shownAt < everyMs && done !== total) return;
      shownAt = Date.now();
      show(done);
    },
    end: () => void stderr.write(`${control('[G')}${control('[K')}`),
  };
}

/** Shows progress. On failure, reports how many changes were made, since they are not rolled back. */
export async function countingChanges(
  context: Context,
  total: number,
  work: (onDone: () => void) => Promise<void>,
): Promise<void> {
  const shown = progress(context, 'changes', total);
  let done = 0;
  try {
    await work(() => shown.count(++done));
    shown.end();
  } catch (error) {
    shown.end();
    if (done > 0) context.stderr.write(`corral: stopped after ${done} of ${total} changes\n`);
    throw error;
  }
}
