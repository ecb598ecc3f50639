// What a row of the benchmark is. The tables are commands.ts, files.ts, routes.ts, recipes.ts and queues.ts.

import type { Client } from '@corral/client';
import type * as recipes from '@corral/recipes';

/** The raw requests that a job needs. They are pipelined, except for those that depend on the one before. */
export interface Needs {
  readonly reads?: number;
  readonly creates?: number;
  readonly sets?: number;
  readonly deletes?: number;
  readonly readsInTurn?: number;
  readonly writesInTurn?: number;
  /** Reads that each have a session to themselves, and set a watch that then fires. */
  readonly watches?: number;
}

/** The superuser of the benchmark's own server. */
export const superLogin = 'super:bench';

/** One input of a row. */
export interface Input {
  /** The row's own part of the tree. It does not exist at first. */
  readonly root: string;
  readonly size: number;
  /** For files. */
  readonly dir: string;
  /** That of the server. */
  readonly dataDir: string;
  /** The admin port, as `host:port`. */
  readonly admin: string;
}

/** Behind the link, a command can neither find the admin port nor prove that it may read the data files. */
export const asAdmin = ({ admin }: Input): string => `--admin ${admin} --auth digest:${superLogin}`;

/** The means to prepare an input. They use no delayed link. */
export interface Site extends Input {
  readonly zk: Client;
  /** Runs a command of the build that is measured. */
  readonly corral: (line: string) => Promise<unknown>;
}

/** The means of a program, all from the build that is measured. */
export interface Kit extends Input {
  readonly recipes: typeof recipes;
  readonly zk: Client;
  /** Opens more sessions. */
  readonly clients: (count: number) => Promise<Client[]>;
  /** Returns the body of a response of the HTTP API. With a `body`, it is a POST. */
  readonly http: (path: string, body?: object) => Promise<string>;
}

/** Sets up, and returns the part that is timed. */
export type Program = (kit: Kit) => Promise<Timed> | Timed;
type Timed = () => Promise<unknown>;

interface Common {
  /** The size of the small input. The large one has a hundred times as much. */
  readonly small: number;
  readonly needs: (size: number) => Needs;
  /** Whether the values have `largeValueBytes`. */
  readonly hasLargeValues?: boolean;
  readonly prepare?: (site: Site) => Promise<unknown>;
  /** The same job as a line of zkCli. */
  readonly zkCli?: ((input: Input) => string) | undefined;
  /** The same job in peer.py and Peer.java. */
  readonly peerJob?: 'lock' | 'semaphore' | 'counter' | 'cache' | 'election' | undefined;
}

export interface CommandRow extends Common {
  readonly command: (input: Input) => string;
  /** Whether the command may end with a refusal. */
  readonly mayRefuse?: boolean;
}

export interface ProgramRow extends Common {
  readonly program: Program;
}

export type Row = CommandRow | ProgramRow;
export type Rows = Readonly<Record<string, Row>>;

/** The calls of a row whose size is something else, such as its clients. The link would take too long with many. */
export const callsAt = (size: number, small: number): number => (size > small ? 400 : 30);

export const range = (count: number): number[] => Array.from({ length: count }, (_, n) => n);

export async function inTurn(count: number, work: (n: number) => Promise<unknown>): Promise<void> {
  for (let n = 0; n < count; n++) await work(n);
}

/** The workers share `count` calls, and each makes one at a time. */
export async function shared<W>(
  workers: readonly W[],
  count: number,
  work: (worker: W, n: number) => Promise<unknown>,
): Promise<void> {
  let next = 0;
  const loop = async (worker: W): Promise<void> => {
    while (next < count) await work(worker, next++);
  };
  await Promise.all(workers.map(loop));
}

/** Like a busy application, with a hundred calls at once. */
export const atOnce = (count: number, work: (n: number) => Promise<unknown>): Promise<void> =>
  shared(range(100), count, (_, n) => work(n));
