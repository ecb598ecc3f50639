// The vocabulary of Zab: its settings, what it asks of the state machine above, which sees what it orders, and what a role is.
// To Zab a transaction is bytes with a zxid.

import type { EnsembleConfig, Epoch, ForwardedRequest, HandOver, JuteWriter, SessionId, Zxid } from '@corral/protocol';
import type { Entry, PeerAddress, PeerLink, RecoveryTarget, SnapshotSource } from '../contract/effects.ts';
import type { Election } from './election/election.ts';
import type { ReconfigRequest } from './leading/reconfiguration.ts';

/** Settings of a member. Times in milliseconds. */
export interface EnsembleOptions {
  readonly sid: number;
  /** In force when the server starts. */
  readonly config: EnsembleConfig;
  /** Proposed before the server stopped, newer than `config`. */
  readonly nextConfig?: EnsembleConfig;
  /** Of a configuration in the data that must not come back, as in a backup of another ensemble. */
  readonly overruledVersion?: Zxid | undefined;
  readonly peerType: 'participant' | 'observer';
  readonly tickMs: number;
  readonly initLimitMs: number;
  readonly syncLimitMs: number;
  readonly electionMinMs: number;
  readonly electionMaxMs: number;
  readonly electionFinalizeMs: number;
  /** Decided transactions kept in memory for learners that are a little behind. */
  readonly commitLogCount: number;
  readonly commitLogBytes: number;
  readonly forceSnapshotSync: boolean;
  /** A leader whose counter has come this far makes room for a new epoch. */
  readonly counterMax: number;
  readonly leaderServes: boolean;
  readonly readOnlyEnabled: boolean;
  readonly reconfigEnabled: boolean;
  readonly standaloneEnabled: boolean;
}

/** The two values a member promises by: each is durable before anything is said that rests on it. */
export interface Epochs {
  /** Highest epoch this server has agreed to take part in. */
  accepted: number;
  /** Epoch of the leader whose history this server has. */
  current: number;
  /** Number of the history (history-identity.ts), as its file has it. */
  historyId?: number;
}

/** A snapshot that is arriving as a stream. */
export interface IncomingSnapshot {
  /** Takes bytes[start, end); returns where the stream ended, or `end` while it goes on. Throws ProtocolError. */
  push(bytes: Uint8Array, start: number, end: number): number;
  readonly isComplete: boolean;
  /** The configuration in the complete state, if it holds one. */
  readonly config: EnsembleConfig | undefined;
  /** The received state as a snapshot file, named `zxid`. */
  source(zxid: Zxid): SnapshotSource;
  /** From now on this is the state. */
  adopt(): void;
}

/** Transactions on the disk behind its newest snapshot. */
export interface RestoredHistory {
  /** Zxid before the first of `entries`. */
  readonly base: Zxid;
  readonly entries: readonly Entry[];
}

/** How the state machine reaches the leader from a learner. */
export interface LeaderAccess {
  forward(request: ForwardedRequest, identities: Identities): void;
  revalidate(session: SessionId, timeoutMs: number): void;
}

/** Identities of a connection in the form of the wire; null for the server's own requests. */
export type Identities = readonly { readonly scheme: string | null; readonly id: string | null }[] | null;

/** How the state machine has its transactions ordered as the leader. */
export interface Ordering {
  /** Zxid before the first proposal of the epoch. */
  readonly epochStart: Zxid;
  /** Takes the next proposal: the caller appends its record to what is returned, then says which part is the payload. */
  begin(zxid: Zxid): JuteWriter;
  /** Returns the length of the payload. */
  end(zxid: Zxid, payload: Uint8Array): number;
  /** The configuration that is asked for with the version `zxid`, or the error code that refuses it. */
  plan(request: ReconfigRequest, expectedVersion: bigint, zxid: Zxid): EnsembleConfig | number;
  /** The proposal `zxid` was the transaction of a configuration. */
  reconfigure(zxid: Zxid, config: EnsembleConfig): void;
  /** Calls back when a majority has confirmed this leader and all proposed so far is decided. */
  confirm(done: () => void): void;
  /** Tells the learner `from` that the session has moved away. */
  moved(session: SessionId, from: number): void;
}

/** Clients as they are served in the present role, for what leader and learners tell each other about them. */
export interface Clients {
  /** Undefined where writes are not ordered. */
  readonly proposals:
    | {
        /** The client of a session has moved to a learner. Returns whether the session is alive. */
        revalidateFor(learner: number, session: SessionId, timeoutMs: number): boolean;
        syncFor(learner: number, session: SessionId): void;
      }
    | undefined;
  readonly sessions: {
    /** A learner has heard from the client of a session. */
    touched(session: SessionId): void;
  };
  readonly learner: {
    revalidated(session: SessionId, isValid: boolean): void;
    moved(session: SessionId): void;
    /** The leader has answered the oldest sync. */
    synced(): void;
    takeTouched(): readonly (readonly [session: SessionId, timeoutMs: number])[];
  };
}

/** The state machine that the broadcast keeps in step on all servers. */
export interface Application {
  /** Last transaction in memory. */
  readonly applied: Zxid;
  /** Whether a node was last changed by a transaction between these two. Looks at every node. */
  hasChangesBetween(after: Zxid, before: Zxid): boolean;
  /** A decided transaction, next in order. Returns whether the tree is the one its digest speaks of; undefined if it has none. */
  deliver(entry: Entry): boolean | undefined;
  /** Learning: keeps back whatever clients are answered until `trust`, and has transactions made that tell more. */
  doubt(): void;
  trust(): void;
  /** Next in order in the history of a leader that is not established yet: it may not be decided, so no client hears of it. */
  assume(entry: Entry): void;
  /** Leading: what this server proposed is decided up to zxid. */
  decided(zxid: Zxid): void;
  lead(ordering: Ordering): void;
  /** Learning from server `sid`, which leads `epoch`. */
  follow(leader: LeaderAccess, sid: number, epoch: Epoch): void;
  serveReadOnly(): void;
  /** Answers what is in flight, takes nothing new, and then begins a new epoch. */
  beginHandOver(reason: string): void;
  /** Learning: no more requests for this leader. */
  hold(): void;
  /** The term of the leader, or of this one, is over, and this is who leads the next epoch. */
  handedOver(over: HandOver, epoch: Epoch): void;
  /** Serves nobody any more; memory stays at what is decided. */
  stop(): void;
  /** The configuration may have changed: /zookeeper/config has to show it. */
  configured(): void;
  /** The configuration in /zookeeper/config, if it holds one. */
  readonly appliedConfig: EnsembleConfig | undefined;

  /** A learner has forwarded the request of a client. */
  request(learner: number, request: ForwardedRequest, identities: Identities): void;
  readonly sessionCount: number;
  readonly hasAccessRules: boolean;
  readonly pipeline: Clients;

  /**
   * Looks into a transaction before it is logged; returns the configuration in that of a reconfiguration. Throws
   * UnreadableTxn for one that could not be applied.
   */
  check(zxid: Zxid, payload: Uint8Array): EnsembleConfig | undefined;
  /** The configuration in a reconfiguration's transaction; undefined for any other. */
  configOf(entry: Entry): EnsembleConfig | undefined;

  /** The state in memory as a stream for a learner, or as a file. */
  snapshot(form: 'stream' | 'file'): SnapshotSource;
  receiveSnapshot(): IncomingSnapshot;
  /** Where the disk's state is restored to, and how it becomes the state. */
  reload(): { makeTarget(): RecoveryTarget; adopt(): RestoredHistory };
}

/** Calls that a role may make to its server while it lasts. */
export interface Term {
  /** Wants the input `turn`. */
  requestTurn(): void;
  /** Connects to another member's quorum port; returns the number that the connection or the failure comes with. */
  dial(addresses: readonly PeerAddress[]): number;
  /** Keeps the proposed configuration in step with the history. */
  readonly configuration: {
    precedes(config: EnsembleConfig): void;
    propose(config: EnsembleConfig): void;
    adopt(config: EnsembleConfig, epoch: Epoch): void;
  };
  /** Brings a configuration into force. */
  activate(config: EnsembleConfig): void;
  /** The role has a leader that a quorum follows: LOOKING servers are told of it. */
  established(state: Role['kind'], epoch: Epoch): void;
  /** Ends the role and looks for a leader again, or follows the designated one. A planned end is logged as `info`. */
  leave(reason: string, designated?: number, level?: 'info' | 'warn'): void;
  /** The same, and looks for one only after `restMs`, or when others do. */
  leaveFor(restMs: number, reason: string): void;
  /** The elected leader could not be reached, or it was and did not get as far as to be followed. */
  didNotLead(sid: number, wasReached: boolean, costMs: number): void;
  /** Facts that the election port knows. */
  readonly election: Pick<Election, 'lookedAt' | 'hasJoinedOthers'>;
}

/** The inputs of a term, as its role handles them. */
export interface Role {
  readonly kind: 'leading' | 'following' | 'observing';
  /** Whether clients are served in this role. */
  readonly isServing: boolean;
  start(): void;
  opened(connection: number, link: PeerLink, dial: number | undefined): void;
  received(connection: number, bytes: Uint8Array, start: number, end: number): void;
  drained(connection: number): void;
  closed(connection: number): void;
  dialFailed(dial: number, reason: string): void;
  /** Everything logged up to zxid is durable here. */
  accepted(zxid: Zxid): void;
  turn(): void;
  tick(): void;
  /** When `tick` is wanted next. */
  readonly deadline: number;
  /** Sends what the step has written. */
  flush(): void;
  /** Closes all connections of the role. */
  end(): void;
}
