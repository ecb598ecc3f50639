// The three interfaces that a host implements: storage, time and network. All code that uses them is in this directory.

import type { Moment, PeerAddress, PeerPort } from '../contract/effects.ts';
import type { Files } from '../log/files.ts';
import type { Task } from './steps.ts';

/**
 * The files of a server. `files` is synchronous and blocks the server; the other operations are asynchronous. A task
 * must not call back synchronously while the core handles an input.
 */
export interface Storage {
  readonly files: Files;
  /** If false (forceSync=no), a write to the log is durable only after `LogFile.sync`. */
  readonly forceSync: boolean;
  /** Counts writes inside a task of the log, such as preallocation, so that a slow disk does not look stalled. */
  readonly logSteps?: number;
  /** Lets the event loop handle pending input. Used before synchronous file I/O. */
  readonly pause: Task;
  /** Names of the files in a directory, none when there is no such directory. */
  names(dir: string): Task<readonly string[]>;
  /** Creates a log file with a durable header. Fails with EEXIST when there is one of that name. */
  createLog(path: string, header: Uint8Array): Task<LogFile>;
  /** Creates a temporary file that `rename` will move to `path`. A path ending in `.gz` is compressed. */
  create(path: string): Task<NewFile>;
  /**
   * Durably overwrites files in place, all at once. `bytes` must fit a sector, which a disk writes whole or not at all.
   * Does nothing, with the result false, unless each file has that size and no other name.
   */
  overwrite(paths: readonly string[], bytes: Uint8Array): Task<boolean>;
  remove(path: string): Task;
  /** Fsyncs a directory, which makes its entries durable. */
  syncDir(dir: string): Task;
  /** Verifies all checksums of a snapshot. The result is false for a mismatch; an I/O error fails the task. */
  verifySnapshot(path: string): Task<boolean>;
}

export interface LogFile {
  /**
   * Writes the parts consecutively, and with `forceSync` durably. Does not sync the directory. `header` replaces the
   * first bytes of the file, but need not become durable, and may be skipped to save I/O.
   */
  write(position: number, parts: readonly Uint8Array[], header?: Uint8Array): Task;
  /** Makes the completed writes durable. Other operations may begin meanwhile. */
  readonly sync: Task;
  /** Checks that the path still refers to this file, not to a copy, and that it has at least `size` bytes. */
  isInPlace(size: number): Task<boolean>;
  /**
   * The first `size` bytes, or fewer if the file was truncated. Works on a deleted file too. Each chunk is valid until
   * the next.
   */
  read(size: number): Iterable<Uint8Array>;
  /** Replaces the first bytes by `header`, ends the file at `size` with `logEndBytes` zeros, syncs it and closes it. */
  finish(size: number, header?: Uint8Array): Task;
  /** Closes the file without changing it. */
  readonly release?: Task;
}

/** A temporary file. Recovery ignores it until it is renamed. */
export interface NewFile {
  /** Appends to the file. `bytes` must not change until the task completes. */
  write(bytes: Uint8Array): Task;
  /** Makes the content durable, and returns its size in bytes. */
  sync(): Task<number>;
  /** Closes the file and moves it to its final name, which is durable after `syncDir`. */
  rename(): Task;
  /** Deletes the temporary file. Never fails. */
  discard(): Task;
}

export interface Time {
  moment(): Moment;
  /** Runs `task` at the time `now`, after the inputs that have arrived by then. Returns a cancel function. */
  at(now: number, task: () => void): () => void;
  /** Runs `task` once the event loop has handled pending input. */
  soon(task: () => void): void;
}

export interface Net {
  /** Connects to the first reachable address. Answers with `peerOpened` or `dialFailed`, carrying the id `dial`. */
  dial(dial: number, port: PeerPort, addresses: readonly PeerAddress[]): void;
}
