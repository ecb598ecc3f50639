// Where an embedded server keeps its data.

import { cpSync, existsSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from '@corral/client';
import { startServer } from '@corral/server';
import { expect, it, onTestFinished, vi } from 'vitest';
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
])('data that an earlier release misplaced because of %s is used until it is moved', async (_, pathsIn) => {
  const [dir, before] = [tempDir(), process.cwd()];
  const warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
  process.chdir(dir);
  onTestFinished(() => (warn.mockRestore(), process.chdir(before)));
  const [given, earlier] = pathsIn(dir);
  await add('old', earlier);
  expect(await add('new', given)).toEqual(['new', 'old']);
  expect([existsSync(given), warn.mock.lastCall?.[0]]).toEqual([
    false,
    expect.stringContaining('has data and is used'),
  ]);
  cpSync(earlier, given, { recursive: true });
  expect(await add('moved', given)).toEqual(['moved', 'new', 'old']);
  expect(warn.mock.lastCall?.[0]).toContain('Both have data');
  expect(await add('last', earlier)).not.toContain('moved');
});
