// A simulated server across restarts: the disk and the clocks persist, the process is replaced.

import { RecoveryRefused } from '@corral/core';
import { NodeClock, wallEpoch } from '../base/clock.ts';
import { CrashSignal, DiskError, SimDisk } from '../disk/disk.ts';
import type { SimEvent } from '../events.ts';
import type { Place } from '../network/network.ts';
import type { Connection, End, NetPort } from '../network/pipe.ts';
import { dataDir, initializeFile, nameOf } from '../base/addresses.ts';
import { DiskDelays } from './disk-delays.ts';
import { SimProcess } from './process.ts';
import type { Ending, ProcessOwner } from './process.ts';
import { temporaryFiles } from './storage.ts';
import type { World } from './world.ts';
import { rules } from '../ghost/rules.ts';

/** The backoff of a server whose volume is full. */
const roomWaitMs = 1000;

export class SimNode implements Place, ProcessOwner {
  readonly sid: number;
  readonly disk: SimDisk;
  readonly clock: NodeClock;
  readonly #world: World;
  process: SimProcess | undefined;
  state: 'up' | 'down' | 'off' = 'down';
  /** The cause of the last stop. */
  ending: { readonly kind: Ending; readonly reason: string } | undefined;
  /** True after an injected fault that justifies a halt or a failed start. */
  hasInjectedDamage = false;
  /** True if the server's configuration file lists no members. */
  isStandalone = false;
  /** The setting, from the next start on. Most rules assume it. */
  forceSync = true;
  /** The limit on the tree, from the next start on; 0 for none. */
  treeBytesMax = 0;
  /** True if the current process cannot write its configuration. */
  isConfigReadOnly = false;
  #restart: SimEvent | undefined;
  starts = 0;
  diskDelayMs = 0;
  readonly diskDelays = new DiskDelays();

  constructor(world: World, sid: number) {
    this.#world = world;
    this.sid = sid;
    this.disk = new SimDisk(world.random.stream(`disk ${sid}`));
    const random = world.random.stream(`clock ${sid}`);
    const { driftPermille: drift, uptimeMs, wallMs } = world.knobs;
    this.clock = new NodeClock({
      driftPermille: random.between(-drift, drift),
      wallOffsetMs: random.between(-drift, drift) + (wallMs > 0 ? wallMs - wallEpoch : 0),
      uptimeMs,
    });
    this.disk.create(initializeFile);
    this.disk.syncDir(dataDir);
    this.disk.primitives = 0;
  }

  get name(): string {
    return nameOf(this.sid);
  }

  // Server startup.

  /** Starts a process from the data on disk. Returns false if it fails to start. */
  start(): boolean {
    if (this.state === 'up') return true;
    this.#restart?.cancel();
    this.starts++;
    this.#world.trace.number(0x5000 + this.sid);
    // Drops unsynced data that a failed fsync has garbled: the ensemble may not tolerate one more corrupt server.
    if (this.disk.isCacheGarbled) this.disk.power();
    this.isConfigReadOnly = this.#drawReadOnly();
    this.process = new SimProcess(this.#world, this);
    try {
      return this.#begin(this.process);
    } catch (error) {
      if (error instanceof CrashSignal) this.stopped(error.ending, error.message);
      else if (error instanceof RecoveryRefused || error instanceof DiskError) this.#refused(error);
      else throw error;
      return false;
    }
  }

  /** A directory may become writable or read-only at any restart, also in the middle of a reconfiguration. */
  #drawReadOnly(): boolean {
    const { knobs, random } = this.#world;
    if (knobs.reconfigs === 0 || (knobs.readOnlyConfigs & (1 << (this.sid - 1))) === 0 || this.isStandalone)
      return false;
    return random.stream(`configuration ${this.sid} ${this.starts}`).chance(this.starts === 1 ? 90 : 60);
  }

  #begin(process: SimProcess): boolean {
    const aside = {
      maySetAside: this.#world.knobs.voters > 2,
      asideName: `damaged-${this.starts}`,
      settingAside: (facts?: { readonly problem: string }) => this.#settingAside(facts?.problem),
    };
    if (this.disk.volumeBytes < Infinity) for (const path of temporaryFiles(this.disk)) this.disk.remove(path);
    const last = process.boot(aside);
    this.#world.network.serverStarted(this.sid);
    this.state = 'up';
    this.ending = undefined;
    this.#world.auditor.started(this.sid, last, this.isStandalone);
    process.start();
    return process.isAlive;
  }

  #refused(error: Error): void {
    this.#world.note(`refuses to start: ${error.message}`, this.sid);
    this.process?.end();
    this.process = undefined;
    this.ending = { kind: 'halt', reason: error.message };
    this.state = 'down';
    this.#world.auditor.ghost.mark('a server does not start on a failing disk', error instanceof DiskError);
    this.#awaitRoom(error.message);
    // A disk error justifies a failed start. The next start may succeed.
    if (this.hasInjectedDamage || error instanceof DiskError) return;
    this.#world.auditor.ghost.fail(rules.crashOnly, `server ${this.sid} failed to restart: ${error.message}`);
  }

  /** As `corral server` does, without an operator. */
  #awaitRoom(reason: string): void {
    if (this.disk.volumeBytes === Infinity || !reason.includes('ENOSPC')) return;
    const { queue, auditor } = this.#world;
    this.#restart = queue.after(roomWaitMs, () =>
      auditor.ghost.mark('a member restarts after a full volume', this.start()),
    );
  }

  /** Called when a server moves its corrupt data files away. The checkers treat that as a wiped disk. */
  #settingAside(problem = 'an earlier start was interrupted'): void {
    const { auditor } = this.#world;
    this.#world.note(`sets its damaged history aside: ${problem}`, this.sid);
    if (!this.hasInjectedDamage)
      auditor.ghost.fail(rules.crashOnly, `server ${this.sid} reports corruption, but none was injected: ${problem}`);
    auditor.wiped(this.sid);
  }

  // Kills, power losses and pauses.

  /** Kills the process. Unsynced writes stay in the page cache. */
  kill(reason = 'killed'): void {
    this.#restart?.cancel();
    if (this.state === 'up') this.stopped('kill', reason);
  }

  power(reason = 'power failed'): void {
    this.#restart?.cancel();
    if (this.state === 'up') this.stopped('power', reason);
    else if (this.state === 'down') {
      this.disk.power();
      this.state = 'off';
      this.#world.auditor.stopped(this.sid);
    }
  }

  stopped(ending: Ending, reason: string): void {
    const { network, trace, auditor } = this.#world;
    trace.number(0x6000 + this.sid);
    this.#world.note(`${ending === 'power' ? 'loses power' : ending}: ${reason}`, this.sid);
    const role = this.process?.machine?.role ?? 'starting';
    auditor.ghost.markIfKnown(`${ending === 'power' ? 'power lost' : ending} while ${role}`);
    auditor.ghost.markIfKnown(reason.replace('after a', 'stop after a'));
    const hasMetOtherMembers = this.process?.hasMetOtherMembers === true;
    this.process?.end();
    this.process = undefined;
    this.ending = { kind: ending, reason };
    this.state = ending === 'power' ? 'off' : 'down';
    network.serverStopped(this.sid, ending === 'power' ? 'power' : 'kill');
    if (ending === 'power') this.disk.power();
    else this.disk.kill();
    auditor.stopped(this.sid);
    this.#awaitRoom(reason);
    // Injected faults justify a halt, but never one caused by an internal error.
    const isExplained =
      (this.hasInjectedDamage || this.disk.faultsStruck > 0 || hasMetOtherMembers) &&
      !reason.startsWith('internal error');
    if (ending === 'halt' && !isExplained) {
      auditor.ghost.fail(rules.crashOnly, `server ${this.sid} halted without an injected fault: ${reason}`);
    }
  }

  /** Erases the disk, as if it were replaced. */
  wipe(): void {
    this.kill('wiped');
    this.#world.auditor.wiped(this.sid);
    this.disk.wipe();
    this.hasInjectedDamage = true;
  }

  /** Suspends the process until `resume`, like SIGSTOP. */
  pause(): void {
    if (this.process !== undefined) this.process.isPaused = true;
  }

  resume(): void {
    this.process?.resume();
  }

  accept(connection: Connection, port: NetPort): End {
    return this.process!.accept(connection, port);
  }
}
