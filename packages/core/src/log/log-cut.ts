// Finds the offset at which a log passes a zxid, and ends the log there.

import type { Zxid } from '@corral/protocol';
import { unlessFull } from './files.ts';
import type { Files } from './files.ts';
import { logEndBytes, logFileHeader, logHeaderBytes } from './log-codec.ts';
import { LogScanner, logSourceOf } from './log-scanner.ts';

/** The position at which a log is truncated. */
interface Cut {
  readonly path: string;
  /** File offset just after the last record that the truncation keeps. */
  readonly offset: number;
  /** Zxid of the last record that the truncation keeps. */
  readonly last: Zxid | undefined;
  /** File offset of that record. */
  readonly lastOffset?: number;
}

export function findCut(files: Files, path: string, zxid: number): Cut {
  const scanner = new LogScanner(logSourceOf(files, path));
  let cut: Cut = { path, offset: logHeaderBytes, last: undefined };
  for (let record = scanner.next(); record !== undefined && record.zxid <= zxid; record = scanner.next())
    cut = { path, offset: record.end, last: record.zxid, lastOffset: record.offset };
  return cut;
}

/** Durably makes a finished log of the first `offset` bytes. */
export function cutLog(files: Files, path: string, offset: number): void {
  files.truncate(path, offset);
  // The header of an open log may record a later durable offset.
  files.rewrite(path, 0, logFileHeader());
  unlessFull(() => files.rewrite(path, offset, new Uint8Array(logEndBytes)));
  files.sync(path);
}
