import { expect, it } from 'vitest';
import { reviewSetting } from '@corral/doctor';
import { rows } from './sources.ts';
import { load, loadFile } from './testing/loading.ts';

it.each([
  ...rows
    .filter(([, { key }]) => /Store\.(location|passwordPath)$|\.super|ciphersuites|Protocols$/.test(key))
    .filter(([, { key }]) => !key.endsWith('*'))
    .map(([, { key }]) => `${key}=`),
  ...['sslQuorum=', 'ssl.protocol=', 'snapCount=', 'preAllocSize=64M', 'connection_throttle_fill_count=0'],
  ...['forceSync=true', 'forceSync=false', 'skipACL=false', 'leaderServes=true'],
  ...['extendedTypesEnabled=yes', 'audit.enable=no', 'ssl.hostnameVerification=yes', 'ssl.protocol=SSL'],
  ...['cnxTimeout=0', 'connection_throttle_drop_increase=2', 'observerMasterPort=-1', 'admin.serverPort=none'],
])('%s means the default, with a warning', (line) => {
  const { config, notices } = loadFile(line);
  expect(config).toEqual(loadFile('').config);
  expect(notices).toEqual([expect.stringContaining('the default is used')]);
  const [key, value] = line.split('=');
  expect(reviewSetting('cfg', key, value).level).toBe('ok');
});

it('an empty superUser.NAME adds nobody, and leaves the others', () => {
  const key = 'X509AuthenticationProvider.superUser';
  expect(loadFile(`${key}.backup=CN=backup\n${key}.former=`).config.x509SuperUsers).toEqual(['CN=backup']);
});

it.each([
  'audit.enable=yes',
  'sslQuorum=1',
  'ssl.quorum=true',
  'admin.trustLoopback=no',
  'watchBytesMax=1G',
  'admin.serverPort=80800',
  'dataLogDir=',
])('%s is refused, because the default may be unsafe', (line) => expect(() => loadFile(line)).toThrow(line));

it.each(['/a b', '=/a b', 'file:/a%20b', 'file:///a b', '=file://localhost/a%20b'])('%s names a JAAS file', (value) => {
  expect(load([`-Djava.security.auth.login.config=${value}`]).config.jaasFile).toBe('/a b');
});

it.each([
  ['a # fast', 'comment'],
  ['"/a"', 'quotes'],
  ['~/a', 'not expanded'],
  ['C:\\zk', 'backslash'],
])('the path %s gets a warning', (value, word) => {
  expect(loadFile(`dataLogDir=${value}`).notices).toEqual([expect.stringContaining(word)]);
});

it('port unification without a plain port is ignored', () => {
  const tls = ['-DsecureClientPort=1', '-Dssl.keyStore.location=k', '-Dssl.clientAuth=none'];
  const { config, ignored } = load([...tls, '-Dclient.portUnification=true']);
  expect([config.clientPort, config.clientPortUnification, ignored.length]).toEqual([undefined, false, 1]);
});

it.each([
  ['clientPortAddress', '', '127.0.0.1'],
  ['admin.serverPort', '+008081', '8081'],
  ['admin.snapshot.enabled', 'yes', 'false'],
  ['digest.enabled', 'no', 'false'],
  ['admin.commandURL', 'zk/', '/zk'],
  ['snapCount', '#10', '0x10'],
])('%s=%s is read as %s', (key, written, meant) => {
  const { config, notices } = loadFile(`${key}=${written}`);
  expect([config, notices]).toEqual([loadFile(`${key}=${meant}`).config, [expect.stringContaining('read as')]]);
  expect(reviewSetting('cfg', key, written)).toEqual(reviewSetting('cfg', key, meant));
});

it('a later line replaces an invalid one, and groups.N is a group', () => {
  const lines = 'tickTime=x\ntickTime=7\nserver.1=a\nserver.1=b:1:2\nserver.2=c:1:2\ngroups.1=1:2';
  const { config, ensemble } = loadFile(lines, { '/data/myid': '1' });
  expect([config.tickTimeMs, ensemble?.config.groups?.get(1)]).toEqual([7, [1, 2]]);
  const env = { ZOO_MY_ID: '1', ZOO_SERVERS: 'server.1=a server.2=c:1:2', ZOO_CFG_EXTRA: 'server.1=b:1:2' };
  expect(load([], {}, env).ensemble?.config.members.size).toBe(2);
});

it('a JAAS file gets the properties that it names, and they stay secret', () => {
  const argv = ['-Djava.security.auth.login.config=${dir}${/}j', '-Ddir=/etc', '-Dpw=hush', '-Dother=1'];
  const loaded = load(argv, { '/etc/j': 'user_bob="${pw}"' });
  expect([loaded.config.jaasProperties?.['pw'].reveal(), loaded.ignored.map(({ key }) => key)]).toEqual([
    'hush',
    ['other'],
  ]);
  expect(JSON.stringify(loaded)).not.toContain('hush');
});

it.each(['ZOOKEEPER_SECURE_CLIENT_PORT', 'ZOOKEEPER_SSL_QUORUM'])("Confluent's %s is not dropped", (name) => {
  expect(() => load([], {}, { [name]: 'true' })).toThrow(name);
});

it("a member of Confluent's image does not start standalone", () => {
  expect(() => load([], {}, { ZOOKEEPER_SERVERS: 'a:2888:3888;b:2888:3888' })).toThrow('ZOO_SERVERS');
  expect(load([], {}, { ZOOKEEPER_SERVERS: 'a:2181,b:2181' }).ignored).toHaveLength(1);
});

it.each(['admin.serverPort=-1', 'admin.serverPort=70000', 'admin.serverAddress=a b', 'metricsProvider.httpPort=-2'])(
  '%s is ignored while that port is off',
  (line) => {
    expect(loadFile(`${line}\nadmin.enableServer=false`).ignored).toMatchObject([{ key: line.split('=')[0] }]);
    const provider = 'metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider';
    expect(() => loadFile(`${line}\n${provider}`)).toThrow(line);
  },
);
