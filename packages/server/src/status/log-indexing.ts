// Indexes the logs in the background, so that the first search after an accident is quick. A busy server spends a
// hundredth of its time on finished logs, and a saturated one none; a search builds what is still missing.

import { join } from 'node:path';
import { performance } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import type { EngineHost } from '../host/host.ts';
import type { Logger } from '../logging/logger.ts';
import { unlessMissing } from '../storage/log-file-reader.ts';
import { indexFileOf, isIndexName } from '../storage/log-index-file.ts';
import { readdir, rm } from '../storage/snapshot-disk.ts';
import { cachesOf, lastLoggedOf } from './committed-log.ts';

const intervalMs = { usual: 2000, afterError: 60_000 };
/** Event loop utilization while the indexing pauses. */
const loadFrom = { busy: 0.1, saturated: 0.4 };
/** The load decays, because indexing in a short lull would slow down the next burst. */
const loadHalfLifeMs = 3000;
const busyShare = 0.01;
const workMs = { busy: 5, idle: 200 };
const restMs = { step: 100, max: 2000 };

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
  #load = 0;
  #workingSince = 0;

  constructor(host: EngineHost, signal: AbortSignal) {
    this.#host = host;
    this.#signal = signal;
  }

  async run(logger: Logger): Promise<void> {
    for (let ms = intervalMs.usual; ;) {
      try {
        await this.#rest(ms);
        ms = intervalMs.usual;
        if (this.#host.engine.isServing) await this.#round();
      } catch (error) {
        if (this.#signal.aborted) return;
        logger.warn({ error: String(error) }, 'a transaction log could not be indexed, so history searches are slower');
        ms = intervalMs.afterError;
      }
    }
  }

  get #isBusy(): boolean {
    return this.#load >= loadFrom.busy;
  }

  async #round(): Promise<void> {
    const [{ reader }, upTo] = [cachesOf(this.#host), lastLoggedOf(this.#host)];
    const files = [...(await reader.files('kept')), ...(await reader.files('live'))];
    this.#indexed = new Map(files.map(({ path }) => [path, this.#indexed.get(path) ?? 0]));
    reader.fileReader.trim();
    const needed = new Set(files.map(({ path }) => indexFileOf(path)));
    for (const dir of Object.values(reader.dirs))
      for (const name of (await readdir(dir).catch(unlessMissing)) ?? [])
        if (isIndexName(name) && !needed.has(join(dir, name))) await rm(join(dir, name), { force: true });
    if (this.#load >= loadFrom.saturated) return;
    // A round is short, because it holds a file open, and the space of a purged log is free only once it is closed.
    const deadline = performance.now() + intervalMs.usual;
    const mayContinue = async (): Promise<boolean> => {
      await this.#pace();
      return (!this.#isBusy || performance.now() < deadline) && cachesOf(this.#host).reader === reader;
    };
    for (const file of files.reverse()) {
      if (file.zxid > upTo || this.#indexed.get(file.path)! >= upTo || (this.#isBusy && !file.isFinished)) continue;
      const blocks = await reader.fileReader.index(file, upTo, mayContinue);
      if (!(await mayContinue())) return;
      this.#indexed.set(file.path, file.isFinished && (blocks.at(-1)?.last ?? 0) < upTo ? Infinity : upTo);
    }
  }

  async #pace(): Promise<void> {
    this.#signal.throwIfAborted();
    const spentMs = performance.now() - this.#workingSince;
    if (spentMs < (this.#isBusy ? workMs.busy : workMs.idle)) return;
    const end = performance.now() + Math.min(restMs.max, spentMs / busyShare);
    do await this.#rest(restMs.step);
    while (this.#isBusy && performance.now() < end);
  }

  async #rest(ms: number): Promise<void> {
    const before = performance.eventLoopUtilization();
    await sleep(ms, undefined, { signal: this.#signal, ref: false });
    const { utilization } = performance.eventLoopUtilization(before);
    this.#load = Math.max(utilization, this.#load / 2 ** (ms / loadHalfLifeMs));
    this.#workingSince = performance.now();
  }
}
