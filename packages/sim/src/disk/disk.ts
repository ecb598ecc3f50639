// A simulated disk with the weakest guarantees that a real one may give. Data is durable after an fsync of the file,
// and names after an fsync of the directory. A kill keeps the page cache. After a power loss, each unsynced page is
// old, new or torn at a sector, each name change is kept or lost, and a size may change without its data.

import type { PlainDisk } from '@corral/core';
import type { Random } from '../base/random.ts';
import { SimFile, sectorBytes } from './sim-file.ts';
import type { SyncFailure } from './sim-file.ts';

/** The operations that change the disk. A crash can be injected after each. */
export type Primitive = 'create' | 'write' | 'sync' | 'truncate' | 'rename' | 'remove' | 'syncDir';

export type DiskFault =
  /** The next fsync (after `skip` good ones) fails. */
  | { readonly kind: 'syncFails'; readonly skip: number; readonly mode: SyncFailure }
  /** Every fsync succeeds but makes nothing durable. No protocol survives this, and the checkers report it. */
  | { readonly kind: 'lies' }
  /** The next disk operation of this type (after `skip` good ones) fails with EIO and changes nothing. */
  | { readonly kind: 'fails'; readonly primitive: Primitive; readonly skip: number }
  /** After `bytesLeft` more bytes, a write is cut short with ENOSPC. */
  | { readonly kind: 'full'; readonly bytesLeft: number }
  /** Reads fail with EIO for every file whose path contains `path`. */
  | { readonly kind: 'unreadable'; readonly path: string };

/** Thrown at an injected crash and by every later change to the disk. The caller must stop the server. */
export class CrashSignal extends Error {
  override readonly name = 'CrashSignal';
  readonly ending: 'kill' | 'power';

  constructor(primitive: Primitive, ending: 'kill' | 'power') {
    super(`after a ${primitive}`);
    this.ending = ending;
  }
}

export class DiskError extends Error {
  override readonly name = 'DiskError';
  readonly code: string;

  constructor(code: string, path: string) {
    super(`${code}: ${path}`);
    this.code = code;
  }
}

/** Observer of data that has become durable, or may be lost. */
export interface DiskWatcher {
  /** Called when an fsync has made appended bytes durable. */
  grown(path: string, file: SimFile): void;
  /** Called for any change to a name, size or content other than a synced append. */
  changed(path: string): void;
  /** An operation failed. `full`: a short write with ENOSPC. */
  failed(what: Primitive | 'full'): void;
}

/** A create, rename or remove that is not durable until the directory is synced. */
interface NameChange {
  readonly names: readonly (readonly [path: string, file: SimFile | undefined])[];
}

interface Armed {
  readonly primitive: Primitive | 'any';
  readonly ending: 'kill' | 'power';
  /** Shorter writes do not count. */
  readonly bytesMin?: number;
  left: number;
}

export class SimDisk implements PlainDisk {
  watcher: DiskWatcher | undefined;
  /** Files by path as a running process sees them, including unsynced directory changes. */
  readonly names = new Map<string, SimFile>();
  /** Files by path as of the last directory fsync, which survive a power loss. */
  readonly durableNames = new Map<string, SimFile>();
  readonly #pending: NameChange[] = [];
  readonly #random: Random;
  #faults: DiskFault[] = [];
  #armed: Armed | undefined;
  /** Set by an injected crash: the disk rejects every change until the server has stopped. */
  crash: CrashSignal | undefined;
  /** Number of completed operations that changed the disk. */
  primitives = 0;
  /** Power fails when `primitives` reaches this value; 0 disables it. */
  crashAt = 0;
  /** Number of injected faults that have fired. */
  faultsStruck = 0;
  /** True if a failed fsync has left garbage in the page cache. */
  isCacheGarbled = false;
  /** The size of the volume, and what another program has taken of it. */
  volumeBytes = Infinity;
  #neighborBytes = 0;

  constructor(random: Random) {
    this.#random = random;
  }

  // Disk fault injection.

  inject(fault: DiskFault): void {
    this.#faults.push(fault);
  }

  /** Another program fills the finite volume until `freeBytes` are left. With Infinity, it deletes its files. */
  leaveFree(freeBytes: number): void {
    this.#neighborBytes = freeBytes === Infinity ? 0 : Math.max(0, this.volumeBytes - this.bytesUsed - freeBytes);
  }

  get isLying(): boolean {
    return this.#faults.some(({ kind }) => kind === 'lies');
  }

  /** True while an injected fault or crash is pending. */
  get isFaulty(): boolean {
    return this.#faults.length > 0 || this.#armed !== undefined;
  }

  heal(): void {
    this.crashAt = this.#neighborBytes = 0;
    this.#faults = [];
    this.#armed = undefined;
  }

  /** Schedules a crash right after the k-th matching disk operation from now. */
  crashAfter(k: number, primitive: Primitive | 'any' = 'any', ending: 'kill' | 'power' = 'power'): void {
    this.#armed = { primitive, ending, left: k };
  }

  /** Schedules a power loss between the next write of at least `bytesMin` bytes and its fsync. */
  crashInWrite(bytesMin: number): void {
    this.#armed = { primitive: 'write', ending: 'power', bytesMin, left: 1 };
  }

  // Read operations.

  list(dir: string): string[] {
    const prefix = `${dir}/`;
    const found: string[] = [];
    for (const path of this.names.keys()) {
      if (path.startsWith(prefix) && !path.includes('/', prefix.length)) found.push(path.slice(prefix.length));
    }
    return found;
  }

  size(path: string): number {
    return this.#get(path).size;
  }

  read(path: string, offset: number, length: number): Uint8Array {
    const file = this.#get(path);
    if (this.#faults.some((fault) => fault.kind === 'unreadable' && path.includes(fault.path))) {
      this.faultsStruck++;
      throw new DiskError('EIO', path);
    }
    return file.read(offset, length);
  }

  /** Total size of all files, including temporary ones. */
  get bytesUsed(): number {
    let bytes = 0;
    for (const file of this.names.values()) bytes += file.size;
    return bytes;
  }

  get freeBytes(): number {
    return this.volumeBytes === Infinity
      ? Infinity
      : Math.max(0, this.volumeBytes - this.#neighborBytes - this.bytesUsed);
  }

  exists(path: string): boolean {
    return this.names.has(path);
  }

  #get(path: string): SimFile {
    const file = this.names.get(path);
    if (file === undefined) throw new DiskError('ENOENT', path);
    return file;
  }

  // Write operations. Each method is one step, after which a crash can be injected.

  /** Creates an empty file. With `exclusive`, fails if the file exists. */
  create(path: string, mode: 'exclusive' | 'replace' = 'replace'): void {
    if (mode === 'exclusive' && this.names.has(path)) throw new DiskError('EEXIST', path);
    this.#maybeFail('create', path);
    this.#rename([[path, new SimFile()]]);
    this.#done('create');
  }

  /** If the disk is full, writes a prefix and then fails. */
  write(path: string, offset: number, bytes: Uint8Array): void {
    const file = this.#get(path);
    this.#maybeFail('write', path);
    const room = takeRoom(this.#faults, Math.min(bytes.length, Math.max(0, file.size + this.freeBytes - offset)));
    // No file system runs out of space inside a sector that exists.
    const isAtomic = offset + bytes.length <= Math.min(file.size, sectorBytes);
    if (room === bytes.length) file.write(offset, bytes);
    else if (!isAtomic) file.write(offset, bytes.subarray(0, room));
    if (room < bytes.length) {
      this.#struck('full');
      throw new DiskError('ENOSPC', path);
    }
    this.#done('write', bytes.length);
  }

  sync(path: string): void {
    const file = this.#get(path);
    this.#maybeFail('sync', path);
    const failure = takeSyncFailure(this.#faults);
    if (failure !== undefined) {
      this.#struck('sync');
      this.isCacheGarbled ||= failure === 'garbage';
      file.failSync(failure);
      this.watcher?.changed(path);
      throw new DiskError('EIO', path);
    }
    if (this.isLying) return this.#done('sync');
    const onlyGrew = file.sync();
    if (onlyGrew) this.watcher?.grown(path, file);
    else this.watcher?.changed(path);
    this.#done('sync');
  }

  truncate(path: string, size: number): void {
    const file = this.#get(path);
    this.#maybeFail('truncate', path);
    file.truncate(size);
    this.watcher?.changed(path);
    this.#done('truncate');
  }

  rename(from: string, to: string): void {
    const file = this.#get(from);
    this.#maybeFail('rename', from);
    this.#rename([
      [from, undefined],
      [to, file],
    ]);
    this.#done('rename');
  }

  remove(path: string): void {
    this.#get(path);
    this.#maybeFail('remove', path);
    this.#rename([[path, undefined]]);
    this.#done('remove');
  }

  /** Simulates a directory fsync: makes every create, rename and remove in `dir` durable. */
  syncDir(dir: string): void {
    this.#maybeFail('syncDir', dir);
    const hasChanged = this.#pending.length > 0;
    for (const change of this.#pending) this.#makeDurable(change);
    this.#pending.length = 0;
    if (hasChanged) this.watcher?.changed(dir);
    this.#done('syncDir');
  }

  #rename(names: NameChange['names']): void {
    for (const [path, file] of names) set(this.names, path, file);
    this.#pending.push({ names });
    this.watcher?.changed(names.at(-1)![0]);
  }

  #makeDurable(change: NameChange): void {
    for (const [path, file] of change.names) set(this.durableNames, path, file);
  }

  /** True if a power loss may leave no file at `path`, because its creation or removal is unsynced. */
  mayVanish(path: string): boolean {
    const ends = this.#pending.some(({ names }) => names.some(([name, file]) => name === path && file === undefined));
    return ends || !this.durableNames.has(path);
  }

  get hasPendingNames(): boolean {
    return this.#pending.length > 0;
  }

  // Effects of a process kill and of a power loss on the disk.

  /** Simulates a process kill: unsynced data stays in the page cache. */
  kill(): void {
    this.#armed = this.crash = undefined;
  }

  /** A power loss keeps or drops each unsynced change at random. */
  power(): void {
    this.#armed = this.crash = undefined;
    this.isCacheGarbled = false;
    const random = this.#random;
    const untouchable = new Set<string>();
    for (const change of this.#pending) {
      const isPossible = change.names.every(([path]) => !untouchable.has(path));
      if (isPossible && random.chance(50)) this.#makeDurable(change);
      else for (const [path] of change.names) untouchable.add(path);
    }
    this.#pending.length = 0;
    this.names.clear();
    for (const [path, file] of this.durableNames) this.names.set(path, file);
    for (const file of new Set(this.names.values())) file.power(random);
    this.watcher?.changed('/');
  }

  wipe(): void {
    this.names.clear();
    this.durableNames.clear();
    this.#pending.length = 0;
    this.watcher?.changed('/');
  }

  /** Takes the durable files of another disk, which must not be used afterwards. */
  takeOver(other: SimDisk): void {
    this.wipe();
    for (const [path, file] of other.durableNames) {
      this.names.set(path, file);
      this.durableNames.set(path, file);
    }
    this.watcher?.changed('/');
  }

  /** Corrupts one sector. */
  damage(path: string, sector: number, mode: 'flip' | 'zero'): void {
    this.#get(path).damage(sector, mode);
    this.watcher?.changed(path);
  }

  /** Corrupts one bit. */
  flip(path: string, offset: number, bit: number): void {
    this.#get(path).flip(offset, bit);
    this.watcher?.changed(path);
  }

  // Crash points and fault injection.

  #done(primitive: Primitive, bytes = 0): void {
    this.primitives++;
    if (this.primitives === this.crashAt) throw (this.crash = new CrashSignal(primitive, 'power'));
    const armed = this.#armed;
    if (armed === undefined || (armed.primitive !== 'any' && armed.primitive !== primitive)) return;
    if (bytes < (armed.bytesMin ?? 0)) return;
    if (--armed.left > 0) return;
    this.#armed = undefined;
    throw (this.crash = new CrashSignal(primitive, armed.ending));
  }

  #maybeFail(primitive: Primitive, path: string): void {
    if (this.crash !== undefined) throw this.crash;
    for (const [index, fault] of this.#faults.entries()) {
      if (fault.kind !== 'fails' || fault.primitive !== primitive) continue;
      if (fault.skip > 0) this.#faults[index] = { ...fault, skip: fault.skip - 1 };
      else {
        this.#faults.splice(index, 1);
        this.#struck(primitive);
        throw new DiskError('EIO', path);
      }
      return;
    }
  }

  #struck(what: Primitive | 'full'): void {
    this.faultsStruck++;
    this.watcher?.failed(what);
  }
}

function takeSyncFailure(faults: DiskFault[]): SyncFailure | undefined {
  const index = faults.findIndex((fault) => fault.kind === 'syncFails');
  const fault = faults.at(index);
  if (fault?.kind !== 'syncFails') return undefined;
  if (fault.skip > 0) {
    faults[index] = { ...fault, skip: fault.skip - 1 };
    return undefined;
  }
  faults.splice(index, 1);
  return fault.mode;
}

function takeRoom(faults: DiskFault[], wanted: number): number {
  const index = faults.findIndex((fault) => fault.kind === 'full');
  const fault = faults.at(index);
  if (fault?.kind !== 'full') return wanted;
  const room = Math.min(wanted, fault.bytesLeft);
  faults[index] = { ...fault, bytesLeft: fault.bytesLeft - room };
  return room;
}

function set(names: Map<string, SimFile>, path: string, file: SimFile | undefined): void {
  if (file === undefined) names.delete(path);
  else names.set(path, file);
}
