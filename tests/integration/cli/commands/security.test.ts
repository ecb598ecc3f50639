// The guide "Secure it" runs the ordinary use of these commands against a server. This file has the rest.

import { createPrivateKey } from 'node:crypto';
import { copyFileSync, mkdtempSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { startServer } from '@corral/server';
import { expect, it, onTestFinished } from 'vitest';
import { startPlayground } from '../../../../packages/cli/src/commands/dev/playground.ts';
import { suiteDir } from '../../../harness/scoped.ts';
import { corralBesideServer } from '../corral.ts';
import type { Ran } from '../corral.ts';

const corral = corralBesideServer();
const root = suiteDir();

async function authority() {
  const dir = mkdtempSync(join(root, 'd'));
  const certs = (line: string): Promise<Ran> => corral(['certs', ...line.split(' '), '--dir', dir]);
  await certs('init');
  await certs('issue zk --hosts 127.0.0.1,::1,zk.example --days 10');
  return { certs, file: (name: string) => join(dir, name) };
}

const filesOf = (...files: string[]) => Object.fromEntries(files.map((file) => [file, readFileSync(file)]));

/** Runs command lines in a new context. */
async function contextOf(server: string, ca: string, cert?: string): Promise<(line: string) => Promise<Ran>> {
  const files = filesOf(ca, cert ?? ca);
  const name = String(Math.random());
  await corral(['context', 'add', name, server, '--ca', ca, ...(cert === undefined ? [] : ['--cert', cert])], {
    files,
  });
  return (line) => corral([...line.split(' '), '--context', name, '--timeout', '5m'], { files });
}

it('a context with key material that cannot work is refused, with the name of the file', async () => {
  const { certs, file } = await authority();
  await certs('issue other');
  const [ca, zk, other] = ['ca.pem', 'zk.pem', 'other.pem'].map(file);
  const encrypted = createPrivateKey(readFileSync(zk)).export({
    format: 'pem',
    type: 'pkcs8',
    cipher: 'aes-128-cbc',
    passphrase: 'x',
  });
  const files = { ...filesOf(ca, zk, other), '/encrypted': Buffer.from(encrypted) };
  for (const [flags, problem] of [
    [`--cert ${zk} --key ${other}`, `the key in ${other} does not belong to the certificate in ${zk}`],
    [`--cert ${zk} --key /encrypted`, 'the key in /encrypted is encrypted'],
    [`--cert ${ca}`, `${ca} holds no private key`],
    ['--ca /encrypted', '/encrypted holds no certificate'],
  ]) {
    const { code, err } = await corral(`context add bad zk1 ${flags}`.split(' '), { files });
    expect([code, err]).toEqual([2, expect.stringContaining(problem)]);
  }
});

it('inspect shows that a copy of a certificate is revoked', async () => {
  const { certs, file } = await authority();
  copyFileSync(file('zk.pem'), file('copy'));
  expect((await certs(`inspect ${file('copy')}`)).out).not.toContain('REVOKED');
  await certs('revoke zk -y');
  expect((await certs(`inspect ${file('copy')}`)).out).toContain('(REVOKED)');
});

it('renewal keeps hosts and lifetime, and keys are readable only by their owner', async () => {
  const { certs, file } = await authority();
  const before = readFileSync(file('zk.pem'), 'utf8');
  expect((await certs('renew')).out).toMatch(
    /CN=zk {2}for 127.0.0.1,0:0:0:0:0:0:0:1,zk.example .*\(9 days left, renew it\)\n$/,
  );
  expect(readFileSync(file('zk.pem'), 'utf8')).not.toBe(before);
  expect(['zk.pem', 'ca.key'].map((name) => statSync(file(name)).mode & 0o777)).toEqual([0o600, 0o600]);
});

it.each([
  ['init', 'already contains a certificate authority'],
  ['issue zk', 'exists already'],
  ['issue ca', 'ca, crl and issued are reserved'],
  ['issue ../up', 'use up to 64'],
  ['issue a --hosts zk:2181', 'leave ports out'],
  ['issue a --days 0', 'expected a number from 1'],
  ['revoke nobody -y', 'no certificate to nobody'],
])('certs %s is refused', async (line, problem) => {
  expect(await (await authority()).certs(line)).toMatchObject({
    code: 2,
    err: expect.stringContaining(problem) as string,
  });
});

it('commands that query each server use TLS too, and report why a client was rejected', async () => {
  const { certs, file } = await authority();
  await certs('issue gone');
  copyFileSync(file('gone.pem'), file('before-renewal'));
  await certs('renew gone');
  await certs('revoke gone -y');
  const stores = ['ssl', 'ssl.quorum'].flatMap((prefix): [string, string][] => [
    [`${prefix}.keyStore.location`, file('zk.pem')],
    [`${prefix}.trustStore.location`, file('ca.pem')],
    [`${prefix}.crl.location`, file('crl.pem')],
  ]);
  const admin = {
    'admin.enableServer': true,
    'admin.serverPort': 0,
    'admin.forceHttps': true,
    'admin.needClientAuth': true,
  };
  const server = await startServer({
    dataDir: file('data'),
    secureClientPort: 0,
    ...admin,
    ...Object.fromEntries(stores),
  });
  onTestFinished(() => server.stop());
  const address = `127.0.0.1:${server.port}`;
  const run = await contextOf(address, file('ca.pem'), file('zk.pem'));
  const https = `--admin ${server.adminUrls[0]}`;
  for (const line of [
    'ping',
    'srvr',
    'sessions',
    'cluster status',
    `mntr ${https}`,
    `snapshot save ${file('saved')} ${https}`,
  ])
    expect(await run(line), line).toMatchObject({ code: 0 });
  expect(
    (await corral(['cli', 'ls', '/'], { env: { CORRAL_SERVER: '' }, files: filesOf(file('ca.pem'), file('zk.pem')) }))
      .out,
  ).toContain('[zookeeper]');
  expect((await run('doctor')).out).toContain('expires in 9 days');
  const refused = [
    await corral(['ls', '/', '-s', address]),
    await corral(['ping', '-s', `zks://127.0.0.1:${corral.port}`]),
    await (await contextOf(address, file('ca.pem')))('ls /'),
    await (await contextOf(address, file('ca.pem'), file('before-renewal')))('ls /'),
  ];
  const reasons = ['requires TLS', 'does not use TLS', 'requires a client certificate', 'certificate revoked'];
  expect(refused.map(({ out, err }) => out + err)).toEqual(
    reasons.map((reason) => expect.stringContaining(reason) as string),
  );
});

it.each([1, 3])('dev --tls serves with %i servers', async (nodes) => {
  const { connectString, caFile, stop } = await startPlayground({ nodes, port: 0, persist: undefined, tls: true });
  onTestFinished(stop);
  expect((await (await contextOf(connectString, caFile!))('ls /')).out).toBe('zookeeper\n');
});

it('init --tls gives members and clients an authority each, which --force keeps', async () => {
  const dir = join(root, 'init');
  const init = ['init', '--ensemble', '3', '--tls', '--dir', dir];
  const read = (name: string): string => readFileSync(join(dir, name), 'utf8');
  await corral(init);
  const [members, clients] = [read('server-1/tls/members-ca.pem'), read('server-1/tls/clients-ca.pem')];
  await corral([...init, '--force']);
  expect(members).not.toBe(clients);
  expect([read('server-2/tls/members-ca.pem'), read('server-2/tls/clients-ca.pem')]).toEqual([members, clients]);
  expect(read('server-1/zoo.cfg')).toContain('secureClientPort=2181');
  expect(statSync(join(dir, 'server-1/tls/members.pem')).mode & 0o777).toBe(0o600);
});

it('users are added, changed and removed, and no password is stored', async () => {
  const file = join(root, 'users');
  const users = (line: string): Promise<Ran> =>
    corral(['users', ...line.split(' '), '--file', file], { env: { P: 'hidden' } });
  for (const line of ['add bo', 'add bob', 'add bob --password-env P', 'rm bo']) await users(line);
  for (const line of ['add a:b', 'add c --password-env UNSET', 'rm bo']) expect((await users(line)).code).toBe(2);
  expect((await users('ls')).out).toBe('bob\n');
  expect(readFileSync(file, 'utf8')).toMatch(/^bob:zk-sasl-md5:[\da-f]{32}\n$/);
});

it('CVE-2016-5017: the shell answers a command of any length', async () => {
  for (const length of [1023, 1024, 1025, 500_000]) {
    const { code, out, err } = await corral([
      'cli',
      '-server',
      `127.0.0.1:${corral.port}`,
      'get',
      `/${'a'.repeat(length)}`,
    ]);
    expect([code, (out + err).includes('Node does not exist')]).toEqual([1, true]);
  }
});
