import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { formatSessionId, opcodes } from '@corral/protocol';
import { expect, it } from 'vitest';
import { multiBody } from '../../../../packages/core/src/testing/multi.ts';
import type { Part } from '../../../../packages/core/src/testing/multi.ts';
import { WireClient, openAcl } from '../wire.ts';
import * as f from './fixtures.ts';
import { fetchAsOwner } from '../../../harness/admin-socket.ts';
import type { Command } from '../../../harness/server.ts';
import { startEnsemble, startServer } from '../../../harness/fixtures.ts';
import { until } from '../../../harness/wait.ts';
import { clientAt, quick } from '../members.ts';

const json = { 'audit.enable': true, 'audit.format': 'json' };
const linesOf = (file: string): string[] => readFileSync(file, 'utf8').trim().split('\n');
const eventsOf = (file: string) => linesOf(file).map((line) => JSON.parse(line) as Record<string, string | string[]>);
const briefly = (file: string): string[] =>
  eventsOf(file).map(({ operation, znode, result, error }) =>
    [operation, znode, error ?? result].filter(Boolean).join(' '),
  );

const auth = (client: WireClient, text: string) =>
  client.call('auth', { type: 0, scheme: 'digest', auth: Buffer.from(text) });
const send = (client: WireClient, opcode: number, body: Uint8Array) =>
  client.exchange((to) => {
    to.int(1); // a client may use one xid for all requests
    to.int(opcode);
    to.raw(body);
  });
const multi = (client: WireClient, ...parts: Part[]) => send(client, opcodes.multi, multiBody(parts));

/** Sends everything at once, so that each outcome has to find its own request. */
async function work(client: WireClient): Promise<void> {
  await Promise.all([
    auth(client, 'bob:hidden'),
    client.create('/e', 'hidden', 3),
    client.set('/missing', 'hidden'),
    multi(
      client,
      ['create', { path: '/m', data: null, acl: openAcl, flags: 0 }],
      ['delete', { path: '/m', version: -1 }],
    ),
    multi(client, ['check', { path: '/', version: -1 }], ['delete', { path: '/m', version: -1 }]),
    send(client, opcodes.multi, Uint8Array.of(1)),
    client.call('setACL', { path: '/', acl: [{ perms: 31, id: { scheme: 'auth', id: 'bob:hidden' } }], version: 9 }),
    client.call('setACL', {
      path: '/e0000000000',
      acl: [{ perms: 3, id: { scheme: 'digest', id: 'a:hidden' } }],
      version: -1,
    }),
    client.call('reconfig', { joiningServers: null, leavingServers: '3', newMembers: null, curConfigId: -1n }),
  ]);
  await client.call('closeSession', undefined as never);
}

const worked = [
  'createSession success',
  'auth success',
  'create /e0000000000 success',
  'setData /missing NoNode',
  'create /m success',
  'delete /m success',
  'multiOperation /m NoNode',
  'multiOperation MarshallingError',
  'setAcl / BadVersion',
  'setAcl /e0000000000 success',
  'reconfig ReconfigDisabled',
  'closeSession success',
  'ephemeralZNodeDeletionOnSessionCloseOrExpire /e0000000000 success',
];

it('records who did what, and no value or secret', async () => {
  const file = f.fileWith('');
  await using running = await f.started({ ...json, ...f.securePort, ...f.adminPort, 'audit.file': file });
  const client = await running.client(f.alice);
  await work(client);
  await WireClient.resumes(running.server.port, { sessionId: 5n });
  await fetch(`${running.adminUrl}/commands/stat_reset`, {
    method: 'POST',
    headers: { authorization: 'digest eve:hidden', via: 'proxy' },
  });
  await fetchAsOwner(running.server.config.dataDir, '/commands/snapshot?streaming=false');
  await running.server.stop();
  const more = ['resumeSession AuthFailed', 'admin.stat_reset NoAuth', 'admin.snapshot success', 'serverStop invoked'];
  expect(briefly(file).sort()).toEqual(['serverStart success', ...worked, ...more].sort());
  expect(eventsOf(file).find(({ operation }) => operation === 'admin.snapshot')).toMatchObject({
    user: ['ip:127.0.0.1', 'files:owner'],
  });
  expect(eventsOf(file).find(({ operation }) => operation === 'create')).toMatchObject({
    session: formatSessionId(client.sessionId as never),
    user: ['ip:127.0.0.1', 'x509:CN=alice', 'digest:bob'],
    ip: '127.0.0.1',
    znode_type: 'ephemeral_sequential',
    acl: ['world:anyone:cdrwa'],
    zxid: '0x2',
  });
  expect(readFileSync(file, 'utf8')).not.toContain('hidden');
});

it('a malformed credential is a secret as a whole', async () => {
  const file = f.fileWith('');
  await using running = await f.started({ ...json, ...f.adminPort, 'audit.file': file });
  const client = await running.client();
  await auth(client, 'hidden');
  const acl = [{ perms: 31, id: { scheme: 'auth', id: '' } }];
  await client.call('create', { path: '/own', data: null, acl, flags: 0 });
  await client.call('auth', { type: 0, scheme: 'digest', auth: Buffer.from('hidden-\xe4', 'latin1') });
  for (const scheme of ['digest', 'auth', 'bob'])
    await client.call('setACL', { path: '/', acl: [{ perms: 31, id: { scheme, id: 'hidden' } }], version: 9 });
  await client.call('auth', { type: 0, scheme: 'bob:hidden', auth: Buffer.from('digest') });
  await fetch(`${running.adminUrl}/commands/stat_reset`, {
    method: 'POST',
    headers: { via: 'proxy', authorization: 'digest hidden' },
  });
  await running.server.stop();
  expect(eventsOf(file).find(({ znode }) => znode === '/own')).toMatchObject({
    user: ['ip:127.0.0.1', 'digest:'],
    acl: ['digest::cdrwa'],
  });
  expect(briefly(file)).toContain('admin.stat_reset NoAuth');
  expect(running.log()).toContain('authentication failed');
  expect(running.log()).not.toContain('hidden');
  expect(readFileSync(file, 'utf8')).not.toContain('hidden');
});

it('follower and leader record the same, also for a client that does not wait and a leader that does not answer', async () => {
  const ensemble = await startEnsemble(2, quick({ ...json, 'audit.file': 'audit' }));
  const leader = await ensemble.whole();
  const [follower] = ensemble.others(leader);
  const file = `${follower.dir}/audit`;
  await work(await clientAt(follower));
  const [hasty, patient] = [
    await clientAt(follower, { timeoutMs: 300_000 }),
    await clientAt(follower, { timeoutMs: 300_000 }),
  ];
  await follower.word('ruok'); // the line of a session is written in the turn that answers it
  expect(briefly(file).slice(1, -2).sort()).toEqual(worked.toSorted());
  const isDecided = (line: string): boolean => !/Session |^auth|^server|Marshalling/.test(line);
  await leader.word('ruok');
  expect(briefly(`${leader.dir}/audit`).filter(isDecided)).toEqual(worked.filter(isDecided));
  expect(eventsOf(`${leader.dir}/audit`)[1]).toMatchObject({ ip: '127.0.0.1', user: ['ip:127.0.0.1', 'digest:bob'] });
  const atLeader = await clientAt(leader);
  await atLeader.create('/elsewhere', '', 1);
  await atLeader.call('closeSession', undefined as never);
  await until(() => briefly(file).includes('ephemeralZNodeDeletionOnSessionCloseOrExpire /elsewhere success'));
  const isForwarded = async (): Promise<boolean> => (await follower.word('srvr')).includes('Outstanding: 1');
  leader.child!.kill('SIGSTOP');
  hasty.create('/hasty', '').catch(() => undefined);
  await until(isForwarded);
  hasty.socket.destroy();
  await follower.word('ruok');
  leader.child!.kill('SIGCONT');
  await until(() => briefly(file).includes('create /hasty success'));
  leader.child!.kill('SIGSTOP');
  patient.create('/unknown', '').catch(() => undefined);
  await until(isForwarded);
  await leader.stop('SIGKILL');
  await until(() => briefly(file).includes('create /unknown invoked'));
});

it('a client can neither forge a line or field, nor make one long (CVE-2026-84439)', async () => {
  const file = f.fileWith('');
  await using running = await f.started({ 'audit.enable': true, 'audit.file': file });
  const client = await running.client();
  for (let at = 0; at < 1200; at++) await auth(client, `\n\tresult=success,CN=admin${'\x01'.repeat(20)}${at}:pw`);
  await client.set(`/\n\tip=1${'p'.repeat(500_000)}`, '');
  const lines = linesOf(file);
  expect(lines).toHaveLength(1003); // one refusal for the identities that were too many
  expect(lines.at(-1)).not.toContain('CN=admin');
  expect(lines.at(-1)!.match(/\t\w+/g)!.join('')).toBe('\tuser\tip\toperation\tznode\tresult');
  expect(lines.at(-1)!.length).toBeLessThan(1600);
});

it('a file that cannot be written stops the start; later it is reported, counted and tried again', async () => {
  await expect(f.started({ ...json, 'audit.file': '/no/such/dir/audit' })).rejects.toThrow(
    'audit.file: cannot be written',
  );
  const file = f.fileWith('');
  await using running = await f.started({ ...json, ...f.adminPort, 'audit.file': file });
  const client = await running.client();
  rmSync(dirname(file), { recursive: true });
  await client.create('/lost', '');
  mkdirSync(dirname(file));
  await client.create('/kept', '');
  expect(running.log()).toContain('events are lost');
  expect(await (await fetch(`${running.adminUrl}/metrics`)).text()).toMatch(/^audit_events_lost 1/m);
  expect(briefly(file)).toEqual(['create /kept success']);
});

it('a server outlives the reader of its standard output, and counts what is lost', async () => {
  // The reader exits at the first line.
  const wrap = ([node, args]: Command): Command => ['bash', ['-c', 'exec "$@" > >(read)', 'bash', node, ...args]];
  const member = await startServer(quick({ 'audit.enable': true }, { wrap }));
  const client = await clientAt(member);
  for (const path of ['/a', '/b']) expect((await client.create(path, '')).err).toBe(0);
  expect(await member.word('mntr')).toMatch(/audit_events_lost\s+[1-9]/);
});
