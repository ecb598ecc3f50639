import { readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { tempDir } from '../../platform/src/testing/temp-dirs.ts';
import { LabelFiles, labelsInDirectory } from './label-files.ts';
import { parseLabels } from './label-format.ts';

/** Format 1, which every later release must read. */
const fixture =
  '{"format":1,"zxid":"0x100010005","session":"0xff00000000000001","name":"账单-1","address":"10.0.0.7:5123","identities":["digest:bob"]}\n';
const session = BigInt.asIntN(64, 0xff00000000000001n);
const label = { name: '账单-1', address: '10.0.0.7:5123', identities: ['digest:bob'] };
const record = { zxid: 0x100010005, session, label };

function directory(): { dir: string; files: LabelFiles; errors: unknown[] } {
  const dir = tempDir();
  const errors: unknown[] = [];
  return { dir, errors, files: new LabelFiles(dir, (error) => errors.push(error)) };
}

it('writes and reads format 1', async () => {
  const { dir, files } = directory();
  files.add(record);
  await files.flush();
  expect(readFileSync(join(dir, 'clients.100010000'), 'utf8')).toBe(`\n${fixture}`);
  expect(await parseLabels(`\ufeff${fixture.trim()}\r\n`)).toEqual([record]);
});

it('finds the label that applied at a zxid, within its block', async () => {
  const { dir, files } = directory();
  files.add({ zxid: 9, session, label: { ...label, name: 'later' } });
  await files.index.labelAt(session, 1);
  files.add({ zxid: 5, session, label: { ...label, name: 'first' } });
  await files.flush();
  for (const labels of [files.index, labelsInDirectory(dir)]) {
    const found = await Promise.all([4, 5, 8, 9, 0xffff, 0x10000].map((zxid) => labels.labelAt(session, zxid)));
    expect(found.map((one) => one?.name)).toEqual([undefined, 'first', 'first', 'later', 'later', undefined]);
  }
});

it('appends after a torn line, and skips lines that it cannot read', async () => {
  const { dir, files } = directory();
  const lines = ['null', '\0\0\0', fixture.replace(':1,', ':2,'), fixture.replace('0xff', 'x'), fixture.slice(0, 60)];
  writeFileSync(join(dir, 'clients.100010000'), lines.join('\n'));
  files.add(record);
  expect(await files.read(0x100010000)).toEqual([record]);
});

it('replaces control characters in stored labels', async () => {
  const [found] = await parseLabels(fixture.replaceAll(/账单|bob|5123/g, String.raw`\u001b\n\u202e`));
  expect(found.label).toEqual({ name: '???-1', address: '10.0.0.7:???', identities: ['digest:???'] });
});

it('deletes old blocks, and reports a failed write without rejecting', async () => {
  const { dir, files, errors } = directory();
  for (const zxid of [1, 0x10001]) files.add({ zxid, session, label });
  await files.removeBefore(0x10000);
  expect(readdirSync(dir)).toEqual(['clients.10000']);
  rmSync(dir, { recursive: true });
  files.add(record);
  await files.flush();
  expect(errors).toMatchObject([{ code: 'ENOENT' }]);
});
