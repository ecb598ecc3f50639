// Wires up the latency histogram, the slow-request log and, if a collector is set, tracing. The core reports to `probe`
// during a step, and the host calls `stepped` after it.

import { hostname } from 'node:os';
import type { Config, LiveSettings } from '@corral/config';
import type { Probe, ZabNode } from '@corral/core';
import { corralVersion } from '@corral/platform';
import type { Logger } from '@corral/platform';
import { quantileWindow } from '../metrics/registry.ts';
import type { Metrics } from '../metrics/registry.ts';
import { Collector } from './collector.ts';
import { traceExportOf } from './environment.ts';
import type { TraceExport } from './environment.ts';
import { ReplicationHistory } from './finished.ts';
import type { Finished, Reason } from './finished.ts';
import { RequestMeter } from './request-meter.ts';
import { readSpans, writeSpans } from './request-spans.ts';
import { RoleSpans } from './role-spans.ts';
import { Sampler } from './sampling.ts';
import { SlowLog } from './slow-log.ts';

/** Limit on traced writes that are committed but still wait for the leader's own fsync. */
const undurableMax = 1024;

export class Telemetry {
  readonly probe: Probe;
  readonly #export: TraceExport | undefined;
  readonly #metrics: Metrics;
  readonly #logger: Logger;
  readonly #zab: () => ZabNode | undefined;
  readonly #history: ReplicationHistory;
  readonly #meter: RequestMeter;
  readonly #roles = new RoleSpans();
  readonly #undurable: (readonly [Finished, Reason])[] = [];
  #collector: Collector | undefined;
  #windowTimer: NodeJS.Timeout | undefined;

  /** The `zab` getter is not called until the engine has processed an input, so the engine need not exist yet. */
  constructor(
    settings: LiveSettings,
    metrics: Metrics,
    logger: Logger,
    zab: () => ZabNode | undefined,
    env: NodeJS.ProcessEnv = {},
  ) {
    const { config } = settings;
    this.#export = traceExportOf(settings, env, (message) => logger.warn({}, message));
    this.#metrics = metrics;
    this.#logger = logger;
    this.#zab = zab;
    const history = (this.#history = new ReplicationHistory(zab));
    const slowLog = new SlowLog(config.slowThresholdMs, logger, history, metrics.counter('slow_requests_count'));
    const sampler = this.#export && samplerOf(this.#export.sampleRate, config, metrics);
    this.#meter = new RequestMeter({
      durations: metrics.histogramSet('corral_request_duration_seconds'),
      readLatency: metrics.advanced('readlatency'),
      readWait: metrics.advanced('read_commitproc_time_ms'),
      updateLatency: metrics.advanced('updatelatency'),
      slowLog,
      history,
      tracing: sampler && { sampler, trace: (request, reason) => this.#trace(request, reason) },
    });
    settings.follow(['slowThresholdMs'], ({ slowThresholdMs }) => (slowLog.thresholdMs = slowThresholdMs));
    settings.follow(['otelSampleRate'], ({ otelSampleRate }) => sampler?.setRate(otelSampleRate));
    settings.follow(['otelTracesPerSecond'], ({ otelTracesPerSecond }) => sampler?.limit(otelTracesPerSecond));
    this.probe = {
      ...this.#meter.probe(),
      ...(sampler && config.otelClientContext && { traceContext: sampler.keepContext.bind(sampler) }),
      appended(ms, first, count) {
        const endedAt = performance.now();
        history.appended({ first, count, beganAt: endedAt - ms, endedAt });
      },
    };
  }

  /** Loads OpenTelemetry if it is needed. That blocks the event loop, so call this before any port opens. */
  async start(): Promise<void> {
    this.#windowTimer = setInterval(() => this.#metrics.advanceWindow(), quantileWindow.stepMs).unref();
    if (this.#export === undefined) return;
    const { url, headers, resource, sampleRate } = this.#export;
    const { otlpCodec } = await import('./otlp.ts');
    const { request } = await (url.startsWith('https:') ? import('node:https') : import('node:http'));
    const sid = this.#zab()?.local.options.sid;
    const codec = otlpCodec({
      'service.version': corralVersion,
      'service.instance.id': sid === undefined ? hostname() : String(sid),
      'host.name': hostname(),
      ...resource,
    });
    this.#collector = new Collector({
      url,
      headers,
      codec,
      request,
      logger: this.#logger,
      exported: this.#metrics.counter('spans_exported_count'),
      dropped: this.#metrics.counter('spans_dropped_count'),
    });
    this.#logger.info({ endpoint: url, sampleRate }, 'tracing is on: traces are sent to a collector');
  }

  /** Called after the core has processed an input. `stepAt` is the time at which it began. */
  stepped(stepAt: number): void {
    this.#meter.stepped(stepAt);
    if (this.#collector === undefined) return;
    while (this.#undurable.length > 0 && this.#history.isDurable(this.#undurable[0][0].header!.zxid))
      this.#traceWrite(...this.#undurable.shift()!);
    const zab = this.#zab();
    const spans = zab && this.#roles.stepped(zab, stepAt);
    if (spans !== undefined) this.#collector.add(spans);
  }

  #trace(request: Finished, reason: Reason): void {
    if (request.header === undefined) this.#collector?.add(readSpans(request, reason));
    else if (this.#history.isDurable(request.header.zxid) || this.#undurable.length >= undurableMax)
      this.#traceWrite(request, reason);
    else this.#undurable.push([request, reason]);
  }

  #traceWrite(request: Finished, reason: Reason): void {
    const replication = this.#history.of(request.header!.zxid);
    this.#collector?.add(writeSpans(request, reason, replication, this.#zab()?.local.options.sid ?? 0));
  }

  /** Sends the last spans; takes at most five seconds. */
  async stop(): Promise<void> {
    clearInterval(this.#windowTimer);
    for (const waiting of this.#undurable.splice(0)) this.#traceWrite(...waiting);
    await this.#collector?.stop();
  }
}

function samplerOf(rate: number, config: Config, metrics: Metrics): Sampler {
  const skipped = metrics.counter('traces_skipped_count');
  return new Sampler({
    rate,
    perSecond: config.otelTracesPerSecond,
    trustsClients: config.otelClientContext,
    skipped: () => skipped.add(1),
  });
}
