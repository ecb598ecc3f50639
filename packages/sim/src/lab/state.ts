// The visible state of a simulated ensemble at one moment. It is plain data, so it can be kept, and sent from a worker to a page.
// A zxid is written as epoch and counter: `2.5`.

import type { Role } from '../machine/machine.ts';

/** A transaction in the history of a server. */
export interface LabCell {
  readonly zxid: string;
  readonly epoch: number;
  /** How many transactions its history has up to it. Cells of different servers with one place belong in one column. */
  readonly place: number;
  /** `x=1`, `createSession`, ... */
  readonly summary: string;
  /** writing: not durable yet. accepted: durable. applied: known to be decided, and in the tree. */
  readonly state: 'writing' | 'accepted' | 'applied';
  /** The server has it in a snapshot only. */
  readonly isInSnapshot: boolean;
}

export interface LabServer {
  /** `A`, `B`, ... */
  readonly name: string;
  /** Its role in the last decided configuration. */
  readonly membership: 'voter' | 'observer' | 'none';
  /** Undefined while the process is down. */
  readonly role: Role | undefined;
  /** Why the process has stopped by itself, if it has. */
  readonly halted: string | undefined;
  /** Whether clients are served. */
  readonly isServing: boolean;
  readonly isPaused: boolean;
  /** Epoch that it takes part in; 0 while it is down. */
  readonly epoch: number;
  /** The epoch files on its disk. */
  readonly acceptedEpoch: number;
  readonly currentEpoch: number;
  /** Last transaction in its memory. */
  readonly applied: string;
  /** Last transaction that is certain to survive the loss of its power. */
  readonly durable: string;
  /** The last vote that it has sent in this life. */
  readonly vote: { readonly leader: string; readonly zxid: string; readonly round: number } | undefined;
  /** Disk operations that it has asked for and that are not done. */
  readonly diskQueue: number;
  /** lying: it loses every fsync. failing: an error or a crash point is armed. */
  readonly disk: 'sound' | 'slow' | 'stuck' | 'lying' | 'failing';
  /** Percent of the true speed. */
  readonly clockSpeed: number;
  readonly clockOffsetMs: number;
  /** The end of its history, oldest first. */
  readonly log: readonly LabCell[];
  /** How its leader has last told it to catch up: `DIFF`, `TRUNC` or `SNAP`, and the zxid and place that the packet names. */
  readonly catchUp: { readonly name: string; readonly zxid: string; readonly place: number } | undefined;
  /** The nodes that were written last, as its tree has them: `x=1`. */
  readonly data: readonly string[];
}

export interface LabRequest {
  /** As the scenario says it: `put x=1`. */
  readonly text: string;
  /** unknown: the connection broke before the answer came. */
  readonly outcome: 'waiting' | 'ok' | 'refused' | 'unknown';
  /** The value that was read, `ok` with the zxid of a write, or the name of an error. */
  readonly result: string;
}

export interface LabClient {
  /** `s`, or `@A` for the client of a server. */
  readonly name: string;
  /** The server that it has, or had last. */
  readonly server: string | undefined;
  readonly state: 'connected' | 'connecting' | 'stopped';
  /** It was told that a session of its own has expired. */
  readonly hasExpired: boolean;
  /** The fencing token of the last lock that it got. */
  readonly token: string | undefined;
  /** The last few, oldest first. */
  readonly requests: readonly LabRequest[];
}

export interface LabNetwork {
  /** Directions in which nothing passes: `A>B`. */
  readonly cuts: readonly string[];
  /** Kinds of packets that wait: `A->B PROPOSAL`. */
  readonly holds: readonly string[];
}

export interface LabState {
  /** Simulated milliseconds since the beginning. */
  readonly now: number;
  /** Events since the beginning. */
  readonly events: number;
  /** Hash of everything that has happened. Two runs with the same hash are the same run. */
  readonly trace: string;
  readonly servers: readonly LabServer[];
  readonly clients: readonly LabClient[];
  readonly network: LabNetwork;
  /** The last writes to the store that the lock protects. */
  readonly store: readonly { readonly client: string; readonly token: string; readonly isAccepted: boolean }[];
  /** Last transaction that a majority has decided, and its place. */
  readonly decided: string;
  readonly decidedPlace: number;
  /** The rule that is broken; nothing happens any more then. */
  readonly violation: string | undefined;
  /** Its number in the list of packages/sim/README.md. */
  readonly rule: number | undefined;
}
