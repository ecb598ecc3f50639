// The server as a process: what it prints, how it ends.

import { once } from 'node:events';
import { existsSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { prepareServer, startServer } from '../../harness/fixtures.ts';
import { corral } from '../../harness/places.ts';
import { run } from '../../harness/process.ts';
import { clientAt, failedStart, quick } from './members.ts';
import { WireClient } from './wire.ts';

it('keeps what it acknowledged before SIGTERM, and exits with 0', async () => {
  const server = await startServer(quick());
  const client = await clientAt(server);
  expect(await client.create('/a', 'kept')).toMatchObject({ err: 0 });
  await server.stop('SIGTERM');
  expect(server.child?.exitCode).toBe(0);
  await server.start();
  const again = await WireClient.open(server.port, client);
  expect(await again.text('/a')).toBe('kept');
  again.socket.destroy();
});

it('exits with 2 and names file, line and key when a value is wrong', async () => {
  const server = await prepareServer(quick({ tickTime: 'soon' }));
  expect(await failedStart(server)).toMatch(/zoo\.cfg:6: tickTime=soon: expected .*(integer|whole number)/);
  expect(server.child?.exitCode).toBe(2);
});

it('exits with 1 and says so when the port is taken', async () => {
  const server = await prepareServer(quick({ dataDir: 'new' }));
  const holder = createServer();
  onTestFinished(() => void holder.close());
  await once(holder.listen(server.port, '127.0.0.1'), 'listening');
  expect(await failedStart(server)).toContain(`port ${server.port} is in use`);
  expect(server.child?.exitCode).toBe(1);
  expect(existsSync(join(server.dir, 'new'))).toBe(false);
});

it.each([
  [{ clientPortAddress: '192.0.2.7' }, /192\.0\.2\.7, which .* is not an address of this machine/],
  [{ dataDir: 'file/data' }, /file.*is a file where a directory is needed/],
  [{ dataDir: 'file' }, /is a file where a directory is needed/],
  [{ dataDir: '/proc/corral/data' }, /corral server: .*\/proc\/corral/],
])('says in one sentence why it cannot start with %j', async (settings, reason) => {
  const server = await prepareServer(quick(settings));
  writeFileSync(join(server.dir, 'file'), '');
  const output = await failedStart(server);
  expect(server.child?.exitCode).toBe(1);
  expect(output).toMatch(reason);
  expect(output).not.toMatch(/^ +at /m);
  expect(output).toMatch(/"level":60|"level":"fatal"/);
});

it('creates private data files under the usual umask', async () => {
  const before = process.umask(0o022);
  onTestFinished(() => void process.umask(before));
  const server = await startServer(quick({ dataDir: 'new' }));
  await server.stop('SIGKILL'); // or it could rename a file that is already listed
  const { dir } = server;
  const names = readdirSync(dir, { recursive: true, encoding: 'utf8' }).filter((name) =>
    /^new(?!.*corral-lock)/.test(name),
  );
  expect(names).toContain('new/version-2');
  expect(names.filter((name) => (statSync(join(dir, name)).mode & 0o077) !== 0)).toEqual([]);
});

it('prints help for --help', async () => {
  expect(await run(process.execPath, [corral, 'server', '--help'])).toContain('--client-port');
});
