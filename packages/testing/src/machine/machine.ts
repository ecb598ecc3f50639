// A server without a machine: the real core, with a disk in memory and connections within this process. Its lives come
// and go, its disk stays. It does what packages/server does with sockets and files, and can be killed, paused and slowed.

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
import { DiskPace } from './disk-latency.ts';

/** The options of `@corral/core` for one life of a server. */
export interface CoreOptions {
  /** The options that every server has. */
  readonly replica: ReplicaOptions;
  /** The options of a member; undefined for a standalone server. */
  readonly ensemble: EnsembleOptions | undefined;
}

/** The surroundings of a server. */
export interface Surroundings {
  readonly time: Time;
  /** Options for a life that begins now. */
  options(startedAt: number): CoreOptions;
  /** Connects to another member: `peerOpened` or `dialFailed` will follow. */
  dial(dial: number, port: PeerPort, address: PeerAddress): void;
  noted(note: Note): void;
  /** The server has stopped by itself. */
  halted(reason: string): void;
}

const dataDir = '/data';
const dirs = { snapDir: dataDir, logDir: dataDir };
const initializeFile = `${dataDir}/initialize`;
const snapshotsKept = 2;
/** Memory does not decay: what cannot be read is a defect, and nothing to be set aside. */
const neverDamaged = { maySetAside: false, asideName: 'aside', settingAside: () => undefined };

export class Machine {
  readonly pace: DiskPace;
  engine: Engine | undefined;
  isPaused = false;
  readonly #around: Surroundings;
  readonly #time: Time;
  readonly #content = new MemoryDisk();
  readonly #files = new PlainFiles(this.#content);
  readonly #configs = new ConfigFiles(this.#files, dataDir);
  /** Another object in every life. */
  life: object = {};
  #shell: Shell | undefined;
  #deferred: InputBody[] = [];

  constructor(around: Surroundings) {
    this.#around = around;
    this.#time = around.time;
    this.pace = new DiskPace(around.time);
    // The ensemble is new, so an empty disk means no loss.
    this.#files.writeDurably(initializeFile, new Uint8Array(0));
  }

  get isUp(): boolean {
    return this.engine !== undefined;
  }

  // Lives.

  /** Starts on what is on the disk. */
  start(): void {
    if (this.isUp) return;
    const { replica: options, ensemble } = this.#around.options(this.#time.wall());
    const disk = new Disk(new PlainStorage(this.#files, this.pace.schedule), dirs);
    const shell = (this.#shell = this.#shellOn(disk, options));
    const restored = this.#restored(options, ensemble);
    const engine =
      ensemble === undefined
        ? new Replica(options, shell, restored.state, restored.replayed, restored.roster?.key)
        : new Member(options, { ...ensemble, ...this.#configs.read(ensemble.config) }, shell, restored);
    run(secureStart(disk.storage, dataDir, restored.isNew, engine, initializeFile), () => undefined);
    this.pace.begin();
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
    const life = (this.life = {});
    const inThisLife = (task: () => void) => () => {
      if (life === this.life) task();
    };
    return new Shell({
      disk,
      options,
      time: {
        moment: () => this.#moment(),
        at: (now, task) => time.later(now - time.now(), inThisLife(task)),
        soon: (task) => time.turns.post(inThisLife(task)),
      },
      net: { dial: (dial, port, [address]) => this.#around.dial(dial, port, address) },
      keepConfig: (which, config) => this.#configs.write(which, config),
      feed: (input) => inThisLife(() => this.input(input))(),
      halted: (reason) =>
        time.turns.post(
          inThisLife(() => {
            this.end('drop');
            this.#around.halted(reason);
          }),
        ),
      noted: (note) => this.#around.noted(note),
      observer: { stored: (kind) => kind === 'snapshot' && disk.purge(snapshotsKept, () => undefined) },
    });
  }

  /** Ends this life. finish: what the disk has begun is done. drop: as when a process is killed. */
  end(how: 'finish' | 'drop'): void {
    this.engine = undefined;
    this.life = {};
    this.#shell?.stop();
    this.isPaused = false;
    this.#deferred = [];
    this.pace.end(how);
  }

  /** Nothing of it is left. A server on its own begins anew; a member has to ask the others. */
  wipe(): void {
    this.#content.content.clear();
  }

  // Inputs.

  #moment(): Moment {
    return { now: this.#time.now(), wall: this.#time.wall() };
  }

  /** Handles an input. Never call it from inside an effect. */
  input(body: InputBody): void {
    if (this.engine === undefined) return;
    if (this.isPaused) this.#deferred.push('bytes' in body ? { ...body, ...copied(body) } : body);
    else this.engine.step({ ...body, ...this.#moment() });
  }

  /** Handles an input in its turn, unless the server was stopped before. */
  feed(body: InputBody): void {
    const life = this.life;
    this.#time.turns.post(() => {
      if (life === this.life) this.input(body);
    });
  }

  /** Stops and continues like a process in a debugger, or on an overloaded machine. */
  pause(): void {
    if (this.isUp) this.isPaused = true;
  }

  resume(): void {
    this.isPaused = false;
    for (const body of this.#deferred.splice(0)) this.feed(body);
  }

  /** Ends a session as if its time were up. False when another server decides. */
  expire(session: bigint): boolean {
    if (this.engine === undefined || this.isPaused) return false;
    this.input({ kind: 'tick' }); // so that it happens now, and not at the time of the last input
    const isDone = this.engine.pipeline.sessions.expireNow(session as never);
    this.input({ kind: 'tick' });
    return isDone;
  }
}

function copied(body: { readonly bytes: Uint8Array; readonly start: number; readonly end: number }) {
  const bytes = body.bytes.slice(body.start, body.end);
  return { bytes, start: 0, end: bytes.length };
}
