// Spans as OTLP's protobuf messages. This is the only file that imports OpenTelemetry, and it is loaded only when
// tracing is on.

import { SpanKind, SpanStatusCode, TraceFlags } from '@opentelemetry/api';
import type { HrTime, SpanContext } from '@opentelemetry/api';
import { ProtobufTraceSerializer } from '@opentelemetry/otlp-transformer';
import { resourceFromAttributes } from '@opentelemetry/resources';
import { corralVersion } from '@corral/platform';
import type { SpanIds } from '@corral/protocol';
import type { Codec } from './collector.ts';
import type { Attributes, Span } from './span.ts';

type ReadableSpan = Parameters<typeof ProtobufTraceSerializer.serializeRequest>[0][number];

const instrumentationScope = { name: '@corral/server', version: corralVersion };

/** Creates the OTLP span encoder. `service` holds the attributes that all spans of this server share. */
export function otlpCodec(service: Attributes): Codec {
  const resource = resourceFromAttributes(service);
  return {
    encode(spans) {
      const origin = wallOrigin();
      return ProtobufTraceSerializer.serializeRequest(spans.map((span) => readable(span, origin, resource)))!;
    },
    rejected(response) {
      try {
        return ProtobufTraceSerializer.deserializeResponse(response).partialSuccess?.rejectedSpans ?? 0;
      } catch {
        return 0; // the HTTP status already reported success
      }
    },
  };
}

/** Wall-clock time of monotonic zero. `timeOrigin` is more precise, but wrong after the system clock is adjusted. */
function wallOrigin(): number {
  const measured = Date.now() - performance.now();
  return Math.abs(measured - performance.timeOrigin) < 2 ? performance.timeOrigin : measured;
}

const hrTime = (ms: number): HrTime => [Math.floor(ms / 1000), Math.floor((ms % 1000) * 1e6)];

const contextOf = ({ traceId, spanId }: SpanIds): SpanContext => ({ traceId, spanId, traceFlags: TraceFlags.SAMPLED });

function readable(span: Span, origin: number, resource: ReadableSpan['resource']): ReadableSpan {
  const { traceId, parentId, link, error } = span;
  const context = contextOf(span);
  return {
    name: span.name,
    kind: span.isServer === true ? SpanKind.SERVER : SpanKind.INTERNAL,
    spanContext: () => context,
    ...(parentId !== undefined && { parentSpanContext: contextOf({ traceId, spanId: parentId }) }),
    startTime: hrTime(origin + span.start),
    endTime: hrTime(origin + span.end),
    duration: hrTime(span.end - span.start),
    ended: true,
    status: error === undefined ? { code: SpanStatusCode.UNSET } : { code: SpanStatusCode.ERROR, message: error },
    attributes: span.attributes ?? {},
    links: link === undefined ? [] : [{ context: contextOf(link) }],
    events: span.events?.map(({ name, at, attributes }) => ({ name, time: hrTime(origin + at), attributes })) ?? [],
    resource,
    instrumentationScope,
    droppedAttributesCount: 0,
    droppedEventsCount: 0,
    droppedLinksCount: 0,
  };
}
