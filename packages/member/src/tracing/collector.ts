// Exports spans over OTLP/HTTP without ever blocking the server: the queue is bounded, one request is in flight at a
// time, and each has a timeout.

import type { ClientRequest, IncomingMessage, RequestOptions } from 'node:http';
import type { Logger } from '@corral/platform';
import { systemNames } from '@corral/protocol';
import type { Counter } from '../metrics/registry.ts';
import type { Span } from './span.ts';

export interface Codec {
  encode(spans: readonly Span[]): Uint8Array;
  /** The number of rejected spans in a partial success response. */
  rejected(response: Uint8Array): number;
}

export interface CollectorParts {
  /** The collector's OTLP/HTTP URL, to which spans are posted. */
  readonly url: string;
  /** HTTP headers for the collector. They may hold credentials, so they are never logged. */
  readonly headers: Readonly<Record<string, string>>;
  readonly codec: Codec;
  readonly request: (url: string, options: RequestOptions) => ClientRequest;
  readonly logger: Pick<Logger, 'warn'>;
  readonly exported: Counter;
  readonly dropped: Counter;
}

/** Limits and timeouts for exporting spans to the OTLP collector. Times are milliseconds. */
export const collectorLimits = {
  queuedSpans: 16_384,
  /** Spans per export request. Kept small, because encoding a batch blocks the event loop. */
  batchSpans: 256,
  interval: 1000,
  intervalMax: 30_000,
  retryAfterMax: 3_600_000,
  request: 10_000,
  stop: 5000,
  responseBytes: 65_536,
  quiet: 60_000,
};

/** The statuses after which OTLP allows another attempt. */
const retryableStatuses = new Set([429, 502, 503, 504]);

interface Response {
  readonly status: number;
  readonly retryAfter: string;
  readonly body: Buffer;
}

/** Converts a Retry-After header (seconds or a date) to a delay in ms. Any other value means no delay. */
const delayMsOf = (header: string): number =>
  /^\d+$/.test(header) ? Number(header) * 1000 : Date.parse(header) - Date.now() || 0;

export class Collector {
  readonly #parts: CollectorParts;
  readonly #limits: typeof collectorLimits;
  readonly #queue: Span[] = [];
  #timer: NodeJS.Timeout | undefined;
  #sending: Promise<boolean> | undefined;
  #request: ClientRequest | undefined;
  #state: 'running' | 'stopping' | 'stopped' = 'running';
  #quietUntil = 0;
  #throttledUntil = 0;

  constructor(parts: CollectorParts, limits = collectorLimits) {
    this.#parts = parts;
    this.#limits = limits;
    this.#sendAfter(limits.interval);
  }

  /** Queues all of the spans, or drops all if the queue is full. */
  add(spans: readonly Span[]): void {
    if (this.#queue.length + spans.length <= this.#limits.queuedSpans) return void this.#queue.push(...spans);
    this.#parts.dropped.add(spans.length);
    this.#warn('the span export queue is full');
  }

  /** Flushes the queue until the stop timeout. Never rejects. */
  async stop(): Promise<void> {
    this.#state = 'stopping';
    clearTimeout(this.#timer);
    const deadline = setTimeout(() => {
      this.#state = 'stopped';
      this.#request?.destroy(new Error('the server is stopping'));
    }, this.#limits.stop);
    await this.#sending;
    if (performance.now() >= this.#throttledUntil) await this.#sendAll();
    clearTimeout(deadline);
    this.#parts.dropped.add(this.#queue.splice(0).length);
  }

  #sendAfter(ms: number): void {
    const { interval, intervalMax } = this.#limits;
    this.#timer = setTimeout(() => {
      this.#sending = this.#sendAll();
      void this.#sending.then((succeeded) => {
        const backoff = Math.max(Math.min(2 * ms, intervalMax), this.#throttledUntil - performance.now());
        if (this.#state === 'running') this.#sendAfter(succeeded ? interval : backoff);
      });
    }, ms).unref();
  }

  /** Exports the queued spans. Returns false if a batch failed and must be retried later. */
  async #sendAll(): Promise<boolean> {
    const { batchSpans, retryAfterMax } = this.#limits;
    const { codec, exported, dropped } = this.#parts;
    while (this.#queue.length > 0 && this.#state !== 'stopped') {
      const batch = this.#queue.slice(0, batchSpans);
      try {
        const { status, retryAfter, body } = await this.#post(codec.encode(batch));
        const isAccepted = status >= 200 && status < 300;
        const lost = isAccepted ? Math.max(0, Math.min(codec.rejected(body), batch.length)) : batch.length;
        if (lost > 0)
          this.#warn(
            isAccepted ? `the collector rejected ${lost} spans` : `the collector responded with HTTP status ${status}`,
          );
        if (retryableStatuses.has(status)) {
          this.#throttledUntil = performance.now() + Math.min(delayMsOf(retryAfter), retryAfterMax);
          return false;
        }
        exported.add(batch.length - lost);
        dropped.add(lost);
      } catch (error) {
        this.#warn((error as NodeJS.ErrnoException).code ?? (error as Error).message);
        return false;
      }
      this.#queue.splice(0, batch.length);
      if (batch.length < batchSpans) break;
    }
    return true;
  }

  #post(bytes: Uint8Array): Promise<Response> {
    const { url, request: begin } = this.#parts;
    const headers = { ...this.#parts.headers, 'content-type': 'application/x-protobuf' };
    return new Promise((resolve, reject) => {
      const request = (this.#request = begin(url, { method: 'POST', headers, lookup: systemNames(process).lookup }));
      const deadline = setTimeout(
        () => request.destroy(new Error('the request to the collector timed out')),
        this.#limits.request,
      );
      request.on('close', () => {
        clearTimeout(deadline);
        reject(new Error('the collector closed the connection')); // no effect after a response
      });
      request.on('error', reject);
      request.on('response', (response: IncomingMessage) => {
        const head = { status: response.statusCode ?? 0, retryAfter: response.headers['retry-after'] ?? '' };
        let body = Buffer.alloc(0);
        response.on('error', reject);
        response.on('end', () => resolve({ ...head, body }));
        response.on('data', (chunk: Buffer) => {
          body = Buffer.concat([body, chunk]);
          if (body.length <= this.#limits.responseBytes) return;
          resolve({ ...head, body: Buffer.alloc(0) });
          request.destroy();
        });
      });
      request.end(bytes);
    });
  }

  /** Logs a rate-limited export failure. `reason` must not quote the response, which could echo a secret header. */
  #warn(reason: string): void {
    if (performance.now() < this.#quietUntil) return;
    this.#quietUntil = performance.now() + this.#limits.quiet;
    const fields = { endpoint: this.#parts.url, reason };
    this.#parts.logger.warn(fields, 'spans do not reach the collector; clients are served as usual');
  }
}
