// The tools of an operation: the connection, which all scopes share, and the part of the tree that this scope sees.

import type { Connection, SubmitOptions } from '../connection/connection.ts';
import type { Background } from '../connection/lifecycle.ts';
import type { Root } from '../data/root.ts';
import type { Clock } from '../lib/clock.ts';
import { amended } from '../lib/util.ts';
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

/** One time limit for an operation of several calls: the options of each with what is left of it. */
export function sharedLimit<O extends SubmitOptions>(options: O, clock: Clock): () => O {
  const { timeout } = options;
  if (timeout === undefined) return () => options;
  const end = clock.now() + timeout;
  return () => amended(options, { timeout: Math.max(0, end - clock.now()) });
}
