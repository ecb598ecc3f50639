// Reads the transaction logs of a data directory by zxid. Where the live logs have a hole, it uses those that were kept
// across a SNAP or fetched from another member. The cursor of `history` decides whether the result is complete.

import { join } from 'node:path';
import { keptDirs, logFilesIn } from '@corral/core/storage';
import type { HistoryDirs } from '@corral/core';
import { LogFileReader } from './log-file-reader.ts';
import { unlessMissing } from './node-files.ts';
import type { LogQuery } from './log-file-reader.ts';
import type { LogFile } from './log-index.ts';
import type { LogPiece } from './log-records.ts';
import { readdir } from './snapshot-disk.ts';

type Place = 'live' | 'kept';

/**
 * Each layer fills the holes of those before it. A fetched log may lie inside a damaged kept one, so the kept logs are
 * read first with one `earlier` file than their names suggest.
 */
const layers: readonly { readonly place: Place; readonly earlier: number }[] = [
  { place: 'live', earlier: 0 },
  { place: 'kept', earlier: 1 },
  { place: 'kept', earlier: 0 },
];

export class LogReader {
  readonly dirs: Readonly<Record<Place, string>>;
  readonly fileReader: LogFileReader;

  constructor(dirs: HistoryDirs, indexFiles: 'read' | 'write') {
    this.dirs = { live: dirs.logDir, kept: keptDirs(dirs).logDir };
    this.fileReader = new LogFileReader(indexFiles);
  }

  /** The log files in one place, oldest first. */
  async files(place: Place): Promise<LogFile[]> {
    const dir = this.dirs[place];
    return logFilesIn((await readdir(dir).catch(unlessMissing)) ?? []).map(({ name, zxid }, at, all) => ({
      path: join(dir, name),
      zxid,
      isFinished: place === 'kept' || at < all.length - 1,
    }));
  }

  /** The zxid of the first logged transaction; Infinity if there is none. */
  async oldest(): Promise<number> {
    const lists = [await this.files('live'), await this.files('kept')];
    return Math.min(...lists.map((files) => files.at(0)?.zxid ?? Infinity));
  }

  /** Yields the pieces that overlap a range. They may overlap each other. The log must be durable up to `upTo`. */
  pieces(query: LogQuery): AsyncGenerator<LogPiece> {
    return this.#pieces(query, 0);
  }

  async *#pieces(query: LogQuery, layer: number): AsyncGenerator<LogPiece> {
    // The range that is still to be read.
    let { after, upTo } = query;
    if (after >= upTo || layer === layers.length) return;
    const { place, earlier } = layers[layer];
    const isBackward = query.order === 'newest';
    const files = (await this.files(place)).filter(
      ({ zxid }, at, all) => zxid <= upTo && (all.at(at + 1 + earlier)?.zxid ?? Infinity) > after + 1,
    );
    for (const file of isBackward ? files.reverse() : files) {
      for await (const piece of this.fileReader.pieces(file, { ...query, after, upTo })) {
        if ('bytes' in piece) {
          const hole = isBackward ? { after: piece.last, upTo } : { after, upTo: piece.first - 1 };
          if (hole.after < hole.upTo) yield* this.#pieces({ ...query, ...hole }, layer + 1);
          if (isBackward) upTo = Math.min(upTo, piece.first - 1);
          else after = Math.max(after, piece.last);
        }
        yield piece;
      }
    }
    yield* this.#pieces({ ...query, after, upTo }, layer + 1);
  }
}
