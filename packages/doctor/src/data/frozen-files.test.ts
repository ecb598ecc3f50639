import { cpSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { logFilesIn, recover, snapshotsIn } from '@corral/core';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { emptyTarget } from './doctor.ts';
import { FrozenFiles } from './frozen-files.ts';

const golden = fileURLToPath(
  new URL('../../../storage/test-data/golden/apache-3.9.5-standalone/version-2', import.meta.url),
);
let dir: string;
let files: FrozenFiles;
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'corral-frozen-'));
  cpSync(golden, dir, { recursive: true });
  files = new FrozenFiles({ snapDir: dir, logDir: dir });
});
afterEach(() => {
  files.close();
  rmSync(dir, { recursive: true });
});

const lastZxid = (): number => recover(files, { snapDir: dir, logDir: dir, readOnly: true }, emptyTarget).lastZxid;

test('a purge takes nothing away', () => {
  files.freeze();
  const before = lastZxid();
  for (const name of readdirSync(dir)) rmSync(join(dir, name));
  expect([lastZxid(), before > 0]).toEqual([before, true]);
});

test('records that fill the newest log meanwhile do not look like damage', () => {
  for (const { name } of snapshotsIn(readdirSync(dir)).slice(1)) rmSync(join(dir, name));
  const log = join(dir, logFilesIn(readdirSync(dir)).at(-1)!.name);
  const whole = readFileSync(log);
  const middle = Math.floor(whole.findLastIndex((byte) => byte !== 0) / 2);
  writeFileSync(log, Buffer.from(whole).fill(0, middle));
  files.freeze();
  const before = lastZxid();
  // A reader sees this if it has read the zeros before the server wrote there.
  writeFileSync(log, Buffer.from(whole).fill(0, middle, middle + 100));
  expect(lastZxid()).toBe(before);
});

test('damage in the newest log stays visible', () => {
  for (const { name } of snapshotsIn(readdirSync(dir)).slice(1)) rmSync(join(dir, name));
  const log = join(dir, logFilesIn(readdirSync(dir)).at(-1)!.name);
  writeFileSync(log, readFileSync(log).fill(0xff, 40, 44));
  files.freeze();
  expect(lastZxid).toThrow('checksum');
});

test('a snapshot that grows can be left out', () => {
  const snapshot = join(dir, 'snapshot.100000000');
  writeFileSync(snapshot, 'ZK');
  files.freeze();
  expect(lastZxid).toThrow('the snapshot cannot be read');
  expect(files.growingSnapshot()).toBeUndefined();
  writeFileSync(snapshot, 'ZKSN');
  expect(files.growingSnapshot()).toBe(snapshot);
  files.close();
  files.freeze(snapshot);
  expect(lastZxid()).toBeGreaterThan(0);
});
