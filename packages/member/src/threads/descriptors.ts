// Gives accepted sockets to other threads. Node cannot transfer a socket, but a thread can open one by its descriptor.
//
// The accepting handle stays on the main thread. Closing it closes its descriptor number, which by then may belong to
// another client or the log. So a handle is closed only while this module has that number open on the null device.

import { closeSync, openSync } from 'node:fs';
import type { Socket } from 'node:net';
import { devNull } from 'node:os';
import type { Handle } from '../net/handles.ts';

/** Removes the handle from a socket that was accepted with `pauseOnConnect`. */
export function takeHandle(accepted: Socket): Handle {
  const holder = accepted as Socket & { _handle: Handle | null };
  const handle = holder._handle!;
  holder._handle = null;
  return handle;
}

const sweepEveryMin = 32;

export class Descriptors {
  /** Handles whose sockets a client thread has already closed, by file descriptor number. */
  readonly #spent = new Map<number, Handle[]>();
  /** How many more sockets may close before `sweep` runs. Grows with the cost of the last sweep, to amortize it. */
  #untilSweep = sweepEveryMin;

  /** Takes the descriptor from a handle that is not reading. Call `closed` once its new owner has closed it. */
  detach(handle: Handle): { readonly fd: number; readonly closed: () => void } {
    const { fd } = handle;
    handle.unref();
    return { fd, closed: () => this.#retire(fd, handle) };
  }

  #retire(fd: number, handle: Handle): void {
    const handles = this.#spent.get(fd);
    if (handles === undefined) this.#spent.set(fd, [handle]);
    else handles.push(handle);
    if (--this.#untilSweep === 0) setImmediate(() => this.sweep());
  }

  /**
   * Closes the stale handles whose file descriptor numbers are unused. To occupy such a number first, it opens all
   * lower free ones too, because the kernel always allocates the lowest.
   */
  sweep(): void {
    const held: number[] = [];
    let highest = -1;
    for (const fd of this.#spent.keys()) highest = Math.max(highest, fd);
    try {
      while (this.#spent.size > 0 && (held.at(-1) ?? -1) < highest) {
        const fd = openSync(devNull, 'r');
        const handles = this.#spent.get(fd);
        if (handles === undefined) held.push(fd);
        else handles.pop()!.close();
        if (handles?.length === 0) this.#spent.delete(fd);
      }
    } catch {
      // Out of file descriptors. The next call of `sweep` closes the remaining handles.
    }
    for (const fd of held) closeSync(fd);
    this.#untilSweep = Math.max(sweepEveryMin, held.length);
  }
}
