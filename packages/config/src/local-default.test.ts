import { expect, test } from 'vitest';
import { load, loadFile } from './testing/loading.ts';

const tls = ['-DsecureClientPort=2281', '-Dssl.keyStore.location=key.pem', '-Dssl.trustStore.location=ca.pem'];
const allPorts = [...tls, '-Dadmin.certificates=clients'];
const members = [1, 2, 3].map((id) => `server.${id}=zk${id}:2888:3888`).join(' ');
const everywhere = [undefined, undefined, '0.0.0.0', '::'];

test.each([
  ['no arguments but the ports', allPorts, {}, Array<string>(4).fill('127.0.0.1')],
  ['a variable outside the image', allPorts, { ZOO_DATA_DIR: '/data' }, Array<string>(4).fill('127.0.0.1')],
  ['a client address', [...allPorts, '--client-address', '10.0.0.1'], {}, Array<string>(4).fill('10.0.0.1')],
  [
    'an address for each other port',
    [...allPorts, '-DsecureClientPortAddress=::', '-DmetricsProvider.httpHost=0.0.0.0', '--admin-address', '::'],
    {},
    ['127.0.0.1', '::', '0.0.0.0', '::'],
  ],
  ['the variables of the image', allPorts, { ZOO_CONF_DIR: '/conf' }, everywhere],
  [
    'the lines of an ensemble',
    [...allPorts, '-DinitLimit=5', '-DsyncLimit=2'],
    { ZOO_MY_ID: '1', ZOO_SERVERS: members },
    everywhere,
  ],
])('without a file, and with %s, the ports have their addresses', (_, argv, env, addresses) => {
  const { clientPortAddress, secureClientPortAddress, metricsAddress, adminAddress } = load(argv, {}, env).config;
  expect([clientPortAddress, secureClientPortAddress, metricsAddress, adminAddress]).toEqual(addresses);
});

test('a zoo.cfg without an address listens on all', () => {
  expect(loadFile('').config).toMatchObject({ clientPortAddress: undefined, metricsAddress: '0.0.0.0' });
});

test('opening the client port leaves the admin port on loopback', () => {
  expect(load(['--client-address', '0.0.0.0']).config.adminAddress).toBe('127.0.0.1');
});
