// The settings of traces and of the slow-request log, seen at a collector and in the log.

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import type { FlatSettings } from '@corral/config';
import { opcodes, traceContext } from '@corral/protocol';
import { started } from '../security/fixtures.ts';
import type { WireClient } from '../wire.ts';
import { laterChanges, proof } from './proof.ts';
import type { Proofs } from './proof.ts';

type Work = (client: WireClient) => Promise<unknown>;

const exists =
  (xid: number): Work =>
  (client) =>
    client.exchange((w) => {
      w.int(xid);
      w.int(opcodes.exists);
      w.text('/asked-for');
      w.bool(false);
    });

/** The data at a collector on port PORT after the server's stop, as text: protobuf leaves strings as they are. */
const collected =
  (look: (sent: string, log: string) => unknown, work = exists(1)) =>
  async (settings: FlatSettings) => {
    let sent = '';
    const collector = createServer((request, response) => {
      void buffer(request).then((body) => {
        sent += `${request.url} ${JSON.stringify(request.headers)} ${body.toString('latin1')}`;
        response.end();
      });
    });
    await once(collector.listen(0, '127.0.0.1'), 'listening');
    const url = String(settings['otel.endpoint'] ?? 'http://127.0.0.1:PORT');
    const endpoint = url.replace('PORT', String((collector.address() as AddressInfo).port));
    const { server, client, log } = await started({ 'otel.sampleRate': 1, ...settings, 'otel.endpoint': endpoint });
    const later = laterChanges(settings);
    if (later !== undefined) server.settings.change(later);
    await work(await client());
    await server.stop();
    collector.close().closeAllConnections();
    return look(sent, log());
  };

const isTraced = (sent: string): boolean => sent.includes('/asked-for');
const unsampled = { 'otel.sampleRate': 0, 'slow.thresholdMs': 0 };

/** Copying a megabyte several times and writing it to the disk takes longer than a millisecond. */
const largeWrite: Work = (client) => client.create('/asked-for', 'x'.repeat(1_000_000));

const burst: Work = (client) => Promise.all(Array.from({ length: 200 }, () => exists(1)(client)));

export const telemetryProofs: Proofs = {
  slowThresholdMs: proof(
    { 0: [false, false], 1: [true, true], 1000000: [false, false] },
    collected((sent, log) => [isTraced(sent), /asked-for.*slow request: create/.test(log)], largeWrite),
    { 'otel.sampleRate': 0 },
  ),
  otelEndpoint: proof(
    {
      'http://127.0.0.1:PORT': '/v1/traces',
      'http://127.0.0.1:PORT/otlp/': '/otlp/v1/traces',
      'http://127.0.0.1:PORT/v1/traces': '/v1/traces',
    },
    collected((sent) => sent.split(' ')[0]),
  ),
  otelHeaders: proof(
    { 'Authorization=Bearer%20hunter2=, x-a=b': ['Bearer hunter2=', false], 'x-a=hunter2': [undefined, false] },
    collected((sent, log) => [/"authorization":"(.*?)"/.exec(sent)?.[1], log.includes('hunter2')]),
  ),
  otelServiceName: proof(
    { billing: true, other: false },
    collected((sent) => sent.includes('billing')),
  ),
  otelSampleRate: proof({ 0: false, 1: true }, collected(isTraced), { 'slow.thresholdMs': 0 }),
  otelTracesPerSecond: proof(
    { 1: false, 1000: true },
    collected((sent) => sent.split('/asked-for').length > 200, burst),
  ),
  otelClientContext: proof({ true: true, false: false }, collected(isTraced, exists(traceContext.firstXid)), unsampled),
};
