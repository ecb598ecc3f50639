// The commands handle whatever a server holds, and name the limit of what they refuse.

import { copyFile, readFile, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { opcodes } from '@corral/protocol';
import { expect, it } from 'vitest';
import { tempDir } from '../../../harness/fixtures.ts';
import { eventually } from '../../../harness/wait.ts';
import { corralBesideServer, withAdmin } from '../corral.ts';
import type { Corral } from '../corral.ts';
import { sampled } from '../../../harness/tier.ts';

// Client and server share this thread. With coverage, a large request can block it beyond the default timeouts.
const timeoutMs = 300_000;
const longSessions = { minSessionTimeout: timeoutMs, maxSessionTimeout: timeoutMs };

const large = corralBesideServer({ ...longSessions, 'jute.maxbuffer': 10 << 20 });
const usual = corralBesideServer({ ...longSessions, ...withAdmin });
const limited = corralBesideServer({ 'budget.perAddress': 100, 'budget.mode': 'refuse' });

async function succeeds(corral: Corral, line: string, file = ''): Promise<string> {
  const options = line.startsWith('cli ') ? [] : ['--timeout', `${timeoutMs}ms`];
  const { code, out, err } = await corral([...options, ...line.split(' ')], { files: { file } });
  expect(code, `${line}: ${err}`).toBe(0);
  return out;
}
const exported = (count: number, pathOf: (n: number) => string): string =>
  JSON.stringify({ corral: 1, nodes: Array.from({ length: count }, (_, n) => ({ path: pathOf(n) })) });

it('a value of 5 MB is written, copied and read', async () => {
  const value = 'v'.repeat(5e6);
  for (const line of ['create /a @file', 'set /a @file', 'cp /a /b', 'mv /b /c']) await succeeds(large, line, value);
  await succeeds(large, 'import file /d', await succeeds(large, 'export /c'));
  expect((await succeeds(large, 'get /d')).length).toBe(value.length);
});

it('a queue item of 2 MB is put and taken once', async () => {
  const item = `${'v'.repeat(2e6)}\n`;
  await succeeds(large, 'queue put /jobs @file', item);
  expect((await succeeds(large, 'queue take /jobs')).length).toBe(item.length);
  expect(await succeeds(large, 'queue size /jobs')).toBe('0\n');
});

it.each(['queue put /jobs @file', 'create /big @file', 'set / @file', 'txn file'])(
  '%s names the limit of the server',
  async (line) => {
    const { code, err } = await usual(line.split(' '), { files: { file: `create /big ${'v'.repeat(2e6)}` } });
    expect([code, err]).toEqual([1, expect.stringMatching(/TooLarge.*jute.maxbuffer.*nothing was changed/)]);
  },
);

it.each(sampled(['rm -r -y', 'cli deleteall']))('%s removes a child list above 4 MB', async (command) => {
  await succeeds(
    usual,
    'import file /list',
    exported(300, (n) => `/${n}${'n'.repeat(15_000)}`),
  );
  expect(await succeeds(usual, 'find / --children 300')).toBe('/list\n');
  await succeeds(usual, `${command} /list`);
  expect((await usual(['stat', '/list'])).code).toBe(5);
});

it('mv -r and cp -r refuse before they read the subtree', async () => {
  const from = `/${'f'.repeat(1100)}`;
  await succeeds(
    usual,
    `import file ${from}`,
    exported(2000, (n) => `/${n}`),
  );
  const { stats } = usual.server.server.host.engine.inspect();
  const reads = (): number => stats.operations(opcodes.getACL);
  for (const [line, complaint] of [
    [`mv -r -y ${from} /to`, /TooLarge.*A move is one transaction/],
    [`mv -r -y ${from} /zookeeper`, /NodeExists/],
    [`cp -r ${from} /no/parent`, /NoNode/],
  ] as const) {
    const before = reads();
    expect((await usual(line.split(' '))).err).toMatch(complaint);
    expect(reads() - before).toBeLessThan(50);
  }
  await succeeds(usual, `rm -r -y ${from}`);
});

it('export lists no leaf, and diff reads a small value with one request', async () => {
  await succeeds(
    usual,
    'import file /few',
    exported(200, (n) => `/${n}`),
  );
  const { stats } = usual.server.server.host.engine.inspect();
  const listings = stats.operations(opcodes.getChildren2);
  const file = await succeeds(usual, 'export /few');
  expect(stats.operations(opcodes.getChildren2) - listings).toBe(1);
  for (const line of ['set /few/1 changed', 'create /few/2/new', 'rm /few/3']) await succeeds(usual, line);
  const before = stats.operations(opcodes.getACL);
  const { out } = await usual(['diff', '/few', 'file', '-o', 'json'], { files: { file } });
  expect(JSON.parse(out)).toEqual([
    { path: '/1', difference: 'data' },
    { path: '/2/new', difference: 'only in a' },
    { path: '/3', difference: 'only in b' },
  ]);
  expect(stats.operations(opcodes.getACL) - before).toBe(2);
});

it('export --skip-unreadable skips a node whose ACL it may read, but not its value', async () => {
  for (const path of ['/mixed', '/mixed/open', '/mixed/leaf', '/mixed/parent', '/mixed/parent/child'])
    await succeeds(usual, `create ${path}`);
  for (const name of ['leaf', 'parent']) await succeeds(usual, `-y acl set /mixed/${name} world:anyone:a`);
  expect((await usual(['export', '/mixed'])).err).toMatch(/NoAuth.*--skip-unreadable/);
  const { out, err } = await usual(['export', '/mixed', '--skip-unreadable']);
  expect(JSON.parse(out)).toMatchObject({ nodes: [{ path: '' }, { path: '/open' }] });
  expect(err.match(/(?<=skipped )\S+/g)?.toSorted()).toEqual(['/mixed/leaf', '/mixed/parent']);
});

it('du, find and rm -r show their progress on a terminal, and erase it before they print', async () => {
  await succeeds(
    usual,
    'import file /many',
    exported(1000, (n) => `/${n}`),
  );
  for (const line of ['du /many', 'find /many --children 1000', 'rm -r -y /many']) {
    const { code, err } = await usual(line.split(' '), { screen: true });
    expect([code, err], line).toEqual([0, expect.stringMatching(/1000 nodes read.*\[K/)]);
    if (line.startsWith('rm')) expect(err).toMatch(/1000\/1000 nodes deleted.*\[K1001 deleted\n$/);
  }
});

it('import slows down for a rate limit', async () => {
  await succeeds(
    limited,
    'import file /slow',
    exported(100, (n) => `/${n}/child`),
  );
  await eventually(async () => expect((await limited(['count', '/slow'])).out).toBe('200\n'));
});

it('a snapshot is recognized under any name', async () => {
  const file = join(tempDir(), 'today.snapshot');
  await succeeds(usual, 'create /saved data');
  await succeeds(usual, `snapshot save ${file} --admin ${new URL(usual.server.adminUrls[0]).host}`);
  await writeFile(`${file}.gz`, gzipSync(await readFile(file)));
  for (const name of [file, `${file}.gz`]) await succeeds(usual, `diff file:${name}#/saved /saved`);
  await copyFile(`${file}.gz`, file);
  expect((await usual(['du', `file:${file}`])).err).toContain('the extension .gz');
});

it('an export of 600 MB is refused unread', async () => {
  const file = join(tempDir(), 'sparse.json');
  await writeFile(file, '{');
  await truncate(file, 600e6);
  expect((await usual(['import', file])).err).toContain('the limit of an export');
});

it('create -p creates more ancestors than one request holds, and none for an invalid path', async () => {
  const path = '/p'.repeat(1200);
  expect((await usual(['create', '-p', `${path}/..`])).code).not.toBe(0);
  expect((await usual(['stat', '/p'])).err).toContain('NoNode');
  expect(await succeeds(usual, `create -p ${path}`)).toBe(`${path}\n`);
});
