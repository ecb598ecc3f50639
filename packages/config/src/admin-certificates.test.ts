import { expect, test } from 'vitest';
import { load, loadFile, minimal, problemsOf } from './testing/loading.ts';

const keyStore = 'secureClientPort=2281\nssl.keyStore.location=/k.pem\n';
const tls = `${keyStore}ssl.trustStore.location=/ca.pem\nX509AuthenticationProvider.superUser=CN=admin\n`;
const setting = 'admin.certificates=clients\n';

test.each([
  [tls, '127.0.0.1'],
  [`${tls}admin.certificates=members`, '127.0.0.1'],
  [tls + setting, '::'],
  [`${tls}${setting}admin.serverAddress=127.0.0.1`, '127.0.0.1'],
  [`${tls}${setting}admin.forceHttps=true\nadmin.needClientAuth=true`, '::'],
  [`${tls}${setting}admin.portUnification=true`, '::'],
])('only the setting opens the admin port, and only without an address: case %#', (lines, adminAddress) => {
  expect(loadFile(lines)).toMatchObject({ config: { adminAddress }, ignored: [], notices: [] });
});

test('it opens only IPv4 addresses where the server prefers those', () => {
  const files = { '/srv/zoo.cfg': minimal + tls + setting };
  expect(load(['zoo.cfg', '-Djava.net.preferIPv4Stack=true'], files).config.adminAddress).toBe('0.0.0.0');
});

test.each([
  ['', 'needs TLS for clients'],
  ['secureClientPort=2281', 'needs ssl.keyStore.location'],
  [`${keyStore}ssl.clientAuth=want`, 'needs ssl.trustStore.location'],
  [`${tls}ssl.clientAuth=none`, 'needs ssl.clientAuth=need or want'],
  [`${tls}admin.needClientAuth=true`, 'needs admin.forceHttps=true'],
  [`${tls}console.linkPort=8080`, 'remove console.linkPort'],
])('a configuration that cannot work with the setting is refused: case %#', (lines, problem) => {
  expect(problemsOf(() => loadFile(setting + lines)).join()).toContain(problem);
});

test('without a superuser the server starts, and says what is missing', () => {
  const { notices } = loadFile(`${setting}${keyStore}ssl.trustStore.location=/ca.pem`);
  expect(notices.join()).toContain('set X509AuthenticationProvider.superUser');
});

test('the setting needs nothing while the admin server is off', () => {
  expect(problemsOf(() => loadFile(`${setting}admin.enableServer=false`))).toEqual([]);
});
