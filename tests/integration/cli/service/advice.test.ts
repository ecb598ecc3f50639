// Each kind of advice in a refusal, followed literally, leads to a server with the settings of the one that it replaces.

import { execFileSync } from 'node:child_process';
import { appendFileSync, mkdirSync, readFileSync, renameSync } from 'node:fs';
import { createServer } from 'node:net';
import { join, resolve } from 'node:path';
import { describe, expect, test } from 'vitest';
import { apacheOn } from '../../../../packages/cli/src/installation/inspect.ts';
import { listenOnPort } from '../../../harness/scoped.ts';
import { cwd, doctor, mainClass, put, runApache, server, useInstallation, zkServer } from './installation.ts';

useInstallation();

const script = 'bin/zkServer.sh.apache';
const skipAcl = '-Dzookeeper.skipACL=yes';
const audit = '-Dzookeeper.audit.enable=true';
const sasl = '-Dzookeeper.sessionRequireClientSASLAuth=true';
const scheme = '-Dzookeeper.requireClientAuthScheme=sasl';
const ipv4 = '-Djava.net.preferIPv4Stack=true';
const large = '-Djute.maxbuffer=4000000';

const append = (file: string, line: string): void => appendFileSync(resolve(cwd, file), `\n${line}\n`);
const setIn = (file: string, ...flags: string[]): void =>
  put(file, flags.map((flag) => `JVMFLAGS="$JVMFLAGS ${flag}"`).join('\n'));
const refusalOf = (start: Promise<unknown>): Promise<string> =>
  start.then(
    () => expect.unreachable('the start was not refused'),
    (error: Error) => error.message,
  );
const problems = async (): Promise<string> => (await doctor(true)).match(/(?<=^problem ).*/gm)?.join('\n') ?? '';

function removeLines(file: string, text: string): void {
  const lines = readFileSync(resolve(cwd, file), 'utf8').split('\n');
  put(file.replace(cwd, ''), lines.filter((line) => !line.includes(text)).join('\n'));
}

/** Does what each line says, and returns the variables that it was told to export. */
function follow(refusal: string): Record<string, string> {
  let exports = '';
  for (const line of refusal.split('\n')) {
    const [, where, key] = /^(.*) is not applied .*? (?:sets|gives) ([\w.]*\w)/.exec(line) ?? [];
    if (line.includes(': remove it there')) removeLines(where, key);
    const other = /Remove it from \w+ \((.*?)\)/.exec(line)?.[1];
    if (other !== undefined) removeLines(other, key);
    const [, target = '', text] = /Add to (.*?): (.*)/.exec(line) ?? [];
    if (target === 'the configuration file') append('conf/zoo.cfg', text);
    else if (target.startsWith('the environment')) exports += `${text}\n`;
    else if (target !== '') append(join(...target.split(' in ').reverse()), text);
  }
  const env = execFileSync('/bin/sh', ['-c', `${exports}env`], { env: {}, encoding: 'utf8' });
  return Object.fromEntries([...env.matchAll(/^(\w*FLAGS)=(.*)/gm)].map(([, name, value]) => [name, value]));
}

describe('beside a running ZooKeeper', () => {
  test.each([
    ['a setting', script, [audit], [audit], { auditEnabled: true }],
    ['the restriction to IPv4', script, [], [ipv4], { isIpv4Only: true }],
    ['a plain property', script, [large], [large], { juteMaxBuffer: 4e6 }],
    ['an option of the shell', script, [], [large, audit], { juteMaxBuffer: 4e6, auditEnabled: true }],
    ['a space', script, [], ['-Djava.security.auth.login.config=/a b'], { jaasFile: '/a b' }],
    ['an unused permission', script, [skipAcl], [], { skipAcl: false }],
    ['an unused demand', script, [sasl], [], { requiresSasl: false }],
    ['a demand in a backup', 'bin/zkServer.sh.bak', [sasl], [], { requiresSasl: false }],
    ['an ignored demand', script, [scheme], [scheme], { requiredScheme: 'none', requiresSasl: false }],
    ['another value', 'conf/java.env', ['-Djute.maxbuffer=2000000'], [large], { juteMaxBuffer: 4e6 }],
  ])('the advice on %s holds for the restart and for later starts', async (_, file, written, running, wanted) => {
    setIn(file, ...written);
    const stop = await runApache(running);
    const refusal = await refusalOf(zkServer('restart'));
    expect(await problems()).toBe(refusal);
    follow(refusal);
    expect(await zkServer('restart')).toMatchObject(wanted);
    await stop();
    expect(await zkServer()).toMatchObject(wanted);
  });

  test("the JVM's list of forbidden protocols is not offered as the allowed ones", async () => {
    append('conf/zoo.cfg', 'secureClientPort=2\nssl.keyStore.location=k\nssl.clientAuth=none');
    await runApache(['-Djdk.tls.disabledAlgorithms=TLSv1.2']);
    expect(await refusalOf(zkServer('restart'))).toMatch(/^.*Set ssl.enabledProtocols in the configuration file$/);
    append('conf/zoo.cfg', 'ssl.enabledProtocols=TLSv1.3');
    await zkServer('restart');
  });

  test('the doctor names a pid file of the old script', async () => {
    put(script, `MAIN=${mainClass}\nZOOPIDFILE="$ZOO_DATADIR/zookeeper_server.pid"\nZOOPIDFILE=own.pid`);
    expect(await problems()).toBe('');
    await runApache();
    expect(await problems()).toMatch(/^.*apache:3 sets ZOOPIDFILE.* move the line to zkEnv.sh.*$/);
    removeLines(script, 'own.pid');
    expect(await problems()).toBe('');
  });

  test('the doctor accepts such a line if the new script finds ZooKeeper without it', async () => {
    put(script, `MAIN=${mainClass}\nZOOPIDFILE=\${ZOOPIDFILE:-other.pid}`);
    put('conf/java.env', `ZOOPIDFILE='${cwd}/own.pid'`);
    await runApache();
    expect(await problems()).toContain('sets ZOOPIDFILE');
    put('own.pid', String(apacheOn(join(cwd, 'kept'))!.pid));
    expect(await problems()).toBe('');
  });

  test('the doctor tells how corral server stays on IPv4', async () => {
    await runApache([ipv4]);
    const [note] = /^note corral server would accept IPv6.*/m.exec(await doctor())!;
    expect((await server(follow(note), 'conf/zoo.cfg')).config.isIpv4Only).toBe(true);
  });

  test.each(['snapshot.1', 'log.1'])('a %s that the server would refuse is a problem', async (name) => {
    mkdirSync(join(cwd, 'kept/version-2'), { recursive: true });
    put(`kept/version-2/${name}`, 'neither a snapshot nor a log');
    const stop = await runApache();
    expect(await doctor()).toMatch(new RegExp(`^problem the server would not start: .*${name}`, 'm'));
    await stop();
    expect(await doctor()).toMatch(new RegExp(`^problem the server would not start: .*${name}`, 'm'));
  });

  const enforce = 'enforce.auth.enabled=true\nenforce.auth.schemes=';
  test.each([
    ['3.9.5', 'requireClientAuthScheme=sasl', 'requireClientAuthScheme'],
    ['3.9.5', `requireClientAuthScheme=sasl\n${enforce}digest`, 'requireClientAuthScheme'],
    ['3.9.5', `requireClientAuthScheme=sasl\n${enforce}sasl`, undefined],
    ['3.6.4', 'requireClientAuthScheme=sasl\nsessionRequireClientSASLAuth=true', undefined],
    ['3.6.4', `${enforce}digest`, 'enforce.auth.enabled'],
    ['3.5.9', 'sessionRequireClientSASLAuth=true', 'sessionRequireClientSASLAuth'],
    ['3.9.5-corral', 'requireClientAuthScheme=sasl', undefined],
  ])('of version %s with %j, the doctor objects to %s', async (version, lines, key) => {
    const old = createServer((socket) => socket.resume().end(`Zookeeper version: ${version}\n`));
    put('jaas', 'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_a="b"; };');
    put('conf/java.env', `export JDK_JAVA_OPTIONS='"-Djava.security.auth.login.config=${cwd}/jaas"'`);
    append('conf/zoo.cfg', `clientPortAddress=127.0.0.1\nclientPort=${await listenOnPort(old)}\n${lines}`);
    await zkServer();
    expect(/: ([\w.]+)=.*Remove the key/.exec(await problems())?.[1]).toBe(key);
    if (key !== undefined) removeLines('conf/zoo.cfg', key);
    expect(await problems()).toBe('');
  });
});

describe('without a running ZooKeeper', () => {
  test('the advice for corral server works, and no part of it hides the rest', async () => {
    setIn('conf/java.env', large, audit);
    const env = follow((await refusalOf(server({}, 'conf/zoo.cfg'))).split('\n')[0]);
    follow(await refusalOf(server(env, 'conf/zoo.cfg')));
    expect((await server(env, 'conf/zoo.cfg')).config).toMatchObject({ juteMaxBuffer: 4e6, auditEnabled: true });
  });

  test('the advice for corral server keeps IPv6 closed', async () => {
    setIn('conf/java.env', ipv4);
    const env = follow(await refusalOf(server({}, 'conf/zoo.cfg')));
    expect((await server(env, 'conf/zoo.cfg')).config.isIpv4Only).toBe(true);
  });

  test.each([
    ['a java.env that is not read', 'conf/n1/java.env', ''],
    ['a zkEnv.sh that reads no java.env', script, 'ZOOCFGDIR=conf'],
  ])('the advice names a file that is applied, despite %s', async (_, file, zkEnv) => {
    mkdirSync(join(cwd, 'conf/n1'));
    renameSync(join(cwd, 'conf/zoo.cfg'), join(cwd, 'conf/n1/zoo.cfg'));
    if (zkEnv !== '') put('bin/zkEnv.sh', zkEnv);
    setIn(file, large);
    follow(await refusalOf(zkServer('start conf/n1/zoo.cfg')));
    expect((await zkServer('start conf/n1/zoo.cfg')).juteMaxBuffer).toBe(4e6);
  });

  test.each([
    [[skipAcl, '-Dzookeeper.skipACL=no'], /remove the one that the last server did not use$/],
    [['-Dzookeeper.audit.enable=yes'], /remove it there$/],
    [['-Dzookeeper.authProvider.1=org.example.Mine'], /remove it there$/],
  ])('%j yields no line to add', async (flags, advice) => {
    setIn(script, ...flags);
    expect(await refusalOf(zkServer())).toMatch(advice);
    removeLines(script, flags[0]);
    expect((await zkServer()).skipAcl).toBe(false);
  });

  test.each(['zookeeper.sessionRequireClientSASLAuth=true', 'sessionRequireClientSaslAuth=true'])(
    'the first advice on %s, which ZooKeeper ignores, is to remove it',
    async (line) => {
      append('conf/zoo.cfg', line);
      expect(await refusalOf(zkServer())).toContain('Remove it to serve the same clients');
      removeLines('conf/zoo.cfg', line);
      expect((await zkServer()).requiresSasl).toBe(false);
    },
  );

  test('a line that cannot be evaluated moves from the script in use, but not from a backup', async () => {
    const line = 'JVMFLAGS="$(cat options)"';
    put('options', audit);
    put('bin/zkServer.sh.bak', `MAIN=${mainClass}\n${line}`);
    expect(await refusalOf(zkServer())).toContain('run it: move the file out');
    renameSync(join(cwd, 'bin/zkServer.sh.bak'), join(cwd, 'backup'));
    expect((await zkServer()).auditEnabled).toBe(false);
    renameSync(join(cwd, 'backup'), join(cwd, script));
    expect(await refusalOf(zkServer())).toContain('run it: move the line to zkEnv.sh');
    removeLines(script, line);
    append('bin/zkEnv.sh', line);
    expect((await zkServer('start conf/zoo.cfg')).auditEnabled).toBe(true);
  });

  test.each(['zkServer.sh.bak', 'zkServer.sh.apache.bak', 'zkServer.sh~', 'zkServer.cmd'])(
    '%s stops a start only for a protection',
    async (name) => {
      setIn(`bin/${name}`, skipAcl, large);
      expect((await zkServer()).skipAcl).toBe(false);
      setIn(`bin/${name}`, audit);
      expect(await refusalOf(zkServer())).toContain('Set audit.enable in the configuration file');
      append('conf/zoo.cfg', 'audit.enable=true');
      await zkServer();
    },
  );
});

describe('a setting that needs another', () => {
  const prometheus = 'metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider';
  test.each([
    ['secureClientPort=2', 'ssl', { 'ssl.clientAuth': 'need', clientPort: 1 }],
    ['client.portUnification=true', 'ssl', { 'ssl.clientAuth': 'need' }],
    ['admin.forceHttps=true\nadmin.needClientAuth=true', 'ssl.quorum', { adminNeedClientAuth: true }],
    [
      `${prometheus}\nmetricsProvider.httpsPort=2`,
      'metricsProvider.ssl',
      { 'metricsProvider.ssl.needsClientAuth': true },
    ],
  ])('the first advice on %j is a trust store, which keeps the check of clients', async (lines, scope, wanted) => {
    append('conf/zoo.cfg', `${lines}\n${scope}.keyStore.location=/keys`);
    append('conf/zoo.cfg', `${/needs ([\w.]+)/.exec(await refusalOf(zkServer()))![1]}=/trusted`);
    expect(await zkServer()).toMatchObject({ ...wanted, [`${scope}.trustStore`]: '/trusted' });
  });

  test('the advice on admin.needClientAuth without HTTPS keeps the callers that use HTTP', async () => {
    append('conf/zoo.cfg', 'admin.needClientAuth=true\nssl.quorum.trustStore.location=/trusted');
    expect(await refusalOf(zkServer())).toContain('if every caller has a certificate; otherwise remove it');
    removeLines('conf/zoo.cfg', 'admin.needClientAuth');
    expect((await zkServer()).adminForceHttps).toBe(false);
  });
});

describe('image variables', () => {
  const logins = { ZOO_ENABLE_AUTH: 'yes', ZOO_SERVER_USERS: 'a', ZOO_SERVER_PASSWORDS: 'b' };
  const image = async (env: Record<string, string | undefined>, ...argv: string[]) =>
    (await server(env, ...argv)).config;

  test.each([
    ['ZOO_ADMINSERVER_ENABLED', 'false', { adminEnabled: false }],
    ['ZOO_CFG_EXTRA', 'audit.enable=true', { auditEnabled: true }],
  ])('the advice on %s beside a configuration file keeps the protection', async (name, value, wanted) => {
    const [, key] = /Set (\S+) in the file/.exec(await refusalOf(image({ [name]: value }, 'conf/zoo.cfg')))!;
    append('conf/zoo.cfg', `${key}=${value.split('=').at(-1)}`);
    expect(await image({ [name]: value }, 'conf/zoo.cfg')).toMatchObject(wanted);
  });

  test('the advice on a demand for logins also asks for their users', async () => {
    const refusal = await refusalOf(image(logins, 'conf/zoo.cfg'));
    const [, demand, users] = /Set (\S+) and (\S+) in the file/.exec(refusal)!;
    append('conf/zoo.cfg', `${demand}=true\n${users}=/users`);
    expect(await image(logins, 'conf/zoo.cfg')).toMatchObject({ requiresSasl: true, usersFile: '/users' });
  });

  test.each([
    ['require logins', true],
    ['admit anyone', false],
  ])('of two that contradict each other, the advice tells which to remove to %s', async (goal, requiresSasl) => {
    const env = { ...logins, ALLOW_ANONYMOUS_LOGIN: 'yes' };
    const [, name] = new RegExp(`(\\w+) to ${goal}`).exec(await refusalOf(image(env)))!;
    expect(await image({ ...env, [name]: undefined })).toMatchObject({ requiresSasl });
  });
});

describe.each(['roster', 'newestLog'])('once Corral has written %s', (name) => {
  function served(...flags: string[]): void {
    mkdirSync(join(cwd, 'kept/version-2'), { recursive: true });
    put(`kept/version-2/${name}`, '');
    setIn('conf/java.env', ...flags);
  }

  test('an unread file only warns, until ZooKeeper runs on the data again', async () => {
    served(large, skipAcl);
    expect((await server({}, 'conf/zoo.cfg')).notices.join()).toMatch(/jute.maxbuffer.*skipACL/);
    put('other.cfg', 'dataDir=elsewhere');
    await runApache([large], 'other.cfg');
    await server({}, 'conf/zoo.cfg');
    put('other.cfg', 'dataDir=kept');
    expect(await refusalOf(server({}, 'conf/zoo.cfg'))).toContain('jute.maxbuffer');
  });

  test('the doctor names what corral server leaves out', async () => {
    served(large);
    expect(await doctor()).toMatch(/^note with corral server, .*java.env .* sets jute.maxbuffer$/m);
  });

  test('an unread key that Corral lacks only warns', async () => {
    served('-Dzookeeper.audit.enabled=true');
    expect((await server({}, 'conf/zoo.cfg')).notices.join()).toContain('audit.enabled');
  });

  test('a lost protection is still refused, together with the logins that it needs', async () => {
    served(skipAcl, sasl, '-Djava.security.auth.login.config=/jaas');
    const { config } = await server(follow(await refusalOf(server({}, 'conf/zoo.cfg'))), 'conf/zoo.cfg');
    expect(config).toMatchObject({ skipAcl: false, requiresSasl: true, jaasFile: '/jaas' });
  });
});
