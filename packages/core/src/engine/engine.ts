// Base class of the standalone server and the ensemble member. A host feeds it with `step` and reads it with `inspect`.

import { reentered } from '../contract/effects.ts';
import type { DiskQueue, Host, Input, Moment, SnapshotSource } from '../contract/effects.ts';
import type { ReplicaOptions, Tuning } from '../contract/options.ts';
import type { Context } from '../pipeline/context/context.ts';
import type { Pipeline } from '../pipeline/pipeline.ts';
import type { Reaper } from '../state/reaper.ts';
import type { RestoredState } from '../state/restored-state.ts';
import { Snapshots, randomFrom, snapshotOf } from '../state/snapshots.ts';
import type { CacheSource } from '../threads/thread-hub.ts';
import type { ZabNode } from '../zab/zab-node.ts';
import { DiskWatch } from './disk-watch.ts';

/** The state of an engine. Read it between two inputs, and never change it. */
export type EngineView = Pick<
  Context,
  | 'options'
  | 'state'
  | 'tree'
  | 'sessions'
  | 'locals'
  | 'connections'
  | 'watches'
  | 'permissions'
  | 'access'
  | 'passwords'
  | 'schemes'
  | 'memory'
  | 'throttle'
  | 'stats'
>;

const defaultSyncLimitTicks = 5;

export abstract class Engine {
  /** The request pipeline of the current role. */
  abstract readonly pipeline: Pipeline;
  /** This server's Zab state machine; undefined on a standalone server. */
  abstract readonly zab: ZabNode | undefined;
  /** Bytes of log records that are not durable yet. */
  abstract readonly pendingLogBytes: number;
  readonly disks: Readonly<Record<DiskQueue, DiskWatch>>;
  protected readonly options: ReplicaOptions;
  protected readonly random: () => number;
  protected readonly snapshots: Snapshots;
  protected state: RestoredState;
  /** Deletes empty containers and expired TTL nodes; defined only on a leader or standalone server. */
  protected reaper: Reaper | undefined;
  protected now = 0;
  protected wall = 0;
  readonly #host: Host;
  #isHalted = false;
  #isStepping = false;

  /** `replayed`: transactions that came from the log at start; they count towards the next snapshot. */
  constructor(
    options: ReplicaOptions,
    host: Host,
    state: RestoredState,
    replayed: number,
    syncLimitMs: number = options.syncLimitMs ?? defaultSyncLimitTicks * options.tickMs,
  ) {
    const watch = (queue: DiskQueue): DiskWatch => new DiskWatch(queue, host, options.tickMs, syncLimitMs);
    this.disks = { log: watch('log'), snapshot: watch('snapshot') };
    this.options = options;
    this.#host = host;
    this.state = state;
    this.random = randomFrom(options.seed);
    this.snapshots = new Snapshots(options, host, this.random, replayed, () => this.snapshotSource());
  }

  /**
   * Handles one input to completion.
   *
   * @throws Error when called from an effect of another step, where the state is inconsistent.
   */
  step(input: Input): void {
    if (this.#isHalted) return;
    if (this.#isStepping) throw new Error(reentered(input.kind));
    this.#isStepping = true;
    try {
      this.setClock(input);
      this.handle(input);
      this.settle();
    } catch (error) {
      // After an unexpected error, the state in memory may be wrong. Only the data on disk can be trusted.
      this.halt(`internal error: ${error instanceof Error ? (error.stack ?? error.message) : String(error)}`);
    } finally {
      this.#isStepping = false;
    }
  }

  protected setClock({ now, wall }: Moment): void {
    const { ctx } = this.pipeline;
    this.now = ctx.now = now;
    this.wall = ctx.wall = wall;
    this.pipeline.sessions.observe(now);
    // Before the input and not on a timer, or a process that wakes from a pause would answer first.
    this.pipeline.connections.lease.check(this.lease);
  }

  /** The right to answer clients; undefined if none is needed. */
  protected abstract readonly lease: { readonly end: number; readonly lapsedMs: number } | undefined;

  /** Inputs from clients and clocks are handled alike in every role. */
  protected handle(input: Input): void {
    switch (input.kind) {
      case 'received':
        return this.pipeline.connections.received(input);
      case 'opened':
        return this.pipeline.connections.opened(input);
      case 'closed':
        return this.pipeline.connections.closed(input);
      case 'drained':
        return this.pipeline.connections.drained(input);
      case 'answered':
        return this.pipeline.cachedReads.answered(input.connection, input.answers);
      case 'saslAnswered':
        return this.pipeline.connections.saslAnswered(input);
      case 'tick':
        return this.tick();
      case 'payment':
        return this.pipeline.connections.resumeDelayed();
      case 'tune':
        return this.#tune(input.tuning);
      case 'endSession':
        return this.pipeline.endSession(input.session);
      case 'disconnect': {
        const connection = this.inspect().connections.get(input.connection);
        return connection && this.pipeline.connections.disconnect(connection);
      }
      case 'diskFailed':
        return this.halt(`the disk failed: ${input.reason}`);
      case 'snapshotDue':
        return this.snapshots.request();
      case 'snapshotDone':
        return this.snapshots.done(input.zxid, input.wall, input.error);
      default:
        throw new Error(`${input.kind} input needs an ensemble member, but this server is standalone`);
    }
  }

  /** Applies changed settings. Most parts read the options on each use; the others are updated here. */
  #tune(tuning: Tuning): void {
    const { snapCount, snapBytes } = this.options;
    Object.assign(this.options, tuning);
    if (tuning.snapCount !== snapCount || tuning.snapBytes !== snapBytes) this.snapshots.drawThresholds();
    this.pipeline.ctx.throttle.configure(tuning.throttle);
    this.pipeline.connections.resumeWaiting(); // a limit may have been raised
    this.pipeline.connections.resumeDelayed();
  }

  protected tick(): void {
    this.disks.log.tick(this.now);
    this.disks.snapshot.tick(this.now);
    this.pipeline.suspend(this.stall !== undefined);
    this.pipeline.expire();
    for (const path of this.reaper?.due(this.now, this.wall) ?? []) this.pipeline.leading?.proposals.reap(path);
  }

  /** Flushes the replies to the current input. Repeats while that resumes paused clients, which cause more replies. */
  protected settle(): void {
    this.pipeline.connections.lease.check(this.lease);
    this.pipeline.connections.resumeIfDue();
    do this.flush();
    while (this.pipeline.connections.resumeDrained());
  }

  protected abstract flush(): void;

  protected halt(reason: string): void {
    this.#isHalted = true;
    this.#host.halt(reason);
  }

  /** Called when the server shuts down: tells the audit log that the outcome of the writes in flight is unknown. */
  stopped(): void {
    this.pipeline.ctx.audit?.abandon();
  }

  // Read-only accessors for the host.

  get isHalted(): boolean {
    return this.#isHalted;
  }

  /** True when no write is in flight and no handover is in progress. */
  abstract readonly isIdle: boolean;

  /** True from the start of a handover until the role ends. */
  abstract readonly isHandingOver: boolean;

  /** Why this server cannot hand leadership to server `sid`; undefined if it may try. */
  whyNotHandOverTo(_sid: number): string | undefined {
    return 'this server is not the leader';
  }

  get isServing(): boolean {
    return (this.zab?.isServing ?? true) && this.stall === undefined;
  }

  /** Why clients are refused: the disk is stalled, and they have other voters to go to. */
  get stall(): string | undefined {
    const { diskStall, zab } = this;
    if (diskStall === undefined || zab === undefined) return undefined;
    return zab.local.quorums.voters.some((sid) => sid !== zab.local.options.sid) ? diskStall : undefined;
  }

  get diskStall(): string | undefined {
    return this.disks.log.stall ?? this.disks.snapshot.stall;
  }

  /** True while access rules are enforced. An Apache member would ignore them. */
  get hasAccessRules(): boolean {
    return this.state.access.isEnabled;
  }

  /** The source of the replies that client threads cache; undefined while caching is not allowed. */
  get cacheSource(): CacheSource | undefined {
    const { cachedReads } = this.pipeline;
    return !this.#isHalted && cachedReads.areAllowed ? cachedReads : undefined;
  }

  /** Writes in flight. */
  get outstandingCount(): number {
    return this.pipeline.outstandingCount;
  }

  inspect(): EngineView {
    return this.pipeline.ctx;
  }

  get lastSnapshot(): Snapshots['last'] {
    return this.snapshots.last;
  }

  /** A point-in-time snapshot that the caller reads in chunks. Use one at a time. */
  snapshotSource(): SnapshotSource {
    const source = snapshotOf(this.state, this.options);
    source.isLogged = () => source.zxid < (this.zab?.disk.batches.firstPending ?? Infinity);
    return source;
  }
}
