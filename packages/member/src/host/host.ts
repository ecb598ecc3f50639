// Drives one engine: feeds it socket, disk and timer events, one at a time, and executes its effects. All protocol
// logic is in the core.

import { createHash } from 'node:crypto';
// Import `performance`, because the global is a getter that would run for every event.
import { performance } from 'node:perf_hooks';
import { Disk, Member, Replica, Shell, readHistoryIdFile, stamped, watchBytes } from '@corral/core';
import type {
  CachedAnswers,
  ClientOrigin,
  Compression,
  Engine,
  HistoryDirs,
  Input,
  InputBody,
  Link,
  Moment,
  Probe,
  ReplicaOptions,
  Restored,
  RestoredState,
  Storage,
  StoredFile,
  Time,
} from '@corral/core';
import { timeShare, timerMs } from '@corral/platform';
import type { Logger } from '@corral/platform';
import type { Zxid } from '@corral/protocol';
import { formatZxid, nextZxid } from '@corral/protocol';
import { NodeFiles, promised, readLastRestore, writeLastRestore } from '@corral/storage';
import { MemberPorts } from './member-ports.ts';
import type { MemberParts } from './member-ports.ts';
import { reporterOf } from '../logging/core-notes.ts';

export interface HostParts {
  readonly options: ReplicaOptions;
  /** The ensemble and peer network options; undefined for a standalone server. */
  readonly member: MemberParts | undefined;
  readonly storage: Storage;
  readonly dirs: HistoryDirs;
  readonly compression: Compression;
  readonly logger: Logger;
  /** Hooks for metrics and diagnostics. They are reused when a snapshot restore replaces the engine. */
  readonly probe: Probe;
  /** Called after each step of the core, with the time at which it began. */
  readonly stepped: (began: number) => void;
  /** Called once, when the replica has halted. */
  readonly halted: (reason: string) => void;
  readonly snapshotWritten: (ms: number) => void;
  /** Called before a batch of `count` transactions is appended to the log. */
  readonly appending: (count: number) => void;
  readonly appended: (ms: number) => void;
  /** Reports how late a tick fired because the event loop was busy. */
  readonly tickLate: (ms: number) => void;
}

/** A client's connection, through a socket or from inside this process. */
type ClientLink = Link & { readonly id: number };

const cannotDial = (): never => {
  throw new Error('a standalone server cannot connect to peers');
};

/** A tree digest is recorded about every `digestEvery` transactions; this many are kept. */
const digestsKept = 64;
const digestEvery = 128;

export const moment = (): Moment => ({ now: performance.now(), wall: Date.now() });

/** Timers run through setImmediate, after the I/O poll, so pending heartbeats are read before a session can expire. */
const systemTime: Omit<Time, 'soon'> = {
  moment,
  at(now, task) {
    let immediate: NodeJS.Immediate | undefined;
    const timer = setTimeout(() => (immediate = setImmediate(task)), timerMs(now - performance.now()));
    return () => {
      clearTimeout(timer);
      clearImmediate(immediate);
    };
  },
};

export class EngineHost {
  /** The server's state machine. Only a snapshot restore (`replaceState`) replaces it. */
  engine: Engine;
  /** The zxid of the last `replaceState`, or 0. Earlier transactions belong to a different tree. */
  restoredAt: number;
  readonly disk: Disk;
  readonly options: ReplicaOptions;
  /** The quorum and election ports; undefined for a standalone server. */
  readonly ports: MemberPorts | undefined;
  readonly #shell: Shell;
  readonly #snapDir: string;
  readonly #stepped: HostParts['stepped'];
  readonly #snapshotWritten: HostParts['snapshotWritten'];
  /** The HMAC key for the session passwords of a standalone server. */
  readonly #key: string | undefined;
  #isReplacing = false;
  #isStopped = false;
  #isReadingPeer = false;
  /** The turn that the core requested while it handled the current read from a peer. */
  #turn: (() => void) | undefined;
  #idle: (() => void) | undefined;
  /** Zxid and tree digest at intervals, oldest first. */
  readonly digests: { zxid: number; digest: bigint }[] = [];

  /** The engine takes ownership of `restored`. The host must keep no reference, as the engine may replace it. */
  constructor(parts: HostParts, restored: Restored) {
    const { options, logger, member } = parts;
    const ports = member && new MemberPorts(member, logger, (input) => this.step(input));
    this.options = options;
    this.ports = ports;
    this.#snapDir = parts.dirs.snapDir;
    this.restoredAt = readLastRestore(this.#snapDir, restored.state.tree.lastZxid);
    this.#stepped = parts.stepped;
    this.#snapshotWritten = parts.snapshotWritten;
    this.#key = restored.roster?.key;
    this.disk = new Disk(parts.storage, parts.dirs, parts.compression);
    this.#shell = new Shell({
      disk: this.disk,
      time: { ...systemTime, soon: (task) => this.#soon(task) },
      net: ports ?? { dial: cannotDial },
      keepConfig: (which, config) => member?.dynamicConfig?.write(which, config),
      options,
      feed: (input) => this.step(input),
      halted: (reason) => {
        this.#shell.stop();
        parts.halted(reason);
      },
      noted: reporterOf(logger),
      observer: {
        ...parts.probe,
        appending: (_records, count) => parts.appending(count),
        appended: (ms, first, count) => {
          parts.appended(ms);
          parts.probe.appended?.(ms, first, count);
        },
        tickLate: parts.tickLate,
        stored: (kind, { path: file, bytes }, ms) => {
          logger.info(
            { file, bytes, ms: Math.round(ms) },
            kind === 'snapshot' ? 'snapshot written' : 'snapshot installed',
          );
          if (kind === 'snapshot') parts.snapshotWritten(Math.round(ms));
        },
        // A failed snapshot is not fatal, because the log still holds every transaction.
        snapshotFailed: (zxid, error) =>
          logger.error(
            { zxid: formatZxid(zxid), error },
            'the snapshot could not be written; the transaction log keeps growing',
          ),
        configured: (which, config) => ports?.configured(which, config),
      },
    });
    this.engine =
      member === undefined
        ? new Replica(options, this.#shell, restored.state, restored.replayed, this.#key)
        : new Member(options, member.ensemble, this.#shell, restored);
    member?.network.known.setAnnounced(() => this.engine.zab?.election.edited.hosts ?? []);
  }

  /** Starts the clock. Call it once clients can connect, so that a slow startup does not expire their sessions. */
  start(): void {
    this.#shell.start();
    this.step({ kind: 'start' });
  }

  // Inputs to the engine.

  step(input: InputBody): void {
    // Nothing may be proposed while the tree is being replaced.
    if (this.#isReplacing && input.kind === 'tick') return;
    this.#isReadingPeer = input.kind === 'peerReceived';
    const at = moment();
    if (this.#isReadingPeer && this.engine.zab?.isServing === true) timeShare.requested(at.now);
    this.#feed(stamped(input, at));
    this.#isReadingPeer = false;
    const turn = this.#turn;
    this.#turn = undefined;
    turn?.();
    if (input.kind === 'appended') this.#rememberDigest();
    this.#checkIdle();
  }

  /** A peer batches its packets itself, so waiting for the end of the event loop turn would only add latency. */
  #soon(task: () => void): void {
    if (this.#isReadingPeer && this.#turn === undefined) this.#turn = task;
    else setImmediate(task);
  }

  opened(link: ClientLink, { address, identities, isSecure, name }: ClientOrigin): void {
    if (this.#isReplacing) {
      this.#shell.probe.refused?.(address, 'restoring');
      return link.cut();
    }
    const { id: connection } = link;
    this.#feed({
      kind: 'opened',
      connection,
      link,
      address,
      identities,
      isSecure,
      name,
      now: performance.now(),
      wall: Date.now(),
    });
  }

  /** Returns the work units that the bytes cost. Bulk work yields to all other requests. */
  received({ id: connection }: ClientLink, bytes: Uint8Array, start: number, end: number, isBulk = false): number {
    // Input that was held back may outlast its connection.
    if (isBulk && (this.#isStopped || this.#isReplacing)) return 0;
    const { work, connections } = this.engine.pipeline.ctx;
    const before = work.spent;
    const now = performance.now();
    // A bulk request counts as one on a new connection, so that it does not pause its own lane.
    timeShare.requested(now, isBulk ? now : connections.get(connection)?.openedAt);
    this.#feed({ kind: 'received', connection, bytes, start, end, now, wall: Date.now() });
    return work.spent - before;
  }

  /** A total that grows with each watch that is refused, and with those beyond the most that the connection has had. */
  newWatches({ id }: ClientLink): number {
    const { connections, stats } = this.engine.pipeline.ctx;
    return (connections.get(id)?.watchBytesHeld ?? 0) / watchBytes(0) + stats.watchesRefused;
  }

  drained({ id: connection }: ClientLink, hadToWait: boolean): void {
    this.#feed({ kind: 'drained', connection, hadToWait, now: performance.now(), wall: Date.now() });
  }

  answered({ id: connection }: ClientLink, answers: CachedAnswers): void {
    this.#feed({ kind: 'answered', connection, answers, now: performance.now(), wall: Date.now() });
  }

  closed({ id: connection }: ClientLink, wasCutOff = false): void {
    this.#feed({ kind: 'closed', connection, wasCutOff, now: performance.now(), wall: Date.now() });
  }

  #feed(input: Input): void {
    this.engine.step(input);
    this.#stepped(input.now);
  }

  #rememberDigest(): void {
    const { tree } = this.engine.inspect();
    const last = this.digests.at(-1)?.zxid ?? 0;
    if (tree.lastZxid - last < digestEvery) return;
    this.digests.push({ zxid: tree.lastZxid, digest: tree.digest.value });
    if (this.digests.length > digestsKept) this.digests.shift();
  }

  /**
   * Replaces the whole state. It gets a zxid above all earlier ones, so a restart loads its snapshot and no client sees
   * zxids go backward. If the snapshot cannot be written, rejects and keeps the old state.
   */
  async replaceState(state: RestoredState, disconnectClients: () => void): Promise<Zxid> {
    if (this.engine.zab !== undefined)
      throw new Error('a member of an ensemble takes its state from the leader: restore on a standalone server');
    if (this.#isReplacing) throw new Error('a restore is already in progress');
    this.#isReplacing = true;
    try {
      disconnectClients();
      await this.settle();
      state.tree.lastZxid = nextZxid(Math.max(state.tree.lastZxid, this.engine.inspect().tree.lastZxid) as Zxid);
      const engine = new Replica(this.options, this.#shell, state, 0, this.#key);
      writeLastRestore(this.#snapDir, state.tree.lastZxid);
      await this.storeSnapshot(engine);
      this.engine = engine;
      this.restoredAt = state.tree.lastZxid;
      this.digests.length = 0;
      this.disk.roll();
      return state.tree.lastZxid;
    } finally {
      this.#isReplacing = false;
    }
  }

  /** An id of the transaction history. A standalone server derives it from the session key stored with its data. */
  historyName(): string {
    const number = Math.abs(readHistoryIdFile(new NodeFiles(), this.#snapDir));
    const facts = this.ports === undefined ? `alone ${this.#key} ${this.restoredAt}` : `member ${number}`;
    return createHash('sha256').update(facts).digest('hex').slice(0, 16);
  }

  async storeSnapshot(engine: Engine = this.engine): Promise<StoredFile & { readonly zxid: Zxid }> {
    const began = performance.now();
    const source = engine.snapshotSource();
    const file = await promised<StoredFile>((done) => this.disk.snapshot(source, done, 'none'));
    this.#snapshotWritten(Math.round(performance.now() - began));
    return { ...file, zxid: source.zxid };
  }

  // Shutdown.

  /** Resolves when every write in flight is durable and answered, and the snapshot under way is written. */
  async settle(): Promise<void> {
    if (!this.engine.isIdle && !this.engine.isHalted) await new Promise<void>((resolve) => (this.#idle = resolve));
    await promised((done) => this.disk.settle(done));
  }

  #checkIdle(): void {
    if (this.#idle === undefined || (!this.engine.isIdle && !this.engine.isHalted)) return;
    this.#idle();
    this.#idle = undefined;
  }

  stop(): void {
    this.#isStopped = true;
    this.engine.stopped();
    this.#shell.stop();
    this.ports?.close();
  }
}
