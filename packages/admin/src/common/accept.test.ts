import { expect, it } from 'vitest';
import { acceptsEncoding, prefersEventStream, prefersProtobuf } from './accept.ts';

it('the metrics are in protobuf only for a scraper that prefers it', () => {
  const protobuf = 'application/vnd.google.protobuf;proto=io.prometheus.client.MetricFamily;encoding=delimited';
  const text = 'text/plain;version=0.0.4;q=0.5,*/*;q=0.1';
  for (const accept of [protobuf, `${protobuf},${text}`, `${protobuf};q=0.6, ${text}`])
    expect(prefersProtobuf({ accept }), accept).toBe(true);
  for (const accept of [
    undefined,
    '*/*',
    'text/plain',
    text,
    `${text},${protobuf};q=0.2`,
    `${protobuf};q=0`,
    `${protobuf};q=x`,
  ])
    expect(prefersProtobuf({ accept }), accept).toBe(false);
});

it('a weight of zero refuses an event stream or an encoding', () => {
  const accepts = ['text/event-stream', 'text/event-stream;q=0, */*', '*/*', undefined];
  expect(accepts.map((accept) => prefersEventStream({ accept }))).toEqual([true, false, false, false]);
  const encodings = ['gzip, br', 'gzip, br;q=0', undefined];
  expect(encodings.map((one) => acceptsEncoding({ 'accept-encoding': one }, 'br'))).toEqual([true, false, false]);
});
