import { expect, it } from 'vitest';
import { reviewSetting } from './review.ts';
import { rows } from './sources.ts';
import { load, loadFile } from './testing/loading.ts';

it.each([
  ...rows
    .filter(([, { key }]) => /Store\.(location|passwordPath)$|\.super|ciphersuites|Protocols$/.test(key))
    .map(([, { key }]) => `${key}=`),
  ...['sslQuorum=', 'ssl.protocol=', 'snapCount=', 'preAllocSize=64M', 'connection_throttle_fill_count=0'],
  ...['forceSync=true', 'forceSync=false', 'skipACL=false', 'leaderServes=true'],
  ...['extendedTypesEnabled=yes', 'audit.enable=no'],
])('%s means the default, with a warning', (line) => {
  const { config, notices } = loadFile(line);
  expect(config).toEqual(loadFile('').config);
  expect(notices).toEqual([expect.stringContaining('the default is used')]);
  const [key, value] = line.split('=');
  expect(reviewSetting('cfg', key, value).level).toBe('ok');
});

it.each([
  'audit.enable=yes',
  'sslQuorum=1',
  'ssl.quorum=true',
  'admin.snapshot.enabled=',
  'clientPortAddress=',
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
