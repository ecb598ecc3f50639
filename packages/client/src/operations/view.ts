// The tools of an operation: the connection, which all scopes share, and the part of the tree that this scope sees.

import { amended } from '../lib/amended.ts';
import type { Clock } from '../lib/clock.ts';
import type { Connection, SubmitOptions } from '../connection/connection.ts';
import type { Root } from '../data/root.ts';
import type { ClientState } from '../session/session-events.ts';
import type { Watching } from '../watches/watch-manager.ts';

export interface View {
  readonly connection: Connection;
  readonly clock: Clock;
  readonly watching: Watching;
  readonly root: Root;
  /** Calls back on every change of the client's state; the result ends that. */
  onState(listener: (state: ClientState) => void): () => void;
  /** Work that continues after its caller got the answer. */
  readonly background: Background;
}

export class Background {
  readonly #tasks = new Set<Promise<void>>();

  /** The task deals with its own failures. */
  run(task: () => Promise<void>): void {
    const running = task().finally(() => this.#tasks.delete(running));
    this.#tasks.add(running);
  }

  async idle(): Promise<void> {
    while (this.#tasks.size > 0) await Promise.all(this.#tasks);
  }
}

/** One time limit for an operation of several calls: the options of each with what is left of it. */
export function sharedLimit<O extends SubmitOptions>(options: O, clock: Clock): () => O {
  const { timeout } = options;
  if (timeout === undefined) return () => options;
  const end = clock.now() + timeout;
  return () => amended(options, { timeout: Math.max(0, end - clock.now()) });
}
