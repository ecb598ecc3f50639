// Commands work with every security setting of a server, and offline commands ignore the context.

import { join } from 'node:path';
import { expect, it } from 'vitest';
import { fourLetterWord } from '@corral/admin-client';
import * as f from '../../server/security/fixtures.ts';
import { runLine } from '../corral.ts';

it('a context takes the properties of a Java client, also for an AdminServer with its own URL', async () => {
  const stores = (prefix: string) => ({
    ...f.stores(prefix),
    ...Object.fromEntries(
      ['key', 'trust'].flatMap((store) => [
        [`${prefix}.${store}Store.location`, f.javaStore('ec.jks')],
        [`${prefix}.${store}Store.password`, 'changeit'],
      ]),
    ),
  });
  const admin = { ...f.adminPort, 'admin.forceHttps': true, 'admin.needClientAuth': true, 'admin.commandURL': '/zk/' };
  await using running = await f.started({ ...f.securePort, ...stores('ssl'), ...stores('ssl.quorum'), ...admin });
  const properties = { ...stores('ssl'), 'client.secure': true, 'ssl.hostnameVerification': false };
  const files = {
    '/client': Object.entries(properties)
      .map(([key, value]) => `zookeeper.${key}=${value}\n`)
      .join(''),
  };
  const env = { CORRAL_CONFIG: join(f.newDir(), 'contexts.json') };
  const at = `--admin ${running.adminUrl}/zk`;
  for (const line of [
    `context add a 127.0.0.1:${running.server.securePort} --client-configuration /client`,
    ...['ls /', 'ping', 'cluster status', `sessions ${at}`, `config get tickTime ${at}`],
    `cluster status --admin-port ${new URL(running.adminUrl).port}/zk`,
    `snapshot save ${join(f.newDir(), 'snapshot')} ${at}`,
  ]) {
    const { code, err, out } = await runLine(line.split(' '), { files }, env);
    expect(code, `${line}: ${out}${err}`).toBe(0);
  }
});

it.each([
  ['members', f.stores('ssl.quorum')],
  ['clients', { ...f.securePort, 'admin.certificates': 'clients' }],
])('an admin port with a private CA of %s gets advice on trust, and none on other causes', async (_, certificates) => {
  await using running = await f.started({ ...f.adminPort, 'admin.forceHttps': true, ...certificates });
  const lines = ['history /', 'changes /', 'config get', `backup run ${f.newDir()}`, `snapshot save ${f.newDir()}`];
  for (const line of lines) {
    const where = `-s 127.0.0.1:${running.server.port} --admin ${running.adminUrl}`;
    const { err } = await runLine(`${line} ${where}`.split(' '), {}, { CORRAL_CONFIG: f.fileWith('{}') });
    expect(err, line).toContain('NODE_EXTRA_CA_CERTS');
    expect(err, line).not.toMatch(/loopback|firewall|no AdminServer responded/);
  }
});

it('a server that does not trust its own certificate answers srvr to it, and nothing else', async () => {
  await using running = await f.started({
    ...f.securePort,
    'ssl.trustStore.location': f.fileWith(f.otherAuthority.cert),
  });
  const ask = (word: string, tls: f.Holder) =>
    fourLetterWord(word, { host: '127.0.0.1', port: running.server.securePort!, tls }, 300_000);
  expect(await ask('srvr', f.own)).toContain('Mode: standalone');
  await expect(ask('dump', f.own)).rejects.toThrow('refused');
  await expect(ask('srvr', f.alice)).rejects.toThrow('refused');
  expect(await running.whoIs(f.own)).toBe('refused');
});

it.each([
  ['doctor', '--data-dir', f.newDir()],
  ['doctor', '--config', f.fileWith('dataDir=/d\nclientPort=1')],
  ['log', 'verify', f.fileWith('', 'log.1')],
  ['snapshot', 'inspect', f.fileWith('', 'snapshot.1')],
])('%s %s needs no context', async (...args) => {
  const withContexts = (text: string) => runLine(args, {}, { CORRAL_CONFIG: f.fileWith(text) });
  expect(await withContexts('broken')).toEqual(await withContexts('{}'));
});

it('acl hash uses the algorithm of the servers', async () => {
  const hash = (name: string) =>
    runLine(['acl', 'hash', 'a:b', '--algorithm', name], {}, { CORRAL_CONFIG: f.fileWith('{}') });
  expect((await hash('SHA-256')).out).toMatch(/^digest:a:.{44}\n$/);
  expect((await hash('SHA-9')).code).toBe(2);
});

it('changes says in one phrase that the admin port demands a certificate', async () => {
  const admin = { ...f.adminPort, 'admin.forceHttps': true, 'admin.needClientAuth': true };
  await using running = await f.started({ ...f.stores('ssl.quorum'), ...admin });
  const trust = Object.entries(f.stores('ssl')).filter(([key]) => key.includes('trustStore'));
  const properties = [...trust, ['client.secure', true]].map(([key, value]) => `zookeeper.${key}=${value}\n`);
  const env = { CORRAL_CONFIG: join(f.newDir(), 'contexts.json') };
  const add = `context add a 127.0.0.1:${running.server.port} --client-configuration /client`;
  const files = { '/client': properties.join('') };
  await runLine(add.split(' '), { files }, env);
  const { code, err } = await runLine(['changes', '/', '--admin', running.adminUrl], { files }, env);
  expect(err.split('\n')[0]).toBe(`corral: ${running.adminUrl}: tlsv13 alert certificate required`);
  expect(code).toBe(3);
});
