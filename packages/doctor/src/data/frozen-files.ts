// The files of a data directory as they were at one moment, while its server goes on appending, rolling and purging.
// An open file stays readable after a purge, and the newest log ends at the last record that was complete.

import { closeSync, fstatSync, openSync, statSync } from 'node:fs';
import { basename, dirname, extname, join, normalize } from 'node:path';
import {
  LogScanner,
  logFilesIn,
  logHeaderBytes,
  logsAfter,
  newestLogFile,
  newestLogFiles,
  snapshotsIn,
} from '@corral/core/storage';
import type { HistoryDirs } from '@corral/core';
import { zxidZero } from '@corral/protocol';
import { NodeFiles, readFully, snapshotChunks } from '@corral/storage';

/** Recovery rarely needs an older snapshot, and a directory that was never purged has too many files to open. */
const snapshotsHeld = 3;
const logsHeld = 100;

interface Held {
  readonly fd: number;
  size: number;
  /** The part that a server overwrites in place, such as the header of a log. */
  readonly head: Uint8Array;
}

export class FrozenFiles extends NodeFiles {
  readonly #dirs: HistoryDirs;
  readonly #names = new Map<string, string[]>();
  readonly #held = new Map<string, Held>();

  constructor(dirs: HistoryDirs) {
    super();
    this.#dirs = dirs;
  }

  /** Leaves out the `unfinished` snapshot. Throws ENOENT if a purge comes in between. Call `close` in any case. */
  freeze(unfinished?: string): void {
    const { snapDir, logDir } = this.#dirs;
    // Corral's list of its files comes first, or it could name a log that is newer than the listing.
    const lists = newestLogFiles(this, this.#dirs).map(normalize);
    for (const file of lists) this.#hold(file, Infinity);
    const namesIn = (dir: string): string[] => [
      ...super.list(dir).filter((name) => !name.startsWith(newestLogFile) && join(dir, name) !== unfinished),
      ...lists.filter((file) => dirname(file) === normalize(dir)).map((file) => basename(file)),
    ];
    const inSnapDir = namesIn(snapDir);
    const inLogDir = logDir === snapDir ? inSnapDir : namesIn(logDir);
    this.#names.set(normalize(snapDir), inSnapDir).set(normalize(logDir), inLogDir);
    const snapshots = snapshotsIn(inSnapDir).slice(-snapshotsHeld);
    const logs = logsAfter(logFilesIn(inLogDir), snapshots.at(0)?.zxid ?? zxidZero).slice(-logsHeld);
    for (const { name } of snapshots) this.#hold(join(snapDir, name), 0);
    for (const { name } of logs) this.#hold(join(logDir, name), logHeaderBytes);
    // ZooKeeper opens the next log before it has flushed the one before.
    for (const { name } of logs.slice(-2)) this.#endAtLastRecord(join(logDir, name));
  }

  close(): void {
    for (const { fd } of this.#held.values()) closeSync(fd);
    this.#held.clear();
  }

  /** The newest snapshot, if it has grown since `freeze`. ZooKeeper writes a snapshot under its final name. */
  growingSnapshot(): string | undefined {
    const { snapDir } = this.#dirs;
    const file = join(snapDir, snapshotsIn(this.#names.get(normalize(snapDir)) ?? []).at(-1)?.name ?? '');
    const held = this.#held.get(file);
    return held !== undefined && fstatSync(held.fd).size > held.size ? file : undefined;
  }

  #hold(file: string, headBytes: number): void {
    // A file that cannot be opened is left to the recovery, which may not need it.
    const fd = openIfAllowed(file);
    if (fd === undefined) return;
    // The head first: a log's header says how far the file reaches at least.
    const head = readAt(fd, 0, Math.min(headBytes, fstatSync(fd).size));
    this.#held.set(file, { fd, head, size: headBytes === Infinity ? head.length : fstatSync(fd).size });
  }

  /** Hides what follows the records, unless it is damage: a log is longer than its records, and fills up meanwhile. */
  #endAtLastRecord(file: string): void {
    const held = this.#held.get(file);
    if (held === undefined) return;
    const source = { size: held.size, read: (offset: number, length: number) => this.read(file, offset, length) };
    const scanner = new LogScanner(source);
    while (scanner.next() !== undefined);
    const { kind, offset } = scanner.ending;
    if (offset < logHeaderBytes) return;
    // A record that is readable now was still being written.
    if (kind !== 'damaged' || new LogScanner(source, offset).next() !== undefined) held.size = offset;
  }

  override list(dir: string): string[] {
    return [...(this.#names.get(normalize(dir)) ?? super.list(dir))];
  }

  override size(file: string): number {
    return this.#held.get(normalize(file))?.size ?? statSync(file).size;
  }

  override read(file: string, offset: number, length: number): Uint8Array {
    const held = this.#held.get(normalize(file));
    if (held === undefined) return super.read(file, offset, length);
    const bytes = readAt(held.fd, offset, Math.min(length, held.size - offset));
    bytes.set(held.head.subarray(offset, offset + bytes.length));
    return bytes;
  }

  override readSnapshot(file: string): Iterable<Uint8Array> {
    if (!this.#held.has(normalize(file))) return super.readSnapshot(file);
    let offset = 0;
    return snapshotChunks(extname(file).toLowerCase(), (length) => {
      const bytes = this.read(file, offset, length);
      offset += bytes.length;
      return bytes;
    });
  }
}

function openIfAllowed(file: string): number | undefined {
  try {
    return openSync(file, 'r');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EACCES') return undefined;
    throw error;
  }
}

function readAt(fd: number, offset: number, length: number): Uint8Array {
  const bytes = new Uint8Array(Math.max(0, length));
  return bytes.subarray(0, readFully(fd, bytes, offset));
}
