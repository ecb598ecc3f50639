// Where an embedded server keeps its data, and who can read it.

import { chmodSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from '@corral/client';
import { startServer } from '@corral/server';
import { expect, it, onTestFinished } from 'vitest';
import { tempDir } from '../../harness/fixtures.ts';

/** Starts a server, creates a node, and returns the names of all nodes. */
async function add(name: string, dir: string): Promise<string[]> {
  const server = await startServer({ dataDir: `${dir}/data`, dataLogDir: `${dir}/log`, clientPort: 0 });
  try {
    await using client = await connect(`127.0.0.1:${server.port}`);
    await client.create(`/${name}`, '');
    return (await client.children('/')).children.filter((child) => child !== 'zookeeper').sort();
  } finally {
    await server.stop();
  }
}

it.each([
  ['a relative path', (dir: string) => [`.${dir}/a`, join(dir, 'a')]],
  ['a backslash', (dir: string) => [join(dir, 'a\\temp'), join(dir, 'a\temp')]],
])('%s is taken literally, although a similar directory has data', async (_, pathsIn) => {
  const [dir, before] = [tempDir(), process.cwd()];
  process.chdir(dir);
  onTestFinished(() => process.chdir(before));
  const [given, similar] = pathsIn(dir);
  await add('other', similar);
  expect(await add('own', given)).toEqual(['own']);
  expect(await add('more', similar)).toEqual(['more', 'other']);
});

const modeOf = (...path: string[]): string => (statSync(join(...path)).mode & 0o777).toString(8);

function useUmask(mask: string): void {
  const before = process.umask(mask);
  onTestFinished(() => void process.umask(before));
}

it.each([
  ['755', '022', ['600', '700']],
  ['777', '000', ['600', '700']],
  ['750', '022', ['640', '750']],
  ['2755', '022', ['640', '750']],
  ['755', '027', ['640', '750']],
  ['2770', '002', ['660', '770']],
  ['2770', '077', ['600', '700']],
])('below a directory with mode %s, umask %s gives the modes %j', async (mode, umask, modes) => {
  const dir = tempDir();
  chmodSync(dir, mode);
  useUmask(umask);
  await add('a', dir);
  await add('b', dir);
  const names = readdirSync(dir, { recursive: true, encoding: 'utf8' });
  expect(new Set(names.map((name) => modeOf(dir, name)))).toEqual(new Set(modes));
});

it('in existing open directories, new files and the key follow the mode of dataDir', async () => {
  const dir = tempDir();
  useUmask('022');
  await add('a', dir);
  const modes = {
    data: '755',
    'data/version-2': '755',
    'data/version-2/roster': '644',
    log: '750',
    'log/version-2': '755',
  };
  for (const [name, mode] of Object.entries(modes)) chmodSync(join(dir, name), mode);
  await add('b', dir);
  expect([modeOf(dir, 'data/version-2/roster'), modeOf(dir, 'log/version-2/log.4')]).toEqual(['600', '640']);
});
