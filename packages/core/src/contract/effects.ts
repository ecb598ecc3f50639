// All inputs and effects of the core. The server implements the effects with sockets and files, and the simulator with
// models. The core never waits for an effect: the result of a disk operation arrives as a later input.

import { formatZxid } from '@corral/protocol';
import type { DeferredSaslStep, DeferredToken, EnsembleConfig, JuteWriter, SessionId, Zxid } from '@corral/protocol';
import type { Identity } from '../acl/schemes.ts';
import type { RecoveryTarget } from '../log/recovery-types.ts';
import type { Aside } from '../log/keep-aside.ts';
import type { Tuning } from './options.ts';
import type { Probe } from './probe.ts';

export type { RecoveryTarget } from '../log/recovery-types.ts';
export type { Aside } from '../log/keep-aside.ts';

/** A transaction as Zab sees it: a zxid and an opaque payload. */
export interface Entry {
  readonly zxid: Zxid;
  /** Header, body and digest, as in a PROPOSAL and in a log record. Never changed. */
  readonly payload: Uint8Array;
}

/**
 * Sequence number of a disk operation. Each network send names the last completed one, so that the simulator can check
 * that nothing is acknowledged before it is durable.
 */
export type DiskOp = number;

/** The host's side of one client connection. */
export interface Link {
  /** Output buffer for frames to the client; `flush` sends them. */
  readonly out: JuteWriter;
  /** Bytes queued for sending that the socket has not accepted yet. */
  readonly backlog: number;
  /** True if a client thread owns the socket. That thread disconnects slow readers itself. */
  readonly isRelayed?: boolean;
  /** True if a request above the budget is refused in either mode, because its caller would not wait. */
  readonly isNeverDelayed?: boolean;
  /** Sends the content of `out`, which depends only on the completed disk operations up to `durable`. */
  flush(durable: DiskOp): void;
  /** Closes the connection after sending its queued output. */
  close(): void;
  /** Closes the connection immediately, discarding unsent output. */
  cut(): void;
  /** Pauses reading from the socket. */
  pause(): void;
  resume(): void;
  /** A half-close by the client ends the connection. While the end is held, that waits for further output. */
  holdEnd?(isHeld: boolean): void;
}

/** Reads of one connection that a client thread has answered from its cache. */
export interface CachedAnswers {
  /** Number of reads for each of `cachedOpcodes`. */
  readonly counts: readonly number[];
  readonly lastOpcode: number;
  readonly lastXid: number;
  readonly lastZxid: number;
  readonly bytesReceived: number;
  readonly bytesSent: number;
}

/** A snapshot in chunks. Call `next` until it returns null. */
export interface SnapshotSource {
  readonly zxid: Zxid;
  /** The approximate size, if it is known. */
  readonly bytes?: number;
  /** The memory of chunks that are not read yet: nodes are copied before they change. */
  readonly heldBytes?: number;
  /** False while the server's log lacks `zxid`: a member applies what any quorum has logged. */
  isLogged?(): boolean;
  /** A borrowed chunk is valid only until the next call, which reuses its memory. */
  next(how?: 'borrow'): Uint8Array | null;
  /** Releases a snapshot that will not be read to its end. */
  abandon(): void;
}

/** The history or the tree was replaced while a snapshot was pending. A new attempt can succeed. */
export class SnapshotCancelled extends Error {
  constructor(zxid: Zxid) {
    super(`snapshot ${formatZxid(zxid)} cancelled: the server is synchronizing with a leader`);
  }
}

/** Address at which a member listens for the others; the name is resolved at every dial. */
export interface PeerAddress {
  readonly host: string;
  readonly port: number;
}

/** election: carries votes. quorum: connects learners to their leader. */
export type PeerPort = 'election' | 'quorum';

/** The host's side of one connection to another member. */
export interface PeerLink {
  /** The remote address, for logs. */
  readonly address: string;
  /** Bytes queued for sending that the socket has not accepted yet. */
  readonly backlog: number;
  /**
   * Sends bytes, which are valid only during the call. They depend only on completed disk operations up to `durable`.
   */
  send(bytes: Uint8Array, durable: DiskOp): void;
  /** Lets the host delay the next `peerDrained` while clients need the thread. */
  yieldToClients?(): void;
  /** Closes the connection after sending its queued output. */
  close(): void;
  /** Pauses reading from the socket. */
  pause(): void;
  resume(): void;
}

/** log: appends, epoch files and all else that runs in order with them. snapshot: background snapshots. */
export type DiskQueue = 'log' | 'snapshot';

export interface Host {
  readonly probe?: Probe;
  /** The number of I/O steps that a queue has completed; undefined while it is idle. */
  diskProgress?(queue: DiskQueue): number | undefined;
  /** Appends `count` framed records to the log and answers with the input `appended` once they are durable. */
  append(op: DiskOp, firstZxid: Zxid, bytes: Uint8Array, count: number): void;
  /** The next append starts a new log file. */
  rollLog(): void;
  /** Records that a standalone server enters `epoch`. If the record is lost, only an operator can add voters to it. */
  enterEpochAlone?(epoch: number): void;
  /** Writes a snapshot and answers with the input `snapshotDone`. */
  writeSnapshot(source: SnapshotSource): void;
  /** Asks the host for a `turn` input (a new event loop turn), after the pending inputs. */
  requestTurn(): void;
  /** Asks for a `payment` input at `now`, unless one is already due. A host without it cannot delay clients. */
  requestPayment?(now: number): void;
  /** Stops the server after a fatal error. Nothing more may be acknowledged. */
  halt(reason: string): void;
  /** Logs an event. Never called for an ordinary request. */
  note(event: Note): void;
}

/** Additional duties of the host of an ensemble member. Every disk operation ends with `diskDone` or `diskFailed`. */
export interface EnsembleHost extends Host {
  /** Connects to the first reachable address. Answers with `peerOpened` or `dialFailed`, carrying the id `dial`. */
  dial(dial: number, port: PeerPort, addresses: readonly PeerAddress[]): void;
  /** Requests a `tick` at `now` or soon after. A later call replaces an earlier one. */
  wakeAt(now: number): void;
  /** Durably replaces an epoch file, including its directory entry. */
  writeEpoch(op: DiskOp, file: EpochFile, value: number): void;
  /** Durably replaces the roster file, which lists the members that run Corral and holds the session password key. */
  writeRoster(op: DiskOp, text: string): void;
  /** Records that this server must start without a vote. The next write of currentEpoch clears the mark. */
  markNoVote(op: DiskOp): void;
  /** Removes the transactions after `zxid` from the disk. With `aside`, the old history is kept there. */
  truncate(op: DiskOp, zxid: Zxid, aside: Aside | undefined): void;
  /**
   * Writes a snapshot that replaces the history, then removes the old files with `retireHistory`. If `aside` is set,
   * they, or their tail, are saved there first. The snapshot includes the old history up to the zxid `shared`
   * (Infinity for all of it), which stays readable (`keepHistory`).
   */
  installSnapshot(op: DiskOp, source: SnapshotSource, aside: Aside | undefined, shared?: number): void;
  /**
   * Recovers the state from disk. The result is in the last target that `makeTarget` returned. With `needsAllFiles`, it
   * fails if a file inside the history is missing.
   */
  reload(op: DiskOp, makeTarget: () => RecoveryTarget, needsAllFiles: boolean): void;
  /** Stores the proposed (`next`) or the `active` configuration. */
  writeConfig(op: DiskOp, which: 'next' | 'active', config: EnsembleConfig): void;
}

export type EpochFile = 'acceptedEpoch' | 'currentEpoch' | 'historyId' | 'onlyVoter';

/** The limits by which a client can be throttled. */
export type Limit = 'handshakes' | 'failures' | 'budget' | 'wait' | 'largeRequests';

export type WatchLimit = 'watchBytesMax' | 'watchTotalBytesMax';

/** The memory of watches, beside the limit that it has reached. */
export type WatchUsage = { readonly setting: WatchLimit; readonly bytes: number; readonly bytesMax: number };

/** The limits on the size of a request's result. */
export type SizeLimit = 'multiRead' | 'reply' | 'transaction';

export type Note =
  | { readonly kind: 'sessionExpired'; readonly session: SessionId }
  | { readonly kind: 'sessionMoved'; readonly session: SessionId; readonly address: string }
  | {
      readonly kind: 'authFailed';
      readonly scheme: string;
      readonly address: string;
      readonly reason?: string | undefined;
    }
  | { readonly kind: 'throttled'; readonly limit: Limit; readonly address: string }
  /** `limit` is the setting with its value. `tenant` is the address or the identity that has used it up. */
  | {
      readonly kind: 'delayed';
      readonly limit: string;
      readonly tenant: string;
      readonly address: string;
      readonly session: SessionId;
    }
  | ({ readonly kind: 'watchRefused'; readonly address: string } & WatchUsage)
  | {
      readonly kind: 'tooLarge';
      readonly limit: SizeLimit;
      readonly session: SessionId;
      readonly address?: string;
      /** The size and the limit, in words. */
      readonly excess: string;
    }
  | { readonly kind: 'softQuotaExceeded'; readonly path: string }
  | { readonly kind: 'multiReadTooLarge'; readonly address: string; readonly reason: string }
  | EnsembleNote;

/** A log line about the ensemble or this server's progress. */
export interface EnsembleNote {
  readonly kind: 'ensemble';
  readonly level: 'debug' | 'info' | 'warn' | 'error';
  readonly message: string;
  readonly fields?: Readonly<Record<string, string | number | boolean>>;
}

/** Monotonic milliseconds for all timeouts, wall clock only for what is stored. */
export interface Moment {
  readonly now: number;
  readonly wall: number;
}

type WithoutMoment<T> = T extends Moment ? Omit<T, keyof Moment> : never;
/** An input event without its timestamps, which are added when it is fed to the core. */
export type InputBody = WithoutMoment<Input>;

/** Error message for a reentrant call of `step`. */
export const reentered = (what: string): string =>
  `the core is not reentrant: the host passed it the input '${what}' from inside an effect callback`;

/** Origin of a client's connection, and the facts that its transport knows about the client. */
export interface ClientOrigin {
  /** IP address, never a host name. */
  readonly address: string;
  /** Identities that need no credentials: the client's address, and those that its certificate proves. */
  readonly identities: readonly Identity[];
  /** The transport is safe from eavesdropping and tampering. */
  readonly isSecure: boolean;
  /** The client's name, if it runs inside the server's process. Network clients send theirs in a request. */
  readonly name?: string | undefined;
}

/** A client of which nothing is known but its address. */
export const originOf = (address: string, isSecure = false): ClientOrigin => ({
  address,
  identities: [{ scheme: 'ip', id: address }],
  isSecure,
});

export type Input =
  /** The host is ready, so a member starts its first election. */
  | (Moment & { readonly kind: 'start' })
  /** Hands leadership to another server, and stays out of elections for `restMs` (Infinity for a shutdown). */
  | (Moment & { readonly kind: 'handOver'; readonly restMs: number })
  /** Hands leadership to server `sid`. Nothing happens if `Engine.whyNotHandOverTo` has a reason. */
  | (Moment & { readonly kind: 'handOverTo'; readonly sid: number })
  /** An operator has changed settings. The core writes them into the options that it was given. */
  | (Moment & { readonly kind: 'tune'; readonly tuning: Tuning })
  /** An operator ends a session, wherever its client is. Nothing happens without a leader. */
  | (Moment & { readonly kind: 'endSession'; readonly session: SessionId })
  /** An operator closes a client connection. Its session stays. */
  | (Moment & { readonly kind: 'disconnect'; readonly connection: number })
  /** `connection` is a small integer, which may be reused after `closed`. */
  | (Moment & { readonly kind: 'opened'; readonly connection: number; readonly link: Link } & ClientOrigin)
  /** bytes[start, end) arrived on a connection. The buffer is valid only during this step. */
  | (Moment & {
      readonly kind: 'received';
      readonly connection: number;
      readonly bytes: Uint8Array;
      readonly start: number;
      readonly end: number;
    })
  /** A client's send backlog has emptied. If `hadToWait`, the client has read from its socket, so it is alive. */
  | (Moment & { readonly kind: 'drained'; readonly connection: number; readonly hadToWait?: boolean })
  | (Moment & { readonly kind: 'answered'; readonly connection: number; readonly answers: CachedAnswers })
  /** `wasCutOff`: the host closed the connection for holding too much memory. */
  | (Moment & { readonly kind: 'closed'; readonly connection: number; readonly wasCutOff?: boolean })
  /** The result of verifying a SASL token asynchronously (see `SaslAcceptor.defer`). */
  | (Moment & { readonly kind: 'saslAnswered'; readonly request: DeferredToken; readonly step: DeferredSaslStep })
  | (Moment & { readonly kind: 'turn' })
  /** Timer input, while clients wait for their budget. */
  | (Moment & { readonly kind: 'payment' })
  /** Timer input, which the host sends at least once per tickTime. */
  | (Moment & { readonly kind: 'tick' })
  | (Moment & { readonly kind: 'appended'; readonly op: DiskOp })
  /** A log write failed: the replica halts. */
  | (Moment & { readonly kind: 'diskFailed'; readonly op: DiskOp; readonly reason: string })
  | (Moment & { readonly kind: 'snapshotDone'; readonly zxid: Zxid; readonly error: string | undefined })
  /** The disk budget needs a snapshot. It starts with the next commit. */
  | (Moment & { readonly kind: 'snapshotDue' })
  | EnsembleInput;

export type EnsembleInput =
  /** Sends client labels to the connected Corral members that `to` accepts. Delivery is not guaranteed. */
  | (Moment & { readonly kind: 'sendLabels'; readonly data: Uint8Array; readonly to: (sid: number) => boolean })
  /** `corral cluster initialize`: an operator declares the ensemble new, and lists the observers found empty. */
  | (Moment & { readonly kind: 'initialize'; readonly emptyObservers: readonly number[] })
  /** An operator confirms a configuration that another server has announced. */
  | (Moment & { readonly kind: 'acceptConfig'; readonly version: number })
  /** `dial` is set for an outgoing connection. Peer connections are numbered separately from client connections. */
  | (Moment & {
      readonly kind: 'peerOpened';
      readonly connection: number;
      readonly link: PeerLink;
      readonly port: PeerPort;
      readonly dial: number | undefined;
    })
  | (Moment & { readonly kind: 'dialFailed'; readonly dial: number; readonly reason: string })
  /** bytes[start, end) arrived on a connection. The buffer is valid only during this step. */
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
  input.kind === 'sendLabels' ||
  input.kind === 'initialize' ||
  input.kind === 'acceptConfig';

/** Adds the time to an input in place, because copying polymorphic objects costs more than handling most inputs. */
export function stamped(body: InputBody, { now, wall }: Moment): Input {
  const input = body as InputBody & { now: number; wall: number };
  input.now = now;
  input.wall = wall;
  return input;
}
