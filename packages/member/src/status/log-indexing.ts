// Indexes the logs in the background, so that the first search after an accident is quick. While there are requests,
// it takes a fixed share of the thread; a search builds what is still missing.

import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { timeShare } from '@corral/platform';
import type { Logger } from '@corral/platform';
import { indexFileOf, isIndexName, readdir, rm, unlessMissing } from '@corral/storage';
import type { LogFile, LogReader } from '@corral/storage';
import type { EngineHost } from '../host/host.ts';
import { cachesOf, lastLoggedOf } from './committed-log.ts';

/** The shortest pause keeps the time share from taking the rounds for file work that stays behind. */
const pauseMs = { min: 200, usual: 2000, afterError: 60_000 };
/** Pauses fall between rounds, because an open log would keep its space after a purge. */
const busyRound = { workMs: 25, elapsedMs: 1000 };
/** Estimates of the work that is not measured. */
const overheadMs = { step: 0.2, file: 1 };
const warning = 'a transaction log could not be indexed, so history searches are slower';

export interface IndexedServer {
  /** Undefined while the server does not serve. Another reader means that the logs may have been truncated. */
  reader(): LogReader | undefined;
  lastLogged(): number;
}

interface Progress {
  /** The zxid up to which the log is indexed; Infinity for all of a finished one. */
  upTo: number;
  /** Failures in a row. Each doubles the wait until `retryAt`. */
  failures: number;
  retryAt: number;
}

/** Returns a function that stops the indexing. */
export function startIndexing(host: EngineHost, logger: Logger): () => void {
  const stop = new AbortController();
  const { signal } = stop;
  const server: IndexedServer = {
    reader: () => (host.engine.isServing && !signal.aborted ? cachesOf(host).reader : undefined),
    lastLogged: () => lastLoggedOf(host),
  };
  const indexing = new Indexing(server, logger);
  const repeat = async (): Promise<void> => {
    for (let ms = pauseMs.usual; ; ms = await indexing.round()) await sleep(ms, undefined, { signal, ref: false });
  };
  // Only the pause rejects, when it is aborted.
  repeat().catch(() => undefined);
  return () => stop.abort();
}

/** Counts the time that a round has had the thread. On a busy server, that is a small part of the time that passes. */
class Budget {
  readonly #began = performance.now();
  #workMs = 0;
  isSpent = false;

  charge(ms: number): void {
    this.#workMs += ms;
    const isOver = this.#workMs >= busyRound.workMs || performance.now() - this.#began >= busyRound.elapsedMs;
    this.isSpent ||= isOver && !timeShare.isIdle;
  }

  /** The pause after the round. The time that it has waited for the thread counts as part of it. */
  pauseMs(): number {
    const waitedMs = performance.now() - this.#began - this.#workMs;
    return Math.max(this.isSpent ? pauseMs.min : pauseMs.usual, timeShare.deferralMs(this.#workMs) - waitedMs);
  }
}

export class Indexing {
  readonly #server: IndexedServer;
  readonly #logger: Pick<Logger, 'warn'>;
  /** By reader, and then by the path of each existing log. */
  readonly #progress = new WeakMap<LogReader, Map<string, Progress>>();

  constructor(server: IndexedServer, logger: Pick<Logger, 'warn'>) {
    this.#server = server;
    this.#logger = logger;
  }

  /** Does some of the work, and returns the pause until the next round. Never rejects. */
  async round(): Promise<number> {
    const budget = new Budget();
    try {
      const reader = this.#server.reader();
      if (reader !== undefined) await this.#indexAll(reader, budget);
      return budget.pauseMs();
    } catch (error) {
      this.#logger.warn({ error: String(error) }, warning);
      return pauseMs.afterError;
    }
  }

  async #indexAll(reader: LogReader, budget: Budget): Promise<void> {
    const upTo = this.#server.lastLogged();
    const files = [...(await reader.files('kept')), ...(await reader.files('live'))];
    const known = this.#progress.get(reader);
    const all = new Map(files.map(({ path }) => [path, known?.get(path) ?? { upTo: 0, failures: 0, retryAt: 0 }]));
    this.#progress.set(reader, all);
    const { fileReader } = reader;
    if (!all.has(fileReader.pinned ?? '')) fileReader.pinned = undefined;
    fileReader.trim();
    await removeOrphans(reader, files);
    const mayContinue = (): boolean => !budget.isSpent && this.#server.reader() === reader;
    for (const file of inOrderOfNeed(files, fileReader.pinned)) {
      const progress = all.get(file.path)!;
      if (file.zxid > upTo || progress.upTo >= upTo || performance.now() < progress.retryAt) continue;
      if (!mayContinue()) return;
      fileReader.pinned = file.path;
      try {
        const blocks = await fileReader.index(file, upTo, (workMs) => {
          budget.charge(workMs + overheadMs.step);
          return mayContinue();
        });
        progress.failures = 0;
        if (!mayContinue()) return;
        progress.upTo = file.isFinished && (blocks.at(-1)?.last ?? 0) < upTo ? Infinity : upTo;
        if (file.isFinished) fileReader.pinned = undefined;
      } catch (error) {
        this.#logger.warn({ file: file.path, error: String(error) }, warning);
        progress.retryAt = performance.now() + pauseMs.afterError * 2 ** progress.failures++;
      }
      budget.charge(overheadMs.file);
    }
  }
}

/**
 * The finished log that is begun, the other finished ones from the newest, and last the one that grows. Under heavy
 * writes, that one would take all the time.
 */
function inOrderOfNeed(files: readonly LogFile[], begun: string | undefined): LogFile[] {
  const rank = ({ path, isFinished }: LogFile): number => (!isFinished ? 2 : path === begun ? 0 : 1);
  return files.toReversed().sort((a, b) => rank(a) - rank(b));
}

/** Deletes the indexes of purged logs. One that stays, as on a read-only volume, does no harm. */
async function removeOrphans(reader: LogReader, files: readonly LogFile[]): Promise<void> {
  const needed = new Set(files.map(({ path }) => indexFileOf(path)));
  for (const dir of Object.values(reader.dirs))
    for (const name of (await readdir(dir).catch(unlessMissing)) ?? [])
      if (isIndexName(name) && !needed.has(join(dir, name))) await rm(join(dir, name)).catch(() => undefined);
}
