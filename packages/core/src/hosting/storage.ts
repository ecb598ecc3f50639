// The interfaces between a server and its machine: files, time and other members. This folder has all code that uses
// them; a host only implements these three.

import type { Moment, PeerAddress, PeerPort } from '../contract/effects.ts';
import type { Files } from '../log/files.ts';
import type { Task } from './steps.ts';

/**
 * The files of a server. `files` is for work that may block everything; the other operations run beside the traffic. A
 * task must not call back inside of the call that starts it while the core handles an input.
 */
export interface Storage {
  readonly files: Files;
  /** Lets everything else that is due go first: before work that is done with `files`. */
  readonly pause: Task;
  /** Names of the files in a directory, none when there is no such directory. */
  names(dir: string): Task<readonly string[]>;
  /** Creates a log file. Fails with EEXIST when there is one of that name. */
  createLog(path: string): Task<LogFile>;
  /** Begins a file that is to be `path` later, in place of another one perhaps. `.gz` packs what is written. */
  create(path: string): Task<NewFile>;
  remove(path: string): Task;
  /** Makes the names in a directory durable. */
  syncDir(dir: string): Task;
  /** Whether a snapshot reads well to its last seal. Fails when the disk does. */
  verifySnapshot(path: string): Task<boolean>;
}

export interface LogFile {
  /** Writes the parts one behind the other. They are durable when this is done, the file's name is not. */
  write(position: number, parts: readonly Uint8Array[]): Task;
  /** Whether its path still leads to this file, with at least `size` bytes: somebody may have put a copy in its place. */
  isInPlace(size: number): Task<boolean>;
  /**
   * The first `size` bytes, in chunks that are good until the next one: also of a file that was deleted meanwhile, and less
   * of one that somebody has cut.
   */
  read(size: number): Iterable<Uint8Array>;
  /** Cuts the file to its data, durably, and closes it. */
  finish(size: number): Task;
}

/** A file without its name: a crash leaves nothing of it that a server would read. */
export interface NewFile {
  /** Adds bytes, which must not change until this is done. */
  write(bytes: Uint8Array): Task;
  /** Makes the content durable; its length in bytes. */
  sync(): Task<number>;
  /** Closes the file and gives it its name, which is durable after `syncDir`. */
  rename(): Task;
  /** Gives the file up. Never fails. */
  discard(): Task;
}

export interface Time {
  moment(): Moment;
  /** Calls back when `now` has come, and what had arrived by then was handled. The result takes that back. */
  at(now: number, task: () => void): () => void;
  /** Calls back after everything that has arrived by now. */
  soon(task: () => void): void;
}

export interface Net {
  /** Connects to the first of the addresses that answers: the input `peerOpened` with this number, or `dialFailed`. */
  dial(dial: number, port: PeerPort, addresses: readonly PeerAddress[]): void;
}
