// The visible state of a simulated ensemble at one moment. It is plain data, so it can be kept, and sent from a worker to a page.
// A zxid is written as epoch and counter: `2.5`.

import type { Role } from '../machine/machine.ts';

/** A transaction in the history of a server. */
export interface LabCell {
  readonly zxid: string;
  readonly epoch: number;
  /** Position in the history. Cells of different servers with the same position share a column. */
  readonly place: number;
  /** `x=1`, `createSession`, ... */
  readonly summary: string;
  /** writing: not durable yet. accepted: durable. applied: known to be committed, and in the tree. */
  readonly state: 'writing' | 'accepted' | 'applied';
  /** The server has it in a snapshot only. */
  readonly isInSnapshot: boolean;
}

export interface LabServer {
  /** `A`, `B`, ... */
  readonly name: string;
  /** Its role in the last committed configuration. */
  readonly membership: 'voter' | 'observer' | 'none';
  /** Undefined while the process is down. */
  readonly role: Role | undefined;
  /** The reason for the halt, if the process halted. */
  readonly halted: string | undefined;
  /** Whether clients are served. */
  readonly isServing: boolean;
  readonly isPaused: boolean;
  /** Epoch that it takes part in; 0 while it is down. */
  readonly epoch: number;
  /** The epoch files on its disk. */
  readonly acceptedEpoch: number;
  readonly currentEpoch: number;
  /** Last applied zxid. */
  readonly applied: string;
  /** Last zxid that would survive a power loss. */
  readonly durable: string;
  /** The last vote sent since the process started. */
  readonly vote: { readonly leader: string; readonly zxid: string; readonly round: number } | undefined;
  /** Number of pending disk operations. */
  readonly diskQueue: number;
  /** lying: it loses every fsync. failing: an error or a crash point is armed. */
  readonly disk: 'sound' | 'slow' | 'stuck' | 'lying' | 'failing';
  /** Percent of the true speed. */
  readonly clockSpeed: number;
  readonly clockOffsetMs: number;
  /** The end of its history, oldest first. */
  readonly log: readonly LabCell[];
  /** The last `DIFF`, `TRUNC` or `SNAP` received, with its zxid and that zxid's position in the history. */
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
  /** The current server, or the last one. */
  readonly server: string | undefined;
  readonly state: 'connected' | 'connecting' | 'stopped';
  /** The client has received SessionExpired. */
  readonly hasExpired: boolean;
  /** The fencing token of the last lock that it got. */
  readonly token: string | undefined;
  /** The last few, oldest first. */
  readonly requests: readonly LabRequest[];
}

export interface LabNetwork {
  /** Cut links, by direction: `A>B`. */
  readonly cuts: readonly string[];
  /** Held packet types: `A->B PROPOSAL`. */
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
  /** The last committed zxid, and its position in the history. */
  readonly decided: string;
  readonly decidedPlace: number;
  /** The message of the violated invariant. A violation stops the run. */
  readonly violation: string | undefined;
  /** The invariant's number in packages/sim/README.md. */
  readonly rule: number | undefined;
}
