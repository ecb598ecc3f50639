// `corral config` and `corral session` on one server whose root is open only to the operator.
// tests/integration/server/autopsy.test.ts runs them on an ensemble.

import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { askCommand, fourLetterWord } from '@corral/admin-client';
import type { Answer, Port } from '@corral/admin-client';
import { onOwnClock } from '@corral/api';
import type { SessionView } from '@corral/api';
import { connect } from '@corral/client';
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import { adminIn, checkGuessedAdmin } from '../../../../packages/cli/src/admin-client/reported-admin.ts';
import { hex } from '../../../../packages/cli/src/lib/output.ts';
import { listenOnPort, suiteDir, tunnelTo } from '../../../harness/scoped.ts';
import { corralBesideServer } from '../corral.ts';

const dir = suiteDir();
const auditFile = join(dir, 'audit.log');
const digest = createHash('sha1').update('root:hidden').digest('base64');
const corral = corralBesideServer({
  'admin.enableServer': true,
  'admin.serverPort': 0,
  'DigestAuthenticationProvider.superDigest': `root:${digest}`,
  'audit.enable': true,
  'audit.format': 'json',
  'audit.file': auditFile,
});
const stranger = async (line: string) =>
  corral([...line.split(' '), '--admin', await tunnelTo(corral.server.adminUrls[0])]);
const anonymous = (line: string) =>
  corral([...line.split(' '), '--admin', corral.server.adminUrls[0], '--timeout', '300s']);
const operator = (line: string) => anonymous(`${line} --auth digest:root:hidden`);
const lastAudited = (operation: string): unknown =>
  readFileSync(auditFile, 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as { operation: string })
    .findLast((event) => event.operation === operation);

beforeAll(async () => {
  const client = await connect(`127.0.0.1:${corral.port}`);
  await client.create('/open', '');
  await client.setAcl('/', [{ scheme: 'world', id: 'anyone', perms: 1 }], { version: 'any' });
  await client.close();
});

it('get shows values and what a change needs, but no secret', async () => {
  const { out } = await anonymous('config get tickTime budget.* DigestAuthenticationProvider.superDigest');
  expect(
    out
      .split('\n')
      .slice(1, -1)
      .map((row) => row.split(/ +/)),
  ).toEqual([
    ['tickTime', 'restart', '2000'],
    ['budget.perAddress', 'hot', '0'],
    ['budget.perIdentity', 'hot', '0'],
    ['budget.bytesPerAddress', 'hot', '0'],
    ['budget.bytesPerIdentity', 'hot', '0'],
    ['budget.mode', 'hot', 'delay'],
    ['DigestAuthenticationProvider.superDigest', 'restart', '[secret]'],
  ]);
  expect((await anonymous('config get -o json')).out).not.toContain(digest);
  expect((await anonymous('config get --hot')).out).not.toContain('restart');
  expect(await anonymous('config get ticktime')).toMatchObject({
    code: 2,
    err: expect.stringContaining('no such setting'),
  });
});

it('set needs the admin identity, is audited, and shows in diff', async () => {
  expect(await stranger('config set snapCount=500')).toMatchObject({
    code: 4,
    err: expect.stringContaining('--auth'),
  });
  expect(lastAudited('admin.set_settings')).toMatchObject({ result: 'failure', error: 'NoAuth' });
  expect((await anonymous('config diff')).out).toContain('Nothing was changed since the start.');
  expect((await operator('config set snapCount=500')).out).toMatch(
    /snapCount: \(unset\) -> 500\nThis lasts until the server restarts. To keep it:\n {2}write snapCount=500 into/,
  );
  expect(lastAudited('admin.set_settings')).toMatchObject({
    user: ['ip:127.0.0.1', 'files:owner', 'digest:root'],
    result: 'success',
    detail: 'snapCount: unset -> 500',
  });
  expect((await anonymous('config diff')).out).toMatch(/snapCount +500 +\(unset\) +default/);
});

it('set changes nothing when one setting needs a restart', async () => {
  const { code, err } = await operator('config set maxClientCnxns=1 ssl.keyStore.password=hidden');
  expect([code, corral.server.server.config.maxClientCnxns]).toEqual([1, 60]);
  expect(err).toContain('ssl.keyStore.password: needs a restart');
  expect(lastAudited('admin.set_settings')).toMatchObject({ result: 'failure' });
  expect(err + readFileSync(auditFile, 'utf8')).not.toContain('hidden');
});

it.each(['config set snapCount', 'config set =5', 'config set a=1 a=2', 'session why xyz', 'session end 0x1'])(
  '`%s` is a usage error',
  async (line) => expect((await operator(line)).code).toBe(2),
);

it('a server that does not answer makes the command fail, after the answers of the others', async () => {
  const ask = (admin: string) => corral(['config', 'get', 'tickTime', '--admin', admin]);
  expect(await ask(`127.0.0.1:1,${corral.server.adminUrls[0]}`)).toMatchObject({
    code: 1,
    out: expect.stringContaining('2000'),
    err: expect.stringContaining('127.0.0.1:1'),
  });
  expect((await ask('127.0.0.1:1')).code).toBe(3);
});

it('session end needs the admin identity, is audited, and deletes the ephemerals', async () => {
  const client = await connect(`127.0.0.1:${corral.port}`);
  onTestFinished(() => client.close());
  await client.create('/open/e', '', { mode: 'ephemeral' });
  const id = hex(client.session!.id);
  expect((await anonymous(`session why ${id}`)).out).toContain('verdict: The session is alive.');
  expect((await stranger(`session end ${id} -y`)).code).toBe(4);
  expect((await operator(`session end ${id} -y`)).out).toBe(`ended ${id}, and deleted 1 ephemeral node\n`);
  expect(lastAudited('admin.end_session')).toMatchObject({ result: 'success', detail: `session ${id}` });
  expect((await corral(['get', '/open/e'])).code).toBe(5);
  expect(await operator(`session end ${id} -y`)).toMatchObject({
    code: 1,
    err: expect.stringContaining('no such live session'),
  });
});

it('session why reports an unknown session', async () => {
  expect(await anonymous('session why 0xffffffffffffffff')).toMatchObject({
    code: 5,
    out: expect.stringContaining('Nothing is known about this session'),
  });
});

it('only the timestamps of a server with clock skew are corrected', () => {
  const empty = corral.server.server.facts.sessions.view(1n as never);
  const view: SessionView = { ...empty, now: 61_000, outages: [{ kind: 'stall', from: 60_000, to: null }] };
  expect(onOwnClock(view, 900, 1100).outages).toEqual([{ kind: 'stall', from: 100, to: null }]);
  expect(onOwnClock(view, 60_900, 61_100)).toEqual(view);
});

it('--all is refused beside --admin, which would decide alone', async () => {
  expect(await operator('config set snapCount=777 --all')).toMatchObject({
    code: 2,
    err: expect.stringContaining('--admin'),
  });
  expect((await anonymous('config get snapCount')).out).not.toContain('777');
});

const checkAt = async (guessed: Port, named: Port[]): Promise<boolean> =>
  checkGuessedAdmin(await askCommand(guessed, 'configuration', 300_000), named);

it('a guessed AdminServer is refused when it belongs to another server on that host', async () => {
  const host = '127.0.0.1';
  let ports: object = { client_port: 2181 };
  const admin = createServer((_, response) => response.end(JSON.stringify(ports)));
  const guessed = { host, port: await listenOnPort(admin) };
  const check = (...named: Port[]) => checkAt(guessed, named);
  await expect(check({ host, port: 2182 })).rejects.toThrow('a server with the client port 2181');
  await expect(check({ host, port: 2182 }, { host, port: 2181 })).resolves.toBe(true);
  await expect(check({ host, port: 2281, tls: {} })).rejects.toThrow('the client port 2181');
  await expect(check({ host, port: 2181, tls: {} })).resolves.toBe(true);
  ports = { client_port: -1, secure_client_port: 2281 };
  await expect(check({ host, port: 2281, tls: {} })).resolves.toBe(true);
  await expect(check({ host, port: 2282, tls: {} })).rejects.toThrow('the client port 2281');
  await expect(check({ host, port: 2181 })).rejects.toThrow('the client port 2281');
  ports = { client_port: -1 };
  await expect(check({ host, port: 2281, tls: {} })).rejects.toThrow('does not report its client port');
});

it('a server whose ports are set to 0 is found, and is not mistaken for its neighbor', async () => {
  const host = '127.0.0.1';
  const own = { host, port: corral.port };
  const admin = { host, port: Number(new URL(corral.server.adminUrls[0]).port) };
  const vote = JSON.parse(await fourLetterWord('vote', own, 300_000)) as Answer<'vote'>;
  expect(vote.client_ports).toEqual([own.port]);
  expect(adminIn(vote, own)).toEqual(admin);
  await expect(checkAt(admin, [own])).resolves.toBe(true);
  await expect(checkAt(admin, [{ host, port: 1 }])).rejects.toThrow(`client port ${own.port}`);
});
