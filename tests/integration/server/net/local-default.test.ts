// A server on 127.0.0.1 refuses a connection to 127.0.0.2, as it does one to the machine's other addresses.

import { networkInterfaces } from 'node:os';
import { startServer } from '@corral/server';
import { expect, onTestFinished, test } from 'vitest';
import { corral } from '../../../harness/places.ts';
import { freePorts } from '../../../harness/ports.ts';
import { start, stop } from '../../../harness/process.ts';
import { tempDir } from '../../../harness/scoped.ts';
import { until } from '../../../harness/wait.ts';
import { fourLetter } from '../../../harness/wire/wire.ts';

const prometheus = 'org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider';
const hasIpv6 = Object.values(networkInterfaces()).some((all) => all?.some(({ address }) => address === '::1'));

const scrape = (host: string, port: number): Promise<Response> => fetch(`http://${host}:${port}/metrics`);
const refusal = { code: 'ECONNREFUSED' };

test('a server without a file serves only loopback, and says how to open it', async () => {
  const [port, metricsPort] = await freePorts(2);
  const metrics = [`-DmetricsProvider.className=${prometheus}`, `-DmetricsProvider.httpPort=${metricsPort}`];
  const args = ['server', '--client-port', `${port}`, '--admin', 'false', '--data-dir', tempDir(), ...metrics];
  const child = start(process.execPath, [corral, ...args]);
  onTestFinished(() => stop(child));
  let log = '';
  child.stdout.on('data', (chunk) => (log += String(chunk)));
  await until(() => log.includes('--client-address 0.0.0.0'));
  for (const host of ['127.0.0.1', 'localhost', ...(hasIpv6 ? ['::1'] : [])])
    expect(await fourLetter(port, 'ruok', undefined, host)).toBe('imok');
  expect((await scrape('127.0.0.1', metricsPort)).status).toBe(200);
  await expect(fourLetter(port, 'ruok', undefined, '127.0.0.2')).rejects.toMatchObject(refusal);
  await expect(scrape('127.0.0.2', metricsPort)).rejects.toMatchObject({ cause: refusal });
});

test('startServer opens its metrics port on loopback too', async () => {
  const [port] = await freePorts(1);
  const metrics = { 'metricsProvider.className': prometheus, 'metricsProvider.httpPort': port };
  const server = await startServer({ dataDir: tempDir(), clientPort: 0, ...metrics });
  onTestFinished(() => server.stop());
  expect((await scrape('127.0.0.1', port)).status).toBe(200);
  await expect(scrape('127.0.0.2', port)).rejects.toMatchObject({ cause: refusal });
});
