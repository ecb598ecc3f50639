// Indexes the logs in the background, so that the first search after an accident is quick. A round is short while
// there are requests; a search builds what is still missing.

import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { EngineHost } from '../host/host.ts';
import type { Logger } from '../logging/logger.ts';
import { unlessMissing } from '../storage/node-files.ts';
import { indexFileOf, isIndexName } from '../storage/log-index-file.ts';
import { readdir, rm } from '../storage/snapshot-disk.ts';
import { cachesOf, lastLoggedOf } from './committed-log.ts';
import { timeShare } from '../util/time-share.ts';

const intervalMs = { usual: 2000, afterError: 60_000 };
/** Pauses fall between rounds, because an open log would keep its space after a purge. */
const busyRoundMs = 50;

/** Returns a function that stops the indexing. */
export function startIndexing(host: EngineHost, logger: Logger): () => void {
  const stop = new AbortController();
  void new Indexing(host, stop.signal).run(logger);
  return () => stop.abort();
}

class Indexing {
  readonly #host: EngineHost;
  readonly #signal: AbortSignal;
  /** The zxid up to which each existing log is indexed; Infinity for all of a finished one. */
  #indexed = new Map<string, number>();

  constructor(host: EngineHost, signal: AbortSignal) {
    this.#host = host;
    this.#signal = signal;
  }

  async run(logger: Logger): Promise<void> {
    for (let ms = intervalMs.usual; ;) {
      try {
        await timeShare.defer(ms, (stepMs) => sleep(stepMs, undefined, { signal: this.#signal, ref: false }));
        const began = performance.now();
        const isBehind = this.#host.engine.isServing && !(await this.#round());
        ms = isBehind ? timeShare.deferralMs(performance.now() - began) : intervalMs.usual;
      } catch (error) {
        if (this.#signal.aborted) return;
        logger.warn({ error: String(error) }, 'a transaction log could not be indexed, so history searches are slower');
        ms = intervalMs.afterError;
      }
    }
  }

  /** Returns false if work is left. */
  async #round(): Promise<boolean> {
    const { reader } = cachesOf(this.#host);
    const upTo = lastLoggedOf(this.#host);
    const files = [...(await reader.files('kept')), ...(await reader.files('live'))];
    this.#indexed = new Map(files.map(({ path }) => [path, this.#indexed.get(path) ?? 0]));
    reader.fileReader.trim();
    const needed = new Set(files.map(({ path }) => indexFileOf(path)));
    for (const dir of Object.values(reader.dirs))
      for (const name of (await readdir(dir).catch(unlessMissing)) ?? [])
        if (isIndexName(name) && !needed.has(join(dir, name))) await rm(join(dir, name), { force: true });
    const isCurrent = (): boolean => !this.#signal.aborted && cachesOf(this.#host).reader === reader;
    const deadline = performance.now() + busyRoundMs;
    const hasTime = (): boolean => timeShare.isIdle || performance.now() < deadline;
    for (const file of files.reverse()) {
      if (file.zxid > upTo || this.#indexed.get(file.path)! >= upTo) continue;
      let isComplete = true;
      const blocks = await reader.fileReader.index(file, upTo, () => (isComplete = isCurrent() && hasTime()));
      if (!isComplete || !isCurrent()) return false;
      this.#indexed.set(file.path, file.isFinished && (blocks.at(-1)?.last ?? 0) < upTo ? Infinity : upTo);
    }
    return true;
  }
}
