// The latency histogram, the settings and the protocol of trace contexts, at a real server.

import { once } from 'node:events';
import { connect } from 'node:net';
import { loadSettings } from '@corral/config';
import { JuteWriter, opcodes, records, traceContext } from '@corral/protocol';
import { describe, expect, it } from 'vitest';
import { adminPort, started } from './security/fixtures.ts';

const deadCollector = { 'otel.endpoint': 'http://127.0.0.1:9' };

it('counts every request in the histogram of its operation, also those that arrive together', async () => {
  await using server = await started(adminPort);
  const client = await server.client();
  client.socket.cork();
  const calls = [
    ...Array.from({ length: 50 }, () => client.text('/a')),
    client.create('/a', ''),
    ...Array.from({ length: 20 }, () => client.text('/a')),
    client.set('/missing', ''),
  ];
  client.socket.uncork();
  await Promise.all(calls);
  const url = new URL('/metrics', server.adminUrl);
  const text = await (await fetch(url)).text();
  const counts = [...text.matchAll(/^corral_request_duration_seconds_count\{op="(\w+)"\} (\d+)$/gm)];
  expect(Object.fromEntries(counts.map(([, op, count]) => [op, Number(count)]))).toEqual({
    createSession: 1,
    getData: 70,
    create: 1,
    setData: 1,
  });
  expect(text).toMatch(/^readlatency_count 70$/m);
  const accept = 'application/vnd.google.protobuf;proto=io.prometheus.client.MetricFamily;encoding=delimited';
  const binary = await fetch(url, { headers: { accept } });
  expect(binary.headers.get('content-type')).toContain('io.prometheus.client.MetricFamily');
  expect(Buffer.from(await binary.arrayBuffer()).includes('getData')).toBe(true);
});

it.each([
  ['traces', deadCollector, true],
  ['does not trust clients', { ...deadCollector, 'otel.clientContext': false }, false],
  ['does not trace', {}, false],
])('a server that %s answers the question in a handshake accordingly', async (_, settings, agrees) => {
  await using server = await started(settings);
  const socket = connect(server.server.port, '127.0.0.1');
  const out = new JuteWriter();
  const frame = out.beginFrame();
  records.connectRequest.write(out, {
    protocolVersion: 0,
    lastZxidSeen: 0n,
    timeOut: 9000,
    sessionId: 0n,
    passwd: null,
  });
  out.bool(false);
  out.int(traceContext.mark);
  out.endFrame(frame);
  socket.write(out.toBytes());
  const [welcome] = (await once(socket, 'data')) as [Buffer];
  socket.destroy();
  expect(welcome.subarray(41).toString()).toBe(agrees ? 'otl1' : '');
});

it('treats a context that the handshake has not allowed as an unknown operation', async () => {
  await using server = await started(deadCollector);
  const client = await server.client();
  const reply = await client.exchange((w) => {
    w.int(traceContext.firstXid);
    w.int(traceContext.opcode);
    w.text(`00-${'a'.repeat(32)}-${'b'.repeat(16)}-01`);
  });
  expect(reply.err).toBe(-6);
});

it('serves and stops while its collector is dead, whatever the paths of traced requests are', async () => {
  await using server = await started({ ...deadCollector, 'otel.sampleRate': 1 });
  const client = await server.client();
  for (const path of [null, 'relative', `/${'é'.repeat(400_000)}`])
    expect((await client.call('getData', { path, watch: false })).err).not.toBe(0);
  await client.exchange((w) => [1, opcodes.getData, 99].forEach((number) => w.int(number)));
  expect(await client.create(`/${'x'.repeat(400_000)}`, '')).toMatchObject({ err: 0 });
  await server.server.stop();
  expect(await server.server.ended).toBeUndefined();
  expect(server.server.facts.metrics.counter('spans_dropped_count').value).toBeGreaterThan(12);
});

describe('a start is refused, without showing the secret, for', () => {
  it.each([
    ['otel.endpoint', 'https://user:hunter2@collector'],
    ['otel.endpoint', 'https://collector/?key=hunter2'],
    ['otel.endpoint', 'collector:4318'],
    ['otel.endpoint', 'grpc://collector:4317'],
    ['otel.headers', 'Authorization: hunter2'],
    ['otel.headers', 'a=hunter2%0d%0aHost: other'],
    ['otel.headers', 'a=hunter2%'],
  ])('%s=%s', (key, value) => {
    const load = (): unknown => loadSettings({ dataDir: '/d', clientPort: 1, [key]: value });
    expect(load).toThrow(new RegExp(`${key}=.*expected`));
    expect(load).not.toThrow(/hunter2/);
  });
});
