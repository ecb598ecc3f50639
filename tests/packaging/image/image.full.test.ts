// The image, with each documented set of variables.

import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test } from 'vitest';
import { createAuthority, issue, keyStoreOf } from '@corral/authority';
import { Kdc } from '../../harness/kdc.ts';
import { run } from '../../harness/process.ts';
import { isLong } from '../../harness/tier.ts';
import { eventually } from '../../harness/wait.ts';
import { executable, removeScratch, sha256 } from '../one-file/build.ts';
import { engineOfImage } from './buildah.ts';
import type { Container, Engine } from './container.ts';

const healthy = (container: Container): Promise<string> => container.corral('health', '--wait', '2m');
const hasLog = (directory: string): boolean =>
  readdirSync(join(directory, 'version-2')).some((name) => name.startsWith('log.'));
const ids = [1, 2, 3];
let engine: Engine;

afterAll(removeScratch);
beforeAll(async () => {
  engine = await engineOfImage();
  await engine.up();
  return () => engine.down();
});
afterEach(() => engine.removeContainers());

test('holds one program, and no shell', async () => {
  const programs = await run('find', ['.', '-type', 'f', '-perm', '/111', '!', '-name', '*.so*'], {
    cwd: engine.root,
  });
  expect(programs).toBe('./usr/local/bin/corral\n');
  expect(engine.config.User).toBe('1000:1000');
});

if (isLong)
  test('its executable has the bytes of one that is built elsewhere', async () => {
    expect(sha256(join(engine.root, 'usr/local/bin/corral')), 'SHA-256').toBe(sha256(await executable()));
  });

test('without variables: serves, is healthy, stops in order, and keeps its data', async () => {
  const server = engine.create();
  const [form, ...healthcheck] = engine.config.Healthcheck.Test;
  expect([form, (await server.exec(healthcheck)).code], 'the health check before the start').toEqual(['CMD', 1]);
  await healthy(server.start());
  expect((await server.exec(healthcheck)).code, 'the health check').toBe(0);
  expect(await engine.fetch('http://10.78.0.1:8080/readyz')).toBe('ok\n\n');
  const client = engine.create({ host: 2 });
  await client.corral('zkCli.sh', '-server', 'zoo1', 'create', '/kept', 'value');
  expect(await server.stop(), 'exit code').toBe(0);
  expect(server.log).not.toMatch(/"level":"(warn|error)"/);
  expect(hasLog(server.outside('/datalog')), 'the log is in /datalog').toBe(true);
  await healthy(server.start());
  expect((await server.exec(['zkCli.sh', 'get', '/kept'])).output).toMatch(/^value$/m);
});

test('Kerberos works with a read-only root', async () => {
  const kdc = await Kdc.start();
  onTestFinished(() => kdc.close());
  const key = await kdc.add('zookeeper/localhost');
  const [jaas] = Object.values(kdc.jaas({ Server: { ...key, keytab: '/conf/keytab' } }));
  // The container cannot reach the KDC, so its cache must hold the service ticket already.
  const tickets = await kdc.kinit(await kdc.add('alice'), '-S', key.principal);
  const mounts = {
    '/etc/krb5.conf': kdc.configFile,
    '/conf/keytab': key.keytab,
    '/conf/jaas': jaas,
    '/conf/tickets': tickets,
  };
  const server = engine.create({
    files: Object.fromEntries(Object.entries(mounts).map(([inside, file]) => [inside, readFileSync(file)])),
    env: { JVMFLAGS: '-Djava.security.auth.login.config=/conf/jaas' },
  });
  await healthy(server.start());
  const env = { KRB5CCNAME: '/conf/tickets', CORRAL_AUTH: 'kerberos', TMPDIR: '/data' };
  expect((await server.exec(['zkCli.sh', '-server', 'localhost', 'whoami'], env)).output).toContain('sasl: alice@');
});

test('the variables of the official image make an ensemble', async () => {
  const env = {
    ZOO_SERVERS: ids.map((id) => `server.${id}=zoo${id}:2888:3888;2181`).join(' '),
    ...{ ZOO_TICK_TIME: '1500', ZOO_INIT_LIMIT: '40', ZOO_SYNC_LIMIT: '20', ZOO_MAX_CLIENT_CNXNS: '70' },
    ...{ ZOO_AUTOPURGE_PURGEINTERVAL: '0', ZOO_AUTOPURGE_SNAPRETAINCOUNT: '4', ZOO_ADMINSERVER_ENABLED: 'false' },
    ...{
      ZOO_4LW_COMMANDS_WHITELIST: 'conf',
      ZOO_CFG_EXTRA: 'maxSessionTimeout=90000',
      ZOO_STANDALONE_ENABLED: 'false',
    },
  };
  const [one, two, three] = ids.map((host) => engine.create({ host, env: { ...env, ZOO_MY_ID: String(host) } }));
  expect(await one.start().corral('health', '--live', '--wait', '2m')).toBe('not serving\n');
  expect((await one.exec(['corral', 'health'])).code, 'health without a majority').toBe(1);
  expect((await one.exec(engine.config.Healthcheck.Test.slice(1))).code, 'the check that Swarm waits for').toBe(0);
  for (const member of [two.start(), three.start(), one])
    expect(await healthy(member)).toMatch(/^(leader|follower)\n$/);
  await one.corral('create', '/a');
  const conf = await three.corral('conf');
  for (const line of ['serverId=3', 'tickTime=1500', 'syncLimit=20', 'maxClientCnxns=70', 'maxSessionTimeout=90000'])
    expect(conf).toContain(`${line}\n`);
  expect(one.log).not.toMatch(/setting ignored/);
});

test('a mounted zoo.cfg overrides the variables, also under zkServer.sh', async () => {
  for (const path of ['/conf/zoo.cfg', '/opt/bitnami/zookeeper/conf/zoo.cfg']) {
    const files = { [path]: 'dataDir=/data\nclientPort=2222\n' };
    const server = engine.create({
      files,
      args: ['zkServer.sh', 'start-foreground'],
      env: { ZOO_PORT_NUMBER: '3333' },
    });
    await healthy(server.start());
    expect((await server.exec(['zkServer.sh', 'status'])).output).toMatch(/found: 2222[^]*Mode: standalone/);
    expect(await engine.fetch('http://10.78.0.1:8080/readyz')).toBe('ok\n\n');
    await engine.removeContainers();
  }
});

test('the variables, user and volume of Bitnami make an ensemble with TLS and logins', async () => {
  const members = await bitnamiEnsemble();
  for (const member of members) member.start();
  for (const member of members) await healthy(member);
  const [one] = members;
  const as = (...args: string[]) => one.exec(['corral', ...args], { NODE_EXTRA_CA_CERTS: '/certs/ca.pem' });
  expect(await as('-s', 'zks://zoo2:3182', '--auth', 'sasl:bob:second', 'create', '/a')).toEqual({
    code: 0,
    output: '/a\n',
  });
  expect((await as('-s', 'zoo3:2182', '--auth', 'sasl:alice:first', 'ls', '/')).code, 'the plain port').toBe(0);
  expect((await as('-s', 'zoo2:2182', '--auth', 'sasl:bob:first', 'ls', '/')).code, 'a wrong password').toBe(4);
  expect((await as('-s', 'zoo2:2182', 'ls', '/')).code, 'no login').toBe(4);
  expect((await as('-s', '127.0.0.1:2182', 'envi')).output).toMatch(/^user\.name=1001$/m);
  expect(await engine.fetch('http://10.78.0.1:7001/metrics')).toMatch(/^znode_count /m);
  expect(hasLog(join(members[1].outside('/bitnami/zookeeper'), 'data')), 'the data is on the volume').toBe(true);
  expect(one.log).not.toMatch(/setting ignored|first|second|between-members/);
});

test('a signal ends a command without a handler, even as PID 1', async () => {
  const waiting = engine.create({ args: ['zkCli.sh', '-server', 'zoo2', 'ls', '/'] }).start();
  await eventually(() => expect(waiting.log).toMatch(/Connecting/));
  expect(await waiting.stop(), 'exit code').toBe(143);
});

test('contradictory settings prevent startup', async () => {
  const env = { ZOO_MY_ID: '1', ZOO_SERVER_ID: '2', ZOO_ENABLE_AUTH: 'yes', ALLOW_ANONYMOUS_LOGIN: 'yes' };
  const { code, output } = await engine.create({ env }).exec([...engine.config.Entrypoint, ...engine.config.Cmd]);
  expect(code, 'exit code').toBe(2);
  expect(output).toMatch(/ZOO_MY_ID=1 contradicts ZOO_SERVER_ID=2[^]*ALLOW_ANONYMOUS_LOGIN=yes contradicts/);
});

async function bitnamiEnsemble(): Promise<Container[]> {
  const authority = await createAuthority(100);
  const tls = (side: string) => ({
    [`ZOO_TLS_${side}_ENABLE`]: 'true',
    [`ZOO_TLS_${side}_KEYSTORE_FILE`]: '/certs/own.pem',
    [`ZOO_TLS_${side}_TRUSTSTORE_FILE`]: '/certs/ca.pem',
  });
  const env = {
    ...{ ZOO_SERVERS: 'zoo1:2888:3888::11,zoo2:2888:3888::12,zoo3:2888:3888::13', ZOO_PORT_NUMBER: '2182' },
    ...{ ZOO_INIT_LIMIT: '30', ZOO_SYNC_LIMIT: '15', ZOO_ENABLE_ADMIN_SERVER: 'no', ZOO_LISTEN_ALLIPS_ENABLED: 'yes' },
    ...{ ZOO_ENABLE_PROMETHEUS_METRICS: 'yes', ZOO_PROMETHEUS_METRICS_PORT_NUMBER: '7001' },
    ...{ ZOO_ENABLE_AUTH: 'yes', ZOO_SERVER_USERS: 'alice,bob', ZOO_SERVER_PASSWORDS_FILE: '/run/secrets/passwords' },
    ...{ ZOO_ENABLE_QUORUM_AUTH: 'yes', ZOO_QUORUM_SERVER_USERS: 'zk', ZOO_QUORUM_SERVER_PASSWORDS: 'between-members' },
    ...{ ZOO_QUORUM_LEARNER_USER: 'zk', ZOO_QUORUM_LEARNER_PASSWORD: 'between-members' },
    ...{ ...tls('CLIENT'), ...tls('QUORUM'), ZOO_TLS_PORT_NUMBER: '3182', ZOO_TLS_CLIENT_AUTH: 'want' },
  };
  return Promise.all(
    ids.map(async (host) => {
      const own = keyStoreOf(await issue(authority, { name: `zoo${host}`, hosts: [`zoo${host}`], days: 100 }));
      const files = {
        '/certs/own.pem': own,
        '/certs/ca.pem': authority.cert,
        '/run/secrets/passwords': 'first,second\n',
      };
      const mine = { ...env, ZOO_SERVER_ID: String(10 + host) };
      return engine.create({ host, user: '1001:0', volumes: ['/bitnami/zookeeper'], files, env: mine });
    }),
  );
}
