// A name with an IPv6 and an IPv4 address, on every kind of port.

import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { startServer } from '@corral/server';
import { expect, onTestFinished, test } from 'vitest';
import { Listeners } from '../../../../packages/member/src/net/listeners.ts';
import { freePort, freePorts } from '../../../harness/ports.ts';
import { tempDir } from '../../../harness/scoped.ts';
import { answering } from '../settings/answering.ts';
import { mockLookup } from './mock-lookup.ts';

/** Unlike ::1, this address also exists where IPv6 is turned off, as in many containers. */
const ipv6 = '::ffff:127.0.0.2';
const both = [ipv6, '127.0.0.1'];

test.each([
  ['dual', both, false, both.join(' ')],
  ['four-first', both.toReversed(), false, '127.0.0.1'],
  ['four-only', both, true, '127.0.0.1'],
  ['localhost', both, true, '127.0.0.1'],
  ['six', [ipv6], true, ipv6],
  ['foreign-four', [ipv6, '192.0.2.1'], false, ipv6],
  ['foreign-six', ['2001:db8::1', '127.0.0.1'], false, '127.0.0.1'],
])('the name %s, with %j and preferIPv4Stack=%s, is bound on %s', async (name, addresses, isIpv4Only, bound) => {
  mockLookup(() => addresses);
  const dataDir = tempDir();
  writeFileSync(join(dataDir, 'myid'), '1');
  const ports = await freePorts(5);
  const [clientPort, quorum, election, admin, metrics] = ports;
  const server = await startServer({
    dataDir,
    clientPort,
    clientPortAddress: name,
    initLimit: 10,
    syncLimit: 5,
    standaloneEnabled: false,
    'server.1': `${name}:${quorum}:${election}`,
    'admin.enableServer': true,
    'admin.serverAddress': name,
    'admin.serverPort': admin,
    'metricsProvider.className': 'org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider',
    'metricsProvider.httpHost': name,
    'metricsProvider.httpPort': metrics,
    'java.net.preferIPv4Stack': isIpv4Only,
  });
  try {
    for (const port of ports) expect(await answering(port, both)).toBe(bound);
    for (const host of bound.replace(ipv6, `[${ipv6}]`).split(' '))
      expect(await (await fetch(`http://${host}:${admin}/commands/ruok`)).text()).toContain('ruok');
  } finally {
    await server.stop();
  }
  for (const port of ports) expect(await answering(port, both)).toBe('');
});

test('a taken IPv4 port only warns, and both addresses follow a reconfiguration', async () => {
  mockLookup(() => both);
  const number = await freePort();
  const other = createServer().listen(number, '127.0.0.1');
  await once(other, 'listening');
  const warnings: string[] = [];
  const listeners = new Listeners({
    create: createServer,
    failed: () => undefined,
    warn: (text) => warnings.push(text),
  });
  onTestFinished(() => listeners.close());
  await listeners.moveTo([{ host: 'taken', number }]);
  other.close();
  for (const wanted of [number, number, 0]) {
    const [port] = await listeners.moveTo([{ host: 'taken', number: wanted }]);
    expect(await answering(port, both)).toBe(both.join(' '));
  }
  expect(await answering(number, both)).toBe('');
  expect(warnings).toEqual([expect.stringMatching(/taken .* 127.0.0.1: .*EADDRINUSE/)]);
});
