// A form is an expensive use of an operation, with its bounds on stall time and memory.

import type { Server } from '../../harness/server.ts';
import type { OpenOptions } from '../../harness/wire/wire.ts';
import type { Attacker } from './attacker.ts';

/** Arguments of a form. */
export interface Context {
  readonly server: Server;
  readonly port: number;
  /** The client that sends the expensive requests. */
  readonly a: Attacker;
  readonly open: (options?: OpenOptions) => Promise<Attacker>;
  /** A number that is constant within this run of the form, and unique across runs. */
  readonly next: () => number;
  /** Returns a new unique number on every call. */
  readonly fresh: () => number;
  watcher?: Attacker;
}

export interface Form {
  readonly what: string;
  readonly before?: ((context: Context) => Promise<unknown>) | undefined;
  /** Only this is measured. */
  readonly run: (context: Context) => Promise<unknown>;
  /** The longest stall of the event loop on the reference machine. Default: 50. */
  readonly stallMs?: number;
  /** Default: 150. */
  readonly grownMb?: number;
}

export const numbered = (prefix: string) => (at: number) => `${prefix}${String(at).padStart(6, '0')}`;
