// A simulated machine: runs the real core on an in-memory disk that survives restarts. It takes the place of
// packages/server, and can be killed, paused and slowed down.

import {
  ConfigFiles,
  Disk,
  Member,
  MemoryDisk,
  PlainFiles,
  PlainStorage,
  Replica,
  RestoredState,
  Shell,
  bootMember,
  bootStandalone,
  run,
  secureStart,
} from '@corral/core';
import type {
  Engine,
  EnsembleOptions,
  InputBody,
  Moment,
  Note,
  PeerAddress,
  PeerPort,
  ReplicaOptions,
  Restored,
} from '@corral/core';
import type { Time } from '../time/time.ts';
import { CommitDelay } from './commit-delay.ts';
import { DiskLatency } from './disk-latency.ts';

/** The options of `@corral/core` for one run of a server. */
export interface CoreOptions {
  /** Core options that apply to both standalone servers and ensemble members. */
  readonly replica: ReplicaOptions;
  /** The options of a member; undefined for a standalone server. */
  readonly ensemble: EnsembleOptions | undefined;
}

/** Services and callbacks that a machine needs from the test. */
export interface MachineHost {
  readonly time: Time;
  /** Returns the options of `@corral/core`. Called each time the server starts. */
  options(startedAt: number): CoreOptions;
  /** Connects to another member: `peerOpened` or `dialFailed` will follow. */
  dial(dial: number, port: PeerPort, address: PeerAddress): void;
  noted(note: Note): void;
  /** Called when the server halts on a fatal error. */
  halted(reason: string): void;
}

const dataDir = '/data';
const dirs = { snapDir: dataDir, logDir: dataDir };
const initializeFile = `${dataDir}/initialize`;
const snapshotsKept = 2;
/** An in-memory disk is never corrupted, so an unreadable file is a bug and must not be moved aside. */
const neverDamaged = { maySetAside: false, asideName: 'aside', settingAside: () => undefined };

export class Machine {
  readonly #latency: DiskLatency;
  engine: Engine | undefined;
  isPaused = false;
  readonly #host: MachineHost;
  readonly #time: Time;
  readonly #initialFiles: Readonly<Record<string, Uint8Array>>;
  readonly #content = new MemoryDisk();
  readonly #files = new PlainFiles(this.#content);
  readonly #configs = new ConfigFiles(this.#files, dataDir);
  /** Identifies the current server run. Replaced at every start and stop, so that stale callbacks can be ignored. */
  incarnation: object = {};
  #shell: Shell | undefined;
  #deferred: InputBody[] = [];
  #lagMs = 0;
  /** The connection to the leader. It has a `delay` once the server has served on it with a lag. */
  #toLeader: { readonly connection: number; delay?: CommitDelay } | undefined;

  constructor(host: MachineHost, files: Readonly<Record<string, Uint8Array>> = {}) {
    this.#host = host;
    this.#time = host.time;
    this.#initialFiles = files;
    this.#latency = new DiskLatency(host.time);
    // Write the `initialize` marker, so that the server treats its empty disk as new, not as data loss.
    this.#files.writeDurably(initializeFile, new Uint8Array(0));
    this.#writeInitialFiles();
  }

  #writeInitialFiles(): void {
    for (const [name, bytes] of Object.entries(this.#initialFiles))
      this.#files.writeDurably(`${dataDir}/${name}`, bytes);
  }

  get isUp(): boolean {
    return this.engine !== undefined;
  }

  // Starting and stopping the server.

  /** Recovers the state from the disk and starts the server. */
  start(): void {
    if (this.isUp) return;
    const { replica: options, ensemble } = this.#host.options(this.#time.wall());
    const disk = new Disk(new PlainStorage(this.#files, this.#latency.schedule), dirs);
    const shell = (this.#shell = this.#shellOn(disk, options));
    const restored = this.#restored(options, ensemble);
    const engine =
      ensemble === undefined
        ? new Replica(options, shell, restored.state, restored.replayed, restored.roster?.key)
        : new Member(options, { ...ensemble, ...this.#configs.read(ensemble.config) }, shell, restored);
    run(secureStart(disk.storage, dataDir, restored.isNew, engine, initializeFile), () => undefined);
    this.#latency.begin();
    this.engine = engine;
    shell.start();
    engine.step({ kind: 'start', ...this.#moment() });
  }

  #restored(options: ReplicaOptions, ensemble: EnsembleOptions | undefined): Restored {
    const makeState = (): RestoredState => new RestoredState(options, ensemble?.commitLogCount ?? 0);
    const alone = { ...dirs, leftEnsemble: () => 1, newKey: options.passwords?.newKey };
    if (ensemble === undefined) return bootStandalone(this.#files, alone, makeState);
    return bootMember(this.#files, { ...dirs, ...neverDamaged, initializeFile }, makeState);
  }

  #shellOn(disk: Disk, options: ReplicaOptions): Shell {
    const time = this.#time;
    const incarnation = (this.incarnation = {});
    const unlessRestarted = (task: () => void) => () => {
      if (incarnation === this.incarnation) task();
    };
    return new Shell({
      disk,
      options,
      time: {
        moment: () => this.#moment(),
        at: (now, task) => time.later(now - time.now(), unlessRestarted(task)),
        soon: (task) => time.turns.post(unlessRestarted(task)),
      },
      net: { dial: (dial, port, [address]) => this.#host.dial(dial, port, address) },
      keepConfig: (which, config) => this.#configs.write(which, config),
      feed: (input) => unlessRestarted(() => this.input(input))(),
      halted: (reason) =>
        time.turns.post(
          unlessRestarted(() => {
            this.end('drop');
            this.#host.halted(reason);
          }),
        ),
      noted: (note) => this.#host.noted(note),
      observer: { stored: (kind) => kind === 'snapshot' && disk.purge(snapshotsKept, () => undefined) },
    });
  }

  /** Stops the server. `finish` completes pending disk operations; `drop` discards them, like kill -9. */
  end(how: 'finish' | 'drop'): void {
    this.engine = undefined;
    this.incarnation = {};
    this.#shell?.stop();
    this.isPaused = false;
    this.#deferred = [];
    this.#latency.end(how);
  }

  /** Erases the disk. A standalone server then starts empty, and a member must sync from the leader. */
  wipe(): void {
    this.#content.content.clear();
    this.#writeInitialFiles();
  }

  // Feeding input events to the server core.

  #moment(): Moment {
    return { now: this.#time.now(), wall: this.#time.wall() };
  }

  /** Passes an event to the server core. Not reentrant: never call it while the core's output is being handled. */
  input(body: InputBody): void {
    if (body.kind === 'peerOpened' && body.port === 'quorum' && body.dial !== undefined)
      this.#toLeader = { connection: body.connection };
    const link = this.#toLeader;
    if (body.kind !== 'peerReceived' || body.connection !== link?.connection) return this.#step(body);
    if (this.#lagMs > 0 && this.engine?.zab?.isServing === true)
      link.delay ??= new CommitDelay(this.#time, {
        deliver: (bytes) => this.#step({ ...body, bytes, start: 0, end: bytes.length }),
        isResuming: (session) => this.engine?.pipeline.learning?.isRevalidating(session) === true,
      });
    if (link.delay === undefined) this.#step(body);
    else link.delay.received(body.bytes, body.start, body.end, this.#lagMs);
  }

  #step(body: InputBody): void {
    if (this.engine === undefined) return;
    if (this.isPaused) this.#deferred.push('bytes' in body ? { ...body, ...copied(body) } : body);
    else this.engine.step({ ...body, ...this.#moment() });
  }

  /** Handles an input in a later turn of the event loop, unless the server has stopped by then. */
  feed(body: InputBody): void {
    this.#soon(() => this.input(body));
  }

  #soon(task: () => void): void {
    const incarnation = this.incarnation;
    this.#time.turns.post(() => {
      if (incarnation === this.incarnation) task();
    });
  }

  /** Delays every disk operation, and on a learner every commit. Infinity stops both. */
  lag(ms: number): void {
    this.#lagMs = ms;
    this.#latency.slowDown(ms);
    this.#toLeader?.delay?.release(ms);
  }

  /** Defers all inputs until `resume`, like SIGSTOP. */
  pause(): void {
    if (this.isUp) this.isPaused = true;
  }

  resume(): void {
    this.isPaused = false;
    for (const body of this.#deferred.splice(0)) this.#soon(() => this.#step(body));
  }

  /** Expires a session now. Returns false if this server cannot, for example because it is not the leader. */
  expire(session: bigint): boolean {
    if (this.engine === undefined || this.isPaused) return false;
    this.input({ kind: 'tick' }); // advances the engine's clock first
    const isDone = this.engine.pipeline.expireNow(session as never);
    this.input({ kind: 'tick' });
    return isDone;
  }
}

function copied(body: { readonly bytes: Uint8Array; readonly start: number; readonly end: number }) {
  const bytes = body.bytes.slice(body.start, body.end);
  return { bytes, start: 0, end: bytes.length };
}
