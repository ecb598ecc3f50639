import { describe, expect, it } from 'vitest';
import { reviewProperties } from '@corral/doctor';
import { load, loadFile, minimal, problemsOf } from './testing/loading.ts';

const withEnv = (env: Record<string, string>, lines = '') => load(['/zoo.cfg'], { '/zoo.cfg': minimal + lines }, env);
const tls = 'secureClientPort=2281\nssl.keyStore.location=k\nssl.trustStore.location=t\n';
const levelsOf = (properties: Record<string, string>) => reviewProperties(properties).map(({ level }) => level);

it('a misplaced key of a running ZooKeeper is only a note if no protection is lost', () => {
  expect(levelsOf({ 'zookeeper.zookeeper.audit.enable': 'false' })).toEqual(['note']);
  expect(levelsOf({ 'zookeeper.zookeeper.audit.enable': 'true', 'zookeeper.audit.enable': 'true' })).toEqual([
    'note',
    'ok',
  ]);
});

describe('startup fails if a security setting would be ignored', () => {
  it.each([
    'sslQuorum=true',
    'sessionRequireClientSASLAuth=True',
    'enforce.auth.enabled=yes',
    'quorum.auth.serverRequireSasl=true',
    'ssl.crl.location=list',
    'ssl.enabledProtocols=TLSv1.3',
    'admin.forceHttps=true',
    'admin.snapshot.enabled=false',
    'audit.enable=true',
    'console.mode=off',
    'console.mask=/secrets/**',
  ])('%s, misspelled or in the wrong place', (line) => {
    expect(() => loadFile(`${tls}zookeeper.${line}`)).toThrow('less safe');
    expect(() => loadFile(tls + line.replace(/.=/, '='))).toThrow('less safe');
    expect(() => withEnv({ JVMFLAGS: `-D${line}` }, tls)).toThrow('less safe');
    expect(() => withEnv({ ZOO_CFG_EXTRA: line }, tls)).toThrow('less safe');
    const [key, value] = line.split('=');
    for (const reported of [`zookeeper.zookeeper.${key}`, `zookeeper.${key.slice(0, -1)}`, key])
      expect(levelsOf({ 'zookeeper.ssl.keyStore.location': 'k', [reported]: value })).toEqual(['ok', 'problem']);
  });

  it.each([
    'ssl.peer.allowList=hush',
    'admin.ssl.keyStore.password=hush',
    'metricsProvider.httpsPorts=7443',
    'metricsProvider.ssl.need.client.aut=true',
  ])('%s, which is unknown', (line) => {
    expect(() => loadFile(tls + line)).toThrow('less safe');
    expect(() => withEnv({ JVMFLAGS: `-Dzookeeper.${line}` }, tls)).toThrow('less safe');
    expect(problemsOf(() => loadFile(tls + line)).join()).not.toContain('password=hush');
  });

  it.each(['ZOO_ENABLE_AUTH', 'ZOO_TLS_CLIENT_ENABLE', 'ZOO_TLS_QUORUM_ENABLE'])('%s, unused', (name) => {
    expect(() => withEnv({ [name]: 'yes' })).toThrow(name);
    expect(() => load([], {}, { [`${name}D`]: 'yes' })).toThrow(`${name}D`);
  });
});

describe('TLS on the metrics port', () => {
  const lines = (...keys: string[]): string => keys.map((key) => `metricsProvider.${key}\n`).join('');
  const provider = lines('className=PrometheusMetricsProvider');
  const stores = provider + lines('ssl.keyStore.location=k', 'ssl.trustStore.location=t');
  const secure = stores + lines('httpsPort=7443');

  it.each([
    [provider + lines('httpsPort=7443'), 'needs metricsProvider.ssl.keyStore.location'],
    [provider + lines('httpsPort=7443', 'ssl.keyStore.location=k'), 'needs metricsProvider.ssl.trustStore.location'],
    [stores + lines('httpsPort=on'), 'expected a port number'],
    [`${stores}zookeeper.${lines('httpsPort=7443')}`, 'less safe'],
    [`${secure}zookeeper.${lines('ssl.enabledProtocols=TLSv1.3')}`, 'less safe'],
    [provider + lines('httpPort=-1'), 'expected a port'],
  ])('never falls back to less protection: %#', (text, problem) => expect(() => loadFile(text)).toThrow(problem));

  it.each(['', lines('httpPort=-1')])('closes the HTTP port with %j', (line) => {
    expect(loadFile(line + secure).config.metricsPort).toBe(-1);
  });

  it.each(['yes', 'ture', ''])('requires a certificate with need.client.auth=%s', (value) => {
    expect(
      loadFile(secure + lines(`ssl.need.client.auth=${value}`)).config['metricsProvider.ssl.needsClientAuth'],
    ).toBe(true);
  });

  it('warns of an HTTP port that bypasses client certificates', () => {
    expect(loadFile(secure + lines('httpPort=7000')).notices.join()).toContain('serves the metrics to anyone');
  });

  it.each(['', lines('httpsPort='), lines('httpsPort=-1')])('is off with %j, and warns of unused stores', (line) => {
    const { config, ignored } = loadFile(stores + line);
    expect(config).toMatchObject({ metricsPort: 7000, metricsHttpsPort: undefined });
    expect(ignored.map(({ key }) => key)).toContain('metricsProvider.ssl.keyStore.location');
  });
});

it.each([
  'zookeeper.sslQuorum=false',
  'zookeeper.audit.enable=true\naudit.enable=true',
  'zookeeper.sessionRequireClientSASLAuth=true\nrequireClientAuthScheme=sasl',
  'zookeeper.ssl.enabledProtocols=TLSv1.3',
  `${tls}zookeeper.ssl.hostnameVerification=false`,
  'ssl.sslProvider=JDK',
  'ssl.crl=true',
  'sslQuorum=true',
  'audit.enabled=false',
  `${tls}ssl.key.password=hush`,
  `${tls}ssl.truststore.location=t`,
  `${tls}fips-mode=true`,
  `${tls}ssl.quorum.ocsp=true`,
  'enforce.auth.schemes=sasl',
  'ssl.clientAuth=need',
  'ssl.quorum.trustStore.location=t',
  `${tls}ssl.clientAuth=none\nssl.crl.location=list`,
  `${tls}ssl.hostnameVerification=false\nssl.clientHostnameVerification=true`,
])('another security setting without effect is reported: %j', (lines) => {
  expect(loadFile(lines).ignored).toHaveLength(1);
});

it.each(['ssl.ocsp=true', 'ssl.keystore.location=other', 'ssl.protocol=TLSv9', 'ssl.new=1'])(
  '%s is refused only with TLS',
  (line) => {
    const [key, value] = line.split('=');
    expect(loadFile(line).ignored).toMatchObject([{ key }]);
    expect(() => loadFile(`${line}\n${tls}`)).toThrow(key);
    expect(levelsOf({ [`zookeeper.${key}`]: value })).toEqual(['note']);
    expect(levelsOf({ [`zookeeper.${key}`]: value, 'zookeeper.ssl.keyStore.location': 'k' })).toEqual([
      'problem',
      'ok',
    ]);
  },
);

it('Bitnami’s variables lose no protection', () => {
  const env = { ZOO_TLS_CLIENT_ENABLE: 'yes', ZOO_TLS_CLIENT_KEYSTORE_FILE: 'k', ZOO_TLS_CLIENT_TRUSTSTORE_FILE: 't' };
  const flags = { '/flags': '-Dzookeeper.audit.enable=true\n' };
  const { config, ignored } = load([], flags, { ...env, JVMFLAGS_FILE: '/flags', ZOO_FIPS_MODE: 'yes' });
  expect(config).toMatchObject({ 'ssl.clientAuth': 'need', auditEnabled: true });
  expect(ignored.map(({ key }) => key)).toEqual(['ZOO_FIPS_MODE']);
  expect(() => load([], {}, { JVMFLAGS_FILE: '/flags' })).toThrow('no such file');
});
