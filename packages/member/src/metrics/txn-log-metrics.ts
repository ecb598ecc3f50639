// Metrics of the transaction log: batch sizes, fsync times, and transactions applied per batch.

import { counterOf, epochOf } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';
import type { Metrics } from './registry.ts';
import type { EngineHost } from '../host/host.ts';

/** Looked up once, because each append records them all. */
const metricsOf = (metrics: Metrics) => ({
  fsyncMs: metrics.summary('fsynctime'),
  queued: metrics.counter('sync_processor_request_queued'),
  batchSize: metrics.summary('sync_processor_batch_size'),
  queueSize: metrics.summary('sync_processor_queue_size'),
  outstanding: metrics.summary('write_commit_proc_req_queued'),
  flushMs: metrics.advanced('sync_processor_queue_flush_time_ms'),
  processMs: metrics.summary('sync_process_time'),
  commits: metrics.counter('request_commit_queued'),
  issued: metrics.summary('write_commit_proc_issued'),
  commitsQueued: metrics.summary('commit_commit_proc_req_queued'),
});

export class TxnLogMetrics {
  readonly #metrics: ReturnType<typeof metricsOf>;
  readonly #host: EngineHost;
  readonly #warningMs: () => number;
  /** Count of fsyncs above fsync.warningthresholdms. */
  slowFsyncs = 0;
  /** The last applied zxid when the previous batch became durable. */
  #applied: Zxid;

  constructor(metrics: Metrics, host: EngineHost, warningMs: () => number) {
    this.#metrics = metricsOf(metrics);
    this.#host = host;
    this.#warningMs = warningMs;
    this.#applied = this.#lastZxid;
  }

  get #lastZxid(): Zxid {
    return this.#host.engine.inspect().tree.lastZxid;
  }

  fsynced(ms: number): void {
    this.#metrics.fsyncMs.record(Math.round(ms));
    if (ms > this.#warningMs()) this.slowFsyncs++;
  }

  /** Called before a batch of `count` transactions is appended. */
  appending(count: number): void {
    const metrics = this.#metrics;
    metrics.queued.add(count);
    metrics.batchSize.record(count);
    metrics.queueSize.record(count);
    metrics.outstanding.record(this.#host.engine.outstandingCount);
  }

  /** Called when a batch of transactions is durable in the log. `ms` is the time that the append took. */
  appended(ms: number): void {
    const metrics = this.#metrics;
    metrics.flushMs.record(Math.round(ms));
    metrics.processMs.record(Math.round(ms));
    const lastZxid = this.#lastZxid;
    const applied = counterOf(lastZxid) - (epochOf(lastZxid) === epochOf(this.#applied) ? counterOf(this.#applied) : 0);
    this.#applied = lastZxid;
    if (applied <= 0) return;
    metrics.commits.add(applied);
    metrics.issued.record(applied);
    metrics.commitsQueued.record(applied);
  }
}
