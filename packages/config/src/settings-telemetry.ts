// Settings of traces and of the slow-request log: a part of the table in settings.ts.

import { Secret, boolean, decimal, integer, secretPlaceholder, text } from './value-types.ts';
import type { Kind } from './value-types.ts';
import { hot, property } from './setting.ts';

const tracesPath = '/v1/traces';

/** Parses otel.endpoint into the URL that spans are posted to. Credentials are refused because the URL is logged. */
const endpoint: Kind<string> = {
  name: 'URL',
  expects: 'a URL such as http://localhost:4318, without a user, a password or a query: credentials go in otel.headers',
  secret: false,
  redact: (value) => value.replace(/[^/]*@|\?.*/g, secretPlaceholder),
  parse(value) {
    if (!/^https?:\/\/[^@?#]+$/i.test(value) || !URL.canParse(value)) return undefined;
    const base = new URL(value).href.replace(/\/+$/, '');
    return { value: base.endsWith(tracesPath) ? base : base + tracesPath };
  },
};

/** Reads `name=value,name=value` with percent-encoded values, as OpenTelemetry does. Undefined if it is malformed. */
export function parseHeaders(list: string): Record<string, string> | undefined {
  const headers: [string, string][] = [];
  for (const pair of list.split(',').filter((one) => one.trim() !== '')) {
    const match = /^\s*([\w!#$&'*+.^`|~-]+)\s*=((?:[ -$&-~]|%[2-6][\da-f]|%7[\da-e])*)$/i.exec(pair);
    if (match === null) return undefined;
    headers.push([match[1].toLowerCase(), decodeURIComponent(match[2].trim())]);
  }
  return Object.fromEntries(headers);
}

const headers: Kind<Secret> = {
  name: 'secret',
  expects: 'name=value pairs separated by commas, in printable ASCII; write a comma as %2C and a percent sign as %25',
  secret: true,
  parse: (value) => (parseHeaders(value) === undefined ? undefined : { value: new Secret(value) }),
};

export const telemetrySettings = {
  slowThresholdMs: hot(
    property(
      'slow.thresholdMs',
      integer({ unit: 'milliseconds' }),
      1000,
      'Requests that take this long are traced, and logged with their slowest phase; 0 disables this. ' +
        'Not in Apache.',
    ),
  ),
  otelEndpoint: property(
    'otel.endpoint',
    endpoint,
    undefined,
    'URL of a collector that takes OTLP over HTTP. Setting it turns tracing on. Not in Apache.',
  ),
  otelHeaders: property('otel.headers', headers, undefined, 'HTTP headers for the collector: name=value,name=value.'),
  otelServiceName: property('otel.serviceName', text, 'corral', 'The service.name of all spans.'),
  otelSampleRate: hot(
    property(
      'otel.sampleRate',
      decimal({ min: 0, max: 1 }),
      0.01,
      'Fraction of requests to trace. Use the same value on all members.',
    ),
  ),
  otelTracesPerSecond: hot(
    property(
      'otel.tracesPerSecond',
      integer({ min: 1 }),
      100,
      'Maximum traces per second for each of: sampled reads, sampled writes, client-requested reads and writes, ' +
        'slow requests. Use the same value on all members.',
    ),
  ),
  otelClientContext: property(
    'otel.clientContext',
    boolean,
    true,
    'Whether a Corral client may send its trace context to have a request traced.',
  ),
};
