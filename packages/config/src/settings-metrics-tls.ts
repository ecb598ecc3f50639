// TLS on the metrics port, with the keys of ZooKeeper 3.10: one chapter of the table in settings.ts.

import { cfg } from './setting.ts';
import { storeType } from './settings-security.ts';
import { boolean, list, path, port, secret } from './value-types.ts';

export const metricsTlsSettings = {
  metricsHttpsPort: cfg(
    'metricsProvider.httpsPort',
    port,
    undefined,
    'HTTPS port for Prometheus metrics. With it, metricsProvider.httpPort opens only if set; it may be the same port.',
  ),
  'metricsProvider.ssl.keyStore': cfg(
    'metricsProvider.ssl.keyStore.location',
    path,
    undefined,
    'File with the private key and certificate chain of the metrics port.',
  ),
  'metricsProvider.ssl.keyStoreType': cfg(
    'metricsProvider.ssl.keyStore.type',
    storeType,
    'auto',
    'Key store format; auto detects it.',
  ),
  'metricsProvider.ssl.keyStorePassword': cfg(
    'metricsProvider.ssl.keyStore.password',
    secret,
    undefined,
    'Key store password.',
  ),
  'metricsProvider.ssl.trustStore': cfg(
    'metricsProvider.ssl.trustStore.location',
    path,
    undefined,
    'File with the CA certificates that verify scrapers.',
  ),
  'metricsProvider.ssl.trustStoreType': cfg(
    'metricsProvider.ssl.trustStore.type',
    storeType,
    'auto',
    'Trust store format; auto detects it.',
  ),
  'metricsProvider.ssl.trustStorePassword': cfg(
    'metricsProvider.ssl.trustStore.password',
    secret,
    undefined,
    'Trust store password.',
  ),
  'metricsProvider.ssl.needsClientAuth': cfg(
    'metricsProvider.ssl.need.client.auth',
    boolean,
    true,
    'Require a client certificate.',
  ),
  'metricsProvider.ssl.wantsClientAuth': cfg(
    'metricsProvider.ssl.want.client.auth',
    boolean,
    true,
    'Where no client certificate is required, still verify one that is offered, if there is a trust store.',
  ),
  'metricsProvider.ssl.enabledProtocols': cfg(
    'metricsProvider.ssl.enabledProtocols',
    list,
    undefined,
    'TLSv1.2, TLSv1.3 or, if unset, both.',
  ),
  'metricsProvider.ssl.cipherSuites': cfg(
    'metricsProvider.ssl.ciphersuites',
    list,
    undefined,
    'Cipher suites by their standard names; if unset, AES-GCM and ChaCha20 with forward secrecy.',
  ),
};
