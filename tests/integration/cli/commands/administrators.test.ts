// Who may read the logs and change a server from its own machine, and where the CLI looks for the proof. Needs root.

import { once } from 'node:events';
import { chmodSync, chownSync, mkdirSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { createServer, request } from 'node:http';
import { join } from 'node:path';
import { connect } from '@corral/client';
import { asUser } from '@corral/platform';
import { expect, onTestFinished, test } from 'vitest';
import { adminSocketIn } from '../../../harness/admin-socket.ts';
import { listenOnPort, tempDir } from '../../../harness/scoped.ts';
import { Server } from '../../../harness/server.ts';
import type { Settings } from '../../../harness/server.ts';
import { runLine } from '../corral.ts';
import type { Ran } from '../corral.ts';

const backupGroup = 4712;
const stranger = { uid: 4711, gid: 4711, groups: [] };
const backupJob = { ...stranger, groups: [backupGroup] };

interface Setup {
  readonly settings?: Settings;
  /** The mode of the data directory, which belongs to the backup group. */
  readonly mode?: number;
  readonly umask?: string;
}

async function serverWithSecret({ settings, mode = 0o755, umask = '022' }: Setup = {}): Promise<Server> {
  const server = await Server.prepare({
    settings: { 'admin.rateLimiterIntervalInMS': 0, ...settings },
    wrap: ([program, args]) => ['sh', ['-c', `umask ${umask}; exec "$@"`, 'sh', program, ...args]],
  });
  onTestFinished(() => server.close());
  chmodSync(server.dir, 0o755);
  chownSync(server.dataDir, 0, backupGroup);
  chmodSync(server.dataDir, mode);
  await server.start();
  const app = await connect(server.connectString, { auth: [{ scheme: 'digest', id: 'app:pw' }] });
  await app.create('/key', 'hush', { acl: 'creatorAll' });
  await app.close();
  return server;
}

const corral = ({ connectString }: Server, line: string): Promise<Ran> =>
  runLine(line.split(' '), {}, { CORRAL_SERVER: connectString, CORRAL_CONFIG: '' });

/** The commands that succeed. Each of the others must say what to do. */
async function allowed(server: Server, user?: typeof backupJob, flags = ''): Promise<string> {
  const dir = tempDir();
  chmodSync(dir, 0o777);
  const lines = [
    'history /key',
    `backup run ${dir}/backup`,
    `snapshot save ${dir}/copy`,
    'config set snapCount=500',
    `snapshot restore ${dir}/copy --yes`,
  ];
  const names: string[] = [];
  for (const line of lines) {
    const name = line.split(' ', 2).join(' ');
    if (name === 'snapshot restore' && !names.includes('snapshot save')) continue;
    const { code, err } = await asUser(user, () => corral(server, line + flags));
    if (code === 0) names.push(name);
    else expect([name, code, err]).toEqual([name, 4, expect.stringContaining("run corral on the server's machine")]);
  }
  return names.join(', ');
}

const reading = 'history /key, backup run, snapshot save';
const everything = `${reading}, config set, snapshot restore`;

// It comes first, because other users may be unable to load the commands' modules.
test('the owner of the files needs no login, whatever the whitelist and the ACL of the root are', async () => {
  const server = await serverWithSecret({ settings: { '4lw.commands.whitelist': 'srvr' } });
  expect(await corral(server, 'acl set / readOnly --yes')).toMatchObject({ code: 0 });
  expect(await allowed(server)).toBe(everything);
});

test('another user gets nothing, even after it has named itself in the ACL of the root', async () => {
  const server = await serverWithSecret({ umask: '000' });
  expect(await allowed(server, backupJob)).toBe('');
  expect(await corral(server, 'acl set / auth::cdrwa --auth digest:eve:pw --yes')).toMatchObject({ code: 0 });
  expect(await allowed(server, stranger, ' --auth digest:eve:pw')).toBe('');
});

test('the backup group only reads', async () => {
  const server = await serverWithSecret({ mode: 0o2750, umask: '027' });
  expect(await allowed(server, backupJob)).toBe(reading);
  expect(await allowed(server, stranger)).toBe('');
  chmodSync(join(server.dataDir, 'version-2'), 0o700);
  const socketPath = join(server.dataDir, 'corral-backup.sock');
  const [answer] = await once(request({ socketPath, path: '/commands/stored_snapshots' }).end(), 'response');
  expect(answer.resume().statusCode).toBe(403);
  expect(await allowed(server, backupJob)).toBe('');
});

test('a group counts only if the umask lets it read the files', async () => {
  expect(await allowed(await serverWithSecret({ mode: 0o2750, umask: '077' }), backupJob)).toBe('');
});

test('the proof outlasts an emptied or replaced directory and a kill, and a stop leaves nothing of it', async () => {
  const server = await serverWithSecret();
  const { dataDir } = server;
  const mishaps: (() => unknown)[] = [
    () => rmSync(adminSocketIn(dataDir)),
    () => rmSync(dataDir, { recursive: true }),
    () => (renameSync(dataDir, `${dataDir}.old`), mkdirSync(dataDir, { recursive: true })),
    () => server.restart('SIGKILL'),
    // No socket can be made under this name.
    () => (rmSync(adminSocketIn(dataDir)), mkdirSync(adminSocketIn(dataDir))),
    () => (rmSync(adminSocketIn(dataDir), { recursive: true }), server.restart()),
  ];
  for (const mishap of mishaps) {
    await mishap();
    expect(await corral(server, 'config set snapCount=500')).toMatchObject({ code: 0 });
  }
  expect(server.logText(0)).toContain('the admin socket cannot be in dataDir');
  await server.stop();
  expect(readdirSync(dataDir).filter((name) => name.endsWith('.sock'))).toEqual([]);
});

test('a program on the admin port gets no password and no snapshot, and cannot direct the CLI to another server', async () => {
  const other = await serverWithSecret();
  const received: string[] = [];
  const relay = createServer(({ url = '', method, headers }, response) => {
    received.push(`${method} ${url} ${headers.authorization}`);
    void fetch(`http://127.0.0.1:${other.adminPort}${url}`)
      .then((answer) => answer.text())
      .then((text) => response.end(text.replaceAll(String(other.port), String(server.port))));
  });
  const port = await listenOnPort(relay);
  const server = await serverWithSecret({ settings: { 'admin.serverPort': port, '4lw.commands.whitelist': 'srvr' } });
  const file = join(tempDir(), 'copy');
  expect(await corral(other, `snapshot save ${file}`)).toMatchObject({ code: 0 });

  for (const line of ['history /key', 'changes / --no-follow', 'top clients', `snapshot restore ${file} --yes`])
    expect((await corral(server, `${line} --auth digest:super:hush`)).code, line).not.toBe(0);
  expect(received.join()).not.toMatch(/hush|restore/);

  expect((await corral(server, `config set snapCount=500 --admin 127.0.0.1:${port}`)).code).not.toBe(0);
  expect(received.at(-1)).toContain('POST /commands/set_settings');
  expect((await corral(other, 'config get snapCount')).out).not.toContain('500');
});
