// The settings of TLS on the metrics port, seen by a scraper.

import type { RequestOptions } from 'node:https';
import { expect } from 'vitest';
import { ConfigError } from '@corral/config';
import { freePorts } from '../../../harness/ports.ts';
import * as f from '../security/fixtures.ts';
import { proof } from './proof.ts';
import type { Proof, Proofs } from './proof.ts';

const [portA, portB] = await freePorts(2);
const ssl = 'metricsProvider.ssl';
const base = {
  'metricsProvider.className': 'org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider',
  'metricsProvider.httpHost': '127.0.0.1',
  'metricsProvider.httpsPort': 0,
  [`${ssl}.keyStore.location`]: f.own.file,
  [`${ssl}.trustStore.location`]: f.caFile,
};

const hasMetrics = async (url: string, options: RequestOptions): Promise<boolean> =>
  (await f.https(`${url}/metrics`, options)).includes('znode_count');

const scrapes =
  (options: RequestOptions): Proof['look'] =>
  async (settings) => {
    await using running = await f.started({ ...base, ...settings });
    expect(running.adminUrl, 'the first open port').toMatch(/^https:/);
    return await hasMetrics(running.adminUrl, options);
  };

const starts: Proof['look'] = (settings) =>
  f.started({ ...base, ...settings }).then(
    ({ server }) => server.stop().then(() => true),
    (error: unknown) => (error instanceof ConfigError ? false : error),
  );

const schemes: Proof['look'] = async (settings, port) => {
  await using running = await f.started({ ...base, ...settings });
  expect(running.adminUrl).toContain(`:${portA}`);
  const status = async (at: string | number) =>
    (await fetch(`http://127.0.0.1:${at}/metrics`, { method: 'HEAD' })).status;
  return [await hasMetrics(`https://127.0.0.1:${port}`, f.alice), await status(port), await status(portA)];
};

const password = (store: string, file: string): Proof =>
  proof({ changeit: true, other: false }, starts, { [`${ssl}.${store}.location`]: f.javaStore(file) });

export const metricsTlsProofs: Proofs = {
  metricsHttpsPort: proof({ [portA]: [true, 200, 200], [portB]: [true, 400, 200] }, schemes, {
    'metricsProvider.httpPort': portA,
  }),
  [`${ssl}.keyStore`]: proof({ [f.own.file]: true, [f.untrusted.file]: false }, scrapes(f.alice)),
  [`${ssl}.keyStoreType`]: proof({ PEM: true, JKS: false }, starts),
  [`${ssl}.keyStorePassword`]: password('keyStore', 'rsa.jks'),
  [`${ssl}.trustStore`]: proof({ [f.caFile]: false, [f.fileWith(f.otherAuthority.cert)]: true }, scrapes(f.untrusted)),
  [`${ssl}.trustStoreType`]: proof({ PEM: true, JKS: false }, starts),
  [`${ssl}.trustStorePassword`]: password('trustStore', 'trust.jks'),
  [`${ssl}.needsClientAuth`]: proof({ true: false, false: true }, scrapes(f.anonymous)),
  [`${ssl}.wantsClientAuth`]: proof({ true: false, false: true }, scrapes(f.untrusted), {
    [`${ssl}.need.client.auth`]: false,
  }),
  [`${ssl}.enabledProtocols`]: proof(
    { 'TLSv1.3': false, 'TLSv1.2': true },
    scrapes({ ...f.alice, maxVersion: 'TLSv1.2' }),
  ),
  [`${ssl}.cipherSuites`]: proof(
    { TLS_AES_256_GCM_SHA384: true, TLS_AES_128_GCM_SHA256: false },
    scrapes({ ...f.alice, ciphers: 'TLS_AES_256_GCM_SHA384' }),
  ),
};
