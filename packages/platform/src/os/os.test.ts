// These run on every platform. Where /proc exists, they also hide it, as on macOS.

import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { DataDirInUse, dataDirHolder, lockDataDir, lockDataDirs } from '@corral/storage';
import { describeProcess, isAlive } from './processes.ts';
import { invocationOf, shellInvocation } from './commands.ts';
import { isWindows } from './system.ts';
import { renameFile, renameFileSync, syncDirectory } from './files.ts';

vi.mock('node:fs', async (original) => ({ ...(await original<typeof fs>()) }));

let dir: string;
beforeEach(() => {
  dir = fs.mkdtempSync(join(tmpdir(), 'corral-platform-'));
});
afterEach(() => {
  vi.restoreAllMocks();
  fs.rmSync(dir, { recursive: true });
});

describe.each(['as it is', 'without /proc'])('this system %s', (variant) => {
  beforeEach(() => {
    const { existsSync } = fs;
    if (variant === 'without /proc')
      vi.spyOn(fs, 'existsSync').mockImplementation((path) => !String(path).startsWith('/proc') && existsSync(path));
  });

  test('a directory with a long path is locked, and a copy of it is not', async () => {
    const [long, copy] = [join(dir, 'x'.repeat(120)), join(dir, 'copy')];
    for (const one of [long, copy]) fs.mkdirSync(one);
    const release = await lockDataDir(long);
    await expect(lockDataDir(long)).rejects.toThrow(DataDirInUse);
    for (const name of fs.readdirSync(long)) fs.writeFileSync(join(copy, name), '');
    expect(await dataDirHolder(copy)).toBeNull();
    release!();
    expect([await dataDirHolder(long), fs.readdirSync(long)]).toEqual([null, []]);
  });

  test.runIf(!isWindows() && fs.existsSync('/bin/ps'))('a process is described until it exits', async () => {
    const child = spawn('sleep', ['600']);
    onTestFinished(() => void child.kill());
    // The command line is empty until exec has finished.
    const words = () => describeProcess(child.pid!)?.words.slice(0, 2);
    await expect.poll(words, { timeout: 60_000 }).toEqual(['sleep', '600']);
    const { startedAt } = describeProcess(child.pid!)!;
    expect(Math.abs(Date.now() - startedAt)).toBeLessThan(600_000);
    child.kill();
    await once(child, 'exit');
    expect([isAlive(child.pid!), describeProcess(child.pid!)]).toEqual([false, undefined]);
  });
});

/** Creates the files `new` and `old`, which contain their names. */
function pairIn(subdir: string): string[] {
  fs.mkdirSync(join(dir, subdir), { recursive: true });
  for (const name of ['new', 'old']) fs.writeFileSync(join(dir, subdir, name), name);
  return ['new', 'old'].map((name) => join(dir, subdir, name));
}

test.each([renameFile, renameFileSync])(
  '%o replaces an open data file, whose reader keeps the old bytes',
  async (rename) => {
    const [from, to] = pairIn('version-2');
    const reader = fs.openSync(to, 'r');
    await Promise.resolve(rename(from, to));
    expect([reader, to].map((file) => fs.readFileSync(file, 'utf8'))).toEqual(['old', 'new']);
    fs.closeSync(reader);
    expect(fs.readdirSync(join(dir, 'version-2'))).toEqual(['old']);
  },
);

/** Replaces a file that Windows can neither overwrite nor delete, and crashes after a number of renames. */
function replaceOnWindows(from: string, to: string, renames: number): void {
  const { renameSync } = fs;
  const fail = (code: string): never => {
    throw Object.assign(new Error(code), { code });
  };
  let done = 0;
  vi.spyOn(process, 'platform', 'get').mockReturnValue('win32');
  vi.spyOn(Atomics, 'wait').mockReturnValue('timed-out');
  vi.spyOn(fs, 'unlinkSync').mockImplementation(() => fail('EBUSY'));
  vi.spyOn(fs, 'renameSync').mockImplementation((source, target) => {
    if (fs.existsSync(target)) fail('EPERM');
    if (done++ >= renames) fail('crash');
    renameSync(source, target);
  });
  try {
    renameFileSync(from, to);
  } finally {
    vi.restoreAllMocks();
  }
}

describe.each(['version-2', 'version-2/history'])('an open file in %s on Windows', (subdir) => {
  const restart = async () => (await lockDataDirs([dir]))();

  test.each([
    [0, 'old'],
    [1, 'old'],
    [2, 'new'],
  ])('survives a crash after %i renames', async (renames, content) => {
    const [from, to] = pairIn(subdir);
    expect(() => replaceOnWindows(from, to, renames)).toThrow('crash');
    await restart();
    expect(fs.readFileSync(to, 'utf8')).toBe(content);
    expect(fs.readdirSync(join(dir, subdir)).join()).not.toContain('replaced');
  });

  test('does not come back after its successor is deleted', async () => {
    const [from, to] = pairIn(subdir);
    replaceOnWindows(from, to, Infinity);
    fs.rmSync(to);
    await restart();
    expect(fs.existsSync(to)).toBe(false);
  });
});

test('an open file that no start would recover stays in place on Windows', () => {
  const [from, to] = pairIn('conf');
  expect(() => replaceOnWindows(from, to, Infinity)).toThrow('EPERM');
  expect(fs.readFileSync(to, 'utf8')).toBe('old');
});

test('a directory can be synced, unless it is missing', async () => {
  await syncDirectory(dir);
  await expect(syncDirectory(join(dir, 'missing'))).rejects.toThrow('ENOENT');
});

test('cmd.exe is not given a line that would execute a node name', () => {
  vi.spyOn(process, 'platform', 'get').mockReturnValue('win32');
  expect(() => shellInvocation('echo %corral_path%', [], {})).toThrow('would execute a node name');
});

test('a script gets its arguments unchanged', () => {
  fs.writeFileSync(join(dir, 'show.cjs'), 'console.log(JSON.stringify(process.argv.slice(2)))');
  fs.writeFileSync(join(dir, 'show'), `#!/bin/sh\n"${process.execPath}" show.cjs "$@"`, { mode: 0o755 });
  fs.writeFileSync(join(dir, 'show.cmd'), `@"${process.execPath}" show.cjs %*\r\n`);
  const args = ['a b', '', 'x&y', 'a|b', 'say "hi"', 'my dir\\', '$PATH'];
  // Wine's cmd.exe expands the value of a variable again.
  if (process.env['WINEPREFIX'] === undefined) args.push('%PATH%');
  const { words, ...options } = invocationOf([join(dir, 'show'), ...args], process.env);
  const { stdout } = spawnSync(words[0], words.slice(1), { ...options, cwd: dir, encoding: 'utf8' });
  expect(stdout.trim()).toBe(JSON.stringify(args));
});
