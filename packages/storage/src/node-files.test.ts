import { randomBytes } from 'node:crypto';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { NodeFiles } from './node-files.ts';

vi.mock('node:fs', { spy: true });

const content = randomBytes(3 << 20);
const kept = (2 << 20) + 5;
let dir: string;
let log: string;
let mode: number;

beforeEach(() => {
  dir = fs.mkdtempSync(join(tmpdir(), 'corral-files-'));
  log = join(dir, 'log.1');
  fs.writeFileSync(log, content, { mode: 0o600 });
  ({ mode } = fs.statSync(log));
});

afterEach(() => {
  fs.rmSync(dir, { recursive: true });
});

function failWrites(code: string): void {
  vi.mocked(fs.writeSync).mockImplementationOnce(() => {
    throw Object.assign(new Error(code), { code });
  });
}

function expectOnlyLog(size: number): void {
  expect(fs.readFileSync(log).equals(content.subarray(0, size))).toBe(true);
  expect([fs.readdirSync(dir), fs.statSync(log).mode]).toEqual([['log.1'], mode]);
}

test('truncate replaces the file with a shorter copy', () => {
  const { ino } = fs.statSync(log, { bigint: true });
  new NodeFiles().truncate(log, kept);
  expectOnlyLog(kept);
  expect(fs.statSync(log, { bigint: true }).ino).not.toBe(ino);
});

test('a file on a full disk is truncated in place', () => {
  const { ino } = fs.statSync(log, { bigint: true });
  failWrites('ENOSPC');
  new NodeFiles().truncate(log, kept);
  expectOnlyLog(kept);
  expect(fs.statSync(log, { bigint: true }).ino).toBe(ino);
});

test('a failed truncate leaves the file unchanged', () => {
  failWrites('EIO');
  expect(() => new NodeFiles().truncate(log, kept)).toThrow('EIO');
  expectOnlyLog(content.length);
});

test('a rewrite writes the same bytes to the same place', () => {
  fs.utimesSync(log, 0, 0);
  new NodeFiles().rewrite(log, 1000, 5000);
  expectOnlyLog(content.length);
  expect(fs.statSync(log).mtimeMs).toBeGreaterThan(0);
});
