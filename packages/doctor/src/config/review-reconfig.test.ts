import { accessSync, chmodSync, chownSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { reviewConfig } from './review.ts';

vi.mock('node:fs', async (original) => {
  const fs = await original<{ accessSync: typeof accessSync }>();
  return { ...fs, accessSync: vi.fn(fs.accessSync) };
});

function mountReadOnly(dir: string): void {
  vi.mocked(accessSync).mockImplementation((path) => {
    if (path === dir) throw Object.assign(new Error('read-only file system'), { code: 'EROFS' });
  });
  onTestFinished(() => void vi.mocked(accessSync).mockReset());
}

test.skipIf(process.platform === 'win32').each([
  [true, 0o555, 'rw', 1],
  [true, 0o777, 'rw', 0],
  [true, 0o777, 'ro', 1],
  [false, 0o555, 'ro', 0],
])('with reconfigEnabled=%s, a directory of mode %i, mounted %s, gets %i warnings', (isEnabled, mode, mount, count) => {
  const root = mkdtempSync(join(tmpdir(), 'corral-review-'));
  const [conf, data] = ['conf', 'data'].map((name) => join(root, name));
  onTestFinished(() => {
    chmodSync(conf, 0o755);
    rmSync(root, { recursive: true });
  });
  for (const dir of [conf, data]) mkdirSync(dir);
  if (process.geteuid?.() === 0) chownSync(data, 4711, 4711);
  writeFileSync(join(data, 'myid'), '1');
  const members = [1, 2, 3].map((id) => `server.${id}=127.0.0.1:288${id}:388${id};218${id}\n`).join('');
  const file = join(conf, 'zoo.cfg');
  writeFileSync(file, `dataDir=${data}\ninitLimit=10\nsyncLimit=5\nreconfigEnabled=${isEnabled}\n${members}`);
  chmodSync(conf, mode);
  if (mount === 'ro') mountReadOnly(conf);
  const found = reviewConfig({ argv: [file], env: {}, cwd: root });
  expect(found.filter(({ level }) => level === 'problem')).toEqual([]);
  expect(found.filter(({ text }) => text.includes(`cannot write to ${conf}`))).toHaveLength(count);
});
