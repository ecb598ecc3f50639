// OpenTelemetry spans for requests and connection attempts, built from the diagnostics channels. A Corral server with
// tracing on receives the span context and links its own span to it. This is a separate entry point, so that
// `@opentelemetry/api` stays optional.

import type { TracingChannel, TracingChannelSubscribers } from 'node:diagnostics_channel';
import { SpanKind, SpanStatusCode, TraceFlags, isSpanContextValid, trace } from '@opentelemetry/api';
import type { Attributes, Span, Tracer } from '@opentelemetry/api';
import { channels } from './tracing/diagnostics.ts';
import type { ConnectTrace, RequestTrace } from './tracing/tracer.ts';

/** Options of `traceWithOpenTelemetry`. */
export interface OpenTelemetryOptions {
  /**
   * Tracer that creates the spans.
   * @default trace.getTracer('@corral/client')
   */
  readonly tracer?: Tracer;
  /**
   * If true, sends the context of sampled spans to Corral servers that have tracing on. Other servers never receive it.
   * @default true
   */
  readonly propagate?: boolean;
}

/**
 * Creates spans for all clients in this process. Call it before they connect: propagation is negotiated in the
 * handshake.
 * @returns a function that stops tracing
 */
export function traceWithOpenTelemetry(options: OpenTelemetryOptions = {}): () => void {
  const tracer = options.tracer ?? trace.getTracer('@corral/client');
  const { propagate = true } = options;
  const stops = [
    spans(
      channels.request,
      tracer,
      ({ op, path }) => ({
        name: `zookeeper ${op}`,
        attributes: {
          'db.system.name': 'zookeeper',
          'db.operation.name': op,
          ...(path !== null && { 'zookeeper.path': path }),
        },
      }),
      (request, span) => {
        const context = span.spanContext();
        if (propagate && (context.traceFlags & TraceFlags.SAMPLED) !== 0 && isSpanContextValid(context))
          request.traceparent = `00-${context.traceId}-${context.spanId}-01`;
      },
    ),
    spans(
      channels.connect,
      tracer,
      ({ host, address, port }) => ({
        name: 'zookeeper connect',
        attributes: { 'server.address': host, 'server.port': port, 'network.peer.address': address },
      }),
      (attempt) => (attempt.propagates ||= propagate),
    ),
  ];
  return () => {
    for (const stop of stops) stop();
  };
}

function spans<C extends RequestTrace | ConnectTrace>(
  channel: TracingChannel<object, C>,
  tracer: Tracer,
  describe: (context: C) => { readonly name: string; readonly attributes: Attributes },
  started: (context: C, span: Span) => void,
): () => void {
  const open = new WeakMap<C, Span>();
  const subscribers: TracingChannelSubscribers<C> = {
    start(context) {
      const { name, attributes } = describe(context);
      const span = tracer.startSpan(name, { kind: SpanKind.CLIENT, attributes });
      open.set(context, span);
      started(context, span);
    },
    end: () => undefined,
    asyncStart: () => undefined,
    asyncEnd: (context) => open.get(context)?.end(),
    error(context) {
      const { error } = context;
      const span = open.get(context);
      if (!(error instanceof Error) || span === undefined) return;
      span.recordException(error);
      span.setStatus({ code: SpanStatusCode.ERROR, message: error.message });
    },
  };
  channel.subscribe(subscribers);
  return () => channel.unsubscribe(subscribers);
}
