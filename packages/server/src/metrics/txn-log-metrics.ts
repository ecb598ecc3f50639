// How the log does: what is written, how long that takes, and what is applied behind it.

import { counterOf, epochOf } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';
import type { Metrics } from './registry.ts';
import type { EngineHost } from '../host/host.ts';

export class LogFacts {
  readonly #metrics: Metrics;
  readonly #host: EngineHost;
  readonly #warningMs: () => number;
  /** Those that took longer than the warning threshold. */
  slowFsyncs = 0;
  /** The tree when a group of transactions was durable last. */
  #applied: Zxid;

  constructor(metrics: Metrics, host: EngineHost, warningMs: () => number) {
    this.#metrics = metrics;
    this.#host = host;
    this.#warningMs = warningMs;
    this.#applied = this.#lastZxid;
  }

  get #lastZxid(): Zxid {
    return this.#host.engine.inspect().tree.lastZxid;
  }

  fsynced(ms: number): void {
    this.#metrics.summary('fsynctime').record(Math.round(ms));
    if (ms > this.#warningMs()) this.slowFsyncs++;
  }

  /** So many transactions go to the log together. */
  appending(count: number): void {
    const metrics = this.#metrics;
    metrics.counter('sync_processor_request_queued').add(count);
    metrics.summary('sync_processor_batch_size').record(count);
    metrics.summary('sync_processor_queue_size').record(count);
    metrics.summary('write_commit_proc_req_queued').record(this.#host.engine.outstandingCount);
  }

  /** They are durable: whatever else is decided by now is applied. */
  appended(ms: number): void {
    const metrics = this.#metrics;
    metrics.advanced('sync_processor_queue_flush_time_ms').record(Math.round(ms));
    metrics.summary('sync_process_time').record(Math.round(ms));
    const lastZxid = this.#lastZxid;
    const applied = counterOf(lastZxid) - (epochOf(lastZxid) === epochOf(this.#applied) ? counterOf(this.#applied) : 0);
    this.#applied = lastZxid;
    if (applied <= 0) return;
    metrics.counter('request_commit_queued').add(applied);
    metrics.summary('write_commit_proc_issued').record(applied);
    metrics.summary('commit_commit_proc_req_queued').record(applied);
  }
}
