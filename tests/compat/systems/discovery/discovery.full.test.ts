// Service discovery between Node and real Spring Cloud and Dubbo applications.

import { once } from 'node:events';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { connect } from '@corral/client';
import { services } from '@corral/recipes';
import { dubboClasspath, dubboFlags } from '../../../harness/dubbo.ts';
import { startServer } from '../../../harness/fixtures.ts';
import { mavenInstall } from '../../../harness/install.ts';
import { freePorts } from '../../../harness/ports.ts';
import { until } from '../../../harness/wait.ts';
import { Dialogue } from '../../clients/dialogue.ts';
import { javaProgram, withArgs } from '../../clients/install.ts';
import { noAdmin } from '../../suite.ts';

const settings = noAdmin;
const address = '127.0.0.1';

/** Spring Cloud 2025.0.0. */
async function startSpring(connectString: string, port: number): Promise<void> {
  const jars = mavenInstall('spring', [
    'org.springframework.boot:spring-boot-starter-web:3.5.0',
    'org.springframework.cloud:spring-cloud-starter-zookeeper-discovery:4.3.0',
  ]);
  const program = await javaProgram(
    'systems/discovery/SpringApp.java',
    jars.then((dir) => join(dir, '*')),
  );
  const flags = Object.entries({
    'server.address': address,
    'server.port': port,
    'spring.application.name': 'orders',
    'spring.cloud.loadbalancer.cache.enabled': false,
    'spring.cloud.zookeeper.connect-string': connectString,
    'spring.cloud.zookeeper.discovery.instance-host': address,
    'spring.cloud.zookeeper.discovery.metadata.zone': 'a',
  }).map(([key, value]) => `--${key}=${value}`);
  await new Dialogue(withArgs(program, ...flags)).receive(/@ready/);
}

function captureWarnings(): () => string {
  const spy = vi.spyOn(process, 'emitWarning').mockReturnValue();
  onTestFinished(() => spy.mockRestore());
  return () => spy.mock.calls.map(([warning]) => String(warning)).join('\n');
}

const get = async (url: string): Promise<string> => (await fetch(url)).text();

/** The distinct responses to four calls. */
async function responders(call: () => Promise<string>): Promise<string[]> {
  return [...new Set([await call(), await call(), await call(), await call()])].sort();
}

test('Node and Spring call each other, and skip drained instances', async () => {
  const [{ connectString }, [springPort, port]] = [await startServer({ settings }), await freePorts(2)];
  await startSpring(connectString, springPort);
  const spring = `http://${address}:${springPort}`;
  await using http = createServer((_, response) => response.end('node')).listen(port, address);
  await once(http, 'listening');
  await using zk = await connect(connectString);
  const [registry, warnings] = [services(zk, '/services'), captureWarnings()];
  const instance = { name: 'orders', address, port };
  await using node = await registry.register({ ...instance, format: 'spring', metadata: { zone: 'b' } });
  await using orders = registry.of('orders');
  const expectBothToReach = async (...expected: string[]): Promise<void> => {
    // The view follows a write with a delay, and only Spring's format has a URL.
    await until(() => orders.instances().filter(({ url }) => url !== undefined).length === expected.length);
    expect(await responders(async () => get(`${(await orders.pick())?.url}/who`)), 'from Node').toEqual(expected);
    expect(await responders(() => get(`${spring}/call`)), 'from Spring').toEqual(expected);
  };

  await expectBothToReach('node', 'spring');
  await get(`${spring}/status/OUT_OF_SERVICE`);
  await expectBothToReach('node');
  await get(`${spring}/status/UP`);
  await expectBothToReach('node', 'spring');
  await node.update({ enabled: false });
  await expectBothToReach('spring');
  expect(orders.instances()).toMatchObject([{ format: 'spring', metadata: { zone: 'a' } }]);

  expect(await get(`${spring}/instances`)).toContain(`"http://${address}:${port} b"`);
  await node.update({ address: '::1', sslPort: 8443 });
  expect(await get(`${spring}/instances`)).toContain('"https://[::1]:8443 b"');
  expect(warnings()).toBe('');

  await using plain = await registry.register({ ...instance, payload: { version: 3 } });
  expect(warnings()).toContain("format: 'spring'");
  expect((await fetch(`${spring}/instances`)).status, 'the warning is justified').toBe(500);
  await plain.update({ format: 'spring', payload: undefined });
  await expectBothToReach('node', 'spring');
});

test("Node finds Dubbo's providers at both levels, calls one, and sees them leave", async () => {
  const [{ connectString, dir }, [triple, binary]] = [await startServer({ settings }), await freePorts(2)];
  const [java, args] = await javaProgram('systems/discovery/DubboApp.java', dubboClasspath());
  const app = new Dialogue([java, [...dubboFlags(dir), ...args, connectString, `${triple}`, `${binary}`]]);
  await app.receive(/@ready/);
  await using zk = await connect(connectString);
  const [dubbo, registry, name] = [services(zk, '/dubbo'), services(zk, '/services'), 'DubboApp$Greeter'];

  await using all = dubbo.providers(name);
  await until(() => all.instances().length === 4);
  await using blue = dubbo.providers(name, { protocol: 'dubbo', group: 'blue', version: '2.0' });
  await blue.ready;
  expect(blue.instances()).toMatchObject([{ name, port: binary, metadata: { methods: 'greet' } }]);
  await using plain = dubbo.providers(name, { protocol: 'tri', version: '' });
  const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body: '["node"]' };
  const response = await fetch(`${(await plain.pick())?.url?.replace('tri:', 'http:')}/greet`, request);
  expect(await response.text()).toContain('hello node');

  expect(await dubbo.applications(name)).toEqual(['greeter']);
  await using greeter = registry.of('greeter');
  const { url } = await until(() => greeter.pick());
  expect(all.instances().map((provider) => provider.url)).toContain(`${url}/${name}`);

  const warnings = captureWarnings();
  await (await registry.register({ name: 'greeter', address, port: triple })).close();
  expect(warnings()).toContain("format 'dubbo'");

  await app.send('stop');
  await until(() => all.instances().length + greeter.instances().length === 0);
});
