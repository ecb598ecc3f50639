// The disk as recovery sees it: a small synchronous interface, implemented on node:fs by the server and on a fault model
// by the simulator. Used while nothing is being served; a running replica reaches its disk through effects.

/** Every failure is thrown as an Error whose `code` is the errno name (ENOENT, EIO, ...). */
export interface Files {
  /** Bytes that a scan of a log reads at once; 1 MiB by default. */
  readonly scanBytes?: number;
  /** Plain file names in a directory; empty when the directory does not exist. */
  list(dir: string): string[];
  /** Size in bytes. */
  size(path: string): number;
  /** Reads up to `length` bytes at `offset` into a new array; shorter only at the end of the file. */
  read(path: string, offset: number, length: number): Uint8Array;
  /**
   * Whole content, decompressed according to the extension (.gz, .snappy), as chunks of any size. A chunk is valid only until
   * the next one is asked for.
   */
  readSnapshot(path: string): Iterable<Uint8Array>;
  /**
   * Replaces a file by a durable copy of its first `size` bytes. Truncating in place zeroes the rest of the last block,
   * and a power failure may keep the zeros but lose the new size, which looks like corruption. It is only the fallback
   * for a full disk.
   */
  truncate(path: string, size: number): void;
  /** Renames and makes both directory entries durable. */
  rename(from: string, to: string): void;
  /** Durably gives a file a second name, without copying it where the file system allows. */
  link?(from: string, to: string): void;
  /** Like `link`, but returns false where that would copy. */
  hardLink?(from: string, to: string): boolean;
  /** Creates a directory with its parents when missing, durably. */
  makeDir(dir: string): void;
  /** Deletes a file, durably. */
  remove(path: string): void;
  /** Writes a whole file: temporary name, fsync, rename, fsync of the directory. */
  writeDurably(path: string, bytes: Uint8Array): void;
  /** Overwrites a range, for the next `sync` to make durable. A length as `content` writes the current bytes again. */
  rewrite(path: string, offset: number, content: Uint8Array | number): void;
  /** fsync of a file. */
  sync(path: string): void;
  /** fsync of a directory. */
  syncDir(dir: string): void;
}

/** The directories of snapshots and transaction logs. They may be the same. */
export interface HistoryDirs {
  readonly snapDir: string;
  readonly logDir: string;
}

export function linkOrCopy(files: Files, from: string, to: string): void {
  if (files.link !== undefined) files.link(from, to);
  else files.writeDurably(to, files.read(from, 0, files.size(from)));
}

export const isDiskFull = (error: unknown): boolean =>
  ['ENOSPC', 'EDQUOT'].includes((error as { code?: string } | undefined)?.code ?? '');

/** Runs work that is not worth halting the server. False if the disk is full. */
export function unlessFull(work: () => void): boolean {
  try {
    work();
    return true;
  } catch (error) {
    if (isDiskFull(error)) return false;
    throw error;
  }
}
