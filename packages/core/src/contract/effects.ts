// Everything the core may do to the outside world, and everything it may hear from it. The server implements these
// effects with sockets and files, a simulator with whatever it likes; the core calls them while it handles an input and
// never waits for one: what a disk operation led to arrives as a later input.

import type { EnsembleConfig, JuteWriter, SessionId, Zxid } from '@corral/protocol';
import type { Identity } from '../acl/schemes.ts';
import type { RecoveryTarget } from '../log/recovery.ts';
import type { Tuning } from './options.ts';
import type { Probe } from './probe.ts';

export type { RecoveryTarget } from '../log/recovery.ts';

/** A transaction as Zab knows it. */
export interface Entry {
  readonly zxid: Zxid;
  /** Header, body and digest, as in a PROPOSAL and in a log record. Never changed. */
  readonly payload: Uint8Array;
}

/** Number of a disk operation; an effect that promises durability names the one it waited for. */
export type DiskOp = number;

/** The host's side of one client connection. */
export interface Link {
  /** Frames are written here; `flush` sends them. */
  readonly out: JuteWriter;
  /** Bytes handed over and not yet taken by the network. */
  readonly backlog: number;
  /** Another thread has the socket, and cuts off clients that leave too much unread. */
  readonly isRelayed?: boolean;
  /** Sends what `out` holds. It rests on all disk operations up to `durable`, which have been reported done. */
  flush(durable: DiskOp): void;
  /** Sends what is left, then closes. */
  close(): void;
  /** Closes at once, and frees what the network has not taken. */
  cut(): void;
  /** Stops and restarts the arrival of bytes. */
  pause(): void;
  resume(): void;
}

/** Reads of one connection that a client thread has answered from its cache. */
export interface CachedAnswers {
  /** For each of `cachedOpcodes`. */
  readonly counts: readonly number[];
  readonly lastOpcode: number;
  readonly lastXid: number;
  readonly lastZxid: number;
  readonly bytesReceived: number;
  readonly bytesSent: number;
}

/** A snapshot on its way to a file: pull until it returns null. */
export interface SnapshotSource {
  readonly zxid: Zxid;
  next(): Uint8Array | null;
  /** Gives up: nothing more will be pulled. */
  abandon(): void;
}

/** Address at which a member listens for the others; the name is resolved at every dial. */
export interface PeerAddress {
  readonly host: string;
  readonly port: number;
}

/** election: votes. quorum: between a leader and those who learn from it. */
export type PeerPort = 'election' | 'quorum';

/** The host's side of one connection to another member. */
export interface PeerLink {
  /** The other end, for reports. */
  readonly address: string;
  /** Bytes handed over and not yet taken by the network. */
  readonly backlog: number;
  /** Sends bytes, which must not change any more. They rest on all disk operations up to `durable`, reported done. */
  send(bytes: Uint8Array, durable: DiskOp): void;
  /** Sends what is left, then closes. */
  close(): void;
  /** Stops and restarts the arrival of bytes. */
  pause(): void;
  resume(): void;
}

export interface Host {
  readonly probe?: Probe;
  /** Appends `count` framed records to the log and answers with the input `appended` once they are durable. */
  append(op: DiskOp, firstZxid: Zxid, bytes: Uint8Array, count: number): void;
  /** The next append starts a new log file. */
  rollLog(): void;
  /** Writes a snapshot and answers with the input `snapshotDone`. */
  writeSnapshot(source: SnapshotSource): void;
  /** Asks for the input `turn`, after the inputs that wait already. */
  requestTurn(): void;
  /** Something that must not be survived: the process stops, nothing more is acknowledged. */
  halt(reason: string): void;
  /** Worth a line in the log, never on the path of an ordinary request. */
  note(event: Note): void;
}

/** Additional duties of the host of an ensemble member. Every disk operation ends with `diskDone` or `diskFailed`. */
export interface EnsembleHost extends Host {
  /** Connects to the first of the addresses that answers: `peerOpened` with this number, or `dialFailed`. */
  dial(dial: number, port: PeerPort, addresses: readonly PeerAddress[]): void;
  /** Wants a `tick` at `now` or soon after. A later call replaces an earlier one. */
  wakeAt(now: number): void;
  /** Replaces an epoch file, durably, its name included. */
  writeEpoch(op: DiskOp, file: EpochFile, value: number): void;
  /** The same for the roster. */
  writeRoster(op: DiskOp, text: string): void;
  /** Cuts the history on disk behind `zxid`, as `truncateHistory` does. */
  truncate(op: DiskOp, zxid: Zxid): void;
  /**
   * Writes a snapshot that replaces the history before it: once it is durable, the log files before it are retired, as
   * `retireHistory` does. `aside`: name of a directory beside them into which they are moved instead.
   */
  installSnapshot(op: DiskOp, source: SnapshotSource, aside: string | undefined): void;
  /** Restores the state from the disk into the last target that is asked for. */
  reload(op: DiskOp, makeTarget: () => RecoveryTarget): void;
  /** Keeps a configuration of the ensemble: `next` is proposed, `active` is in force. */
  writeConfig(op: DiskOp, which: 'next' | 'active', config: EnsembleConfig): void;
}

/** Two epochs, and the number of the history they belong to. */
export type EpochFile = 'acceptedEpoch' | 'currentEpoch' | 'historyId';

/** The limits for which a client is turned away. */
export type Limit = 'handshakes' | 'failures' | 'budget' | 'wait' | 'largeRequests';

export type Note =
  | { readonly kind: 'sessionExpired'; readonly session: SessionId }
  | { readonly kind: 'sessionMoved'; readonly session: SessionId; readonly address: string }
  | { readonly kind: 'authFailed'; readonly scheme: string; readonly address: string }
  | { readonly kind: 'throttled'; readonly limit: Limit; readonly address: string }
  | { readonly kind: 'softQuotaExceeded'; readonly path: string }
  | EnsembleNote;

/** Events between members, in words for the log. */
export interface EnsembleNote {
  readonly kind: 'ensemble';
  readonly level: 'debug' | 'info' | 'warn' | 'error';
  readonly message: string;
  readonly facts?: Readonly<Record<string, string | number | boolean>>;
}

/** Monotonic milliseconds for all timeouts, wall clock only for what is stored. */
export interface Moment {
  readonly now: number;
  readonly wall: number;
}

type WithoutMoment<T> = T extends Moment ? Omit<T, keyof Moment> : never;
/** An input without the time, which is added when it is handled. */
export type InputBody = WithoutMoment<Input>;

/** Message for a host that gives the core an input before it has handled the previous one. */
export const reentered = (what: string): string =>
  `the host gave '${what}' to the core from inside an effect: inputs must come one after the other`;

/** Origin of a client's connection, and the facts that its transport knows about the client. */
export interface ClientOrigin {
  /** Literal address. */
  readonly address: string;
  /** Identities that need no credentials: the client's address, and those that its certificate proves. */
  readonly identities: readonly Identity[];
  /** Nobody else can read or change what is sent. */
  readonly isSecure: boolean;
}

/** A client of which nothing is known but its address. */
export const originOf = (address: string, isSecure = false): ClientOrigin => ({
  address,
  identities: [{ scheme: 'ip', id: address }],
  isSecure,
});

export type Input =
  /** The host is ready: a member looks for the others. */
  | (Moment & { readonly kind: 'start' })
  /** Another server is to lead: this one keeps out of elections for `restMs`, or for good when it stops. */
  | (Moment & { readonly kind: 'handOver'; readonly restMs: number })
  /** An operator has changed settings. The core writes them into the options that it was given. */
  | (Moment & { readonly kind: 'tune'; readonly tuning: Tuning })
  /** An operator ends a session, wherever its client is. Nothing happens without a leader. */
  | (Moment & { readonly kind: 'endSession'; readonly session: SessionId })
  /** `connection` is a small number, free again after `closed`. */
  | (Moment & { readonly kind: 'opened'; readonly connection: number; readonly link: Link } & ClientOrigin)
  /** bytes[start, end) arrived; the memory is only borrowed. */
  | (Moment & {
      readonly kind: 'received';
      readonly connection: number;
      readonly bytes: Uint8Array;
      readonly start: number;
      readonly end: number;
    })
  /** The backlog of a link has gone. That shows that the client lives, unless `hadToWait` is false. */
  | (Moment & { readonly kind: 'drained'; readonly connection: number; readonly hadToWait?: boolean })
  | (Moment & { readonly kind: 'answered'; readonly connection: number; readonly answers: CachedAnswers })
  /** `wasCutOff`: by its thread, for the memory that it held. */
  | (Moment & { readonly kind: 'closed'; readonly connection: number; readonly wasCutOff?: boolean })
  | (Moment & { readonly kind: 'turn' })
  /** At least once per tickTime. */
  | (Moment & { readonly kind: 'tick' })
  | (Moment & { readonly kind: 'appended'; readonly op: DiskOp })
  /** A log write failed: the replica halts. */
  | (Moment & { readonly kind: 'diskFailed'; readonly op: DiskOp; readonly reason: string })
  | (Moment & { readonly kind: 'snapshotDone'; readonly zxid: Zxid; readonly error: string | undefined })
  | EnsembleInput;

export type EnsembleInput =
  /** An operator declares the ensemble new, and has found these observers empty. `Guards` may refuse it. */
  | (Moment & { readonly kind: 'initialize'; readonly emptyObservers: readonly number[] })
  /** An operator confirms a configuration that another server has announced. */
  | (Moment & { readonly kind: 'acceptConfig'; readonly version: number })
  /** `dial` is there when this side asked for the connection. Numbers as with client connections, but of their own. */
  | (Moment & {
      readonly kind: 'peerOpened';
      readonly connection: number;
      readonly link: PeerLink;
      readonly port: PeerPort;
      readonly dial: number | undefined;
    })
  | (Moment & { readonly kind: 'dialFailed'; readonly dial: number; readonly reason: string })
  /** bytes[start, end) arrived; the memory is only borrowed. */
  | (Moment & {
      readonly kind: 'peerReceived';
      readonly connection: number;
      readonly bytes: Uint8Array;
      readonly start: number;
      readonly end: number;
    })
  | (Moment & { readonly kind: 'peerDrained'; readonly connection: number })
  | (Moment & { readonly kind: 'peerClosed'; readonly connection: number })
  | (Moment & { readonly kind: 'diskDone'; readonly op: DiskOp });

export const isEnsembleInput = (input: Input): input is EnsembleInput =>
  input.kind === 'peerReceived' ||
  input.kind === 'peerOpened' ||
  input.kind === 'peerDrained' ||
  input.kind === 'peerClosed' ||
  input.kind === 'dialFailed' ||
  input.kind === 'diskDone' ||
  input.kind === 'initialize' ||
  input.kind === 'acceptConfig';

/** Adds the time to an input, in place: copying objects of so many shapes costs more than most steps do. */
export function stamped(body: InputBody, { now, wall }: Moment): Input {
  const input = body as InputBody & { now: number; wall: number };
  input.now = now;
  input.wall = wall;
  return input;
}
