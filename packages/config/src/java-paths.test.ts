import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { loadConfig } from './load.ts';
import type { LoadedConfig } from './load.ts';

let cwd: string;
beforeEach(() => void (cwd = mkdtempSync(join(tmpdir(), 'corral-paths-'))));
afterEach(() => rmSync(cwd, { recursive: true }));

const latin1 = (text: string): Buffer => Buffer.from(text, 'latin1');

function fill(dir: string | Buffer, ...names: string[]): void {
  const versionDir = Buffer.concat([`${cwd}/`, dir, '/version-2/'].map((part) => Buffer.from(part)));
  mkdirSync(versionDir, { recursive: true });
  for (const name of names) writeFileSync(Buffer.concat([versionDir, Buffer.from(name)]), '');
}

function load(text: string | Buffer, ...argv: string[]): LoadedConfig {
  writeFileSync(join(cwd, 'zoo.cfg'), Buffer.concat([Buffer.from(text), Buffer.from('\nclientPort=1\n')]));
  return loadConfig({ argv: ['zoo.cfg', ...argv], env: {}, cwd });
}

// tests/compat/configurations/paths.full.test.ts has Java create such directories. Other systems refuse some names.
describe.runIf(process.platform === 'linux').each<[string, string | Buffer, string | Buffer, string]>([
  ['a no-break space', 'd\u00a0', 'dÂ\u00a0', 'd'],
  ['an escaped no-break space', 'd\\u00a0', 'd\u00a0', 'd'],
  ['an escaped blank', '\\u3000d', '\u3000d', 'd'],
  ['a control character', 'd\u001a', 'd', 'd\u001a'],
  ['a comment', 'd #数', latin1('d #').toString() + Buffer.from('数').toString('latin1'), 'd #数'],
  ['the C locale', 'dé', 'd??', 'dé'],
  ['a Latin-1 locale', 'd\\u00e9', latin1('dé'), 'dé'],
  ['a blank in a Latin-1 locale', 'd\u00a0', 'd\u00a0', 'd'],
  ['a GBK locale', '\\u6570/d', latin1('\u00ca\u00fd/d'), '数/d'],
  ['GBK, saved again as UTF-8', '中文/d', 'ÖÐÎÄ/d', '中文/d'],
  ['GBK in the C locale, saved again as UTF-8', '中文', '????', '中文'],
  ['Cyrillic, saved again as UTF-8', 'база', 'áàçà', 'база'],
])('a path with %s', (_, written, inJava, inCorral) => {
  const line = (start: string): Buffer => Buffer.concat([Buffer.from(start), Buffer.from(written)]);

  it("is refused if only ZooKeeper's dataDir has data", () => {
    fill(inJava, 'snapshot.0', 'log.1');
    fill(inCorral);
    expect(() => load(line('dataDir='))).toThrow(/^[^\n]*:1: Corral reads dataDir .* Stop ZooKeeper first[^\n]*$/);
  });

  it("is refused if only ZooKeeper's dataLogDir has logs", () => {
    fill('snapshots', 'snapshot.0');
    fill(inJava, 'log.1');
    expect(() => load(line('dataDir=snapshots\ndataLogDir='))).toThrow('has no transaction logs');
  });

  it('keeps an installation of Corral where it is, even one without a log', () => {
    expect(load(line('dataDir=')).notices.join()).not.toContain('Other data');
    fill(inJava, 'snapshot.0', 'log.1');
    fill(inCorral, 'snapshot.0');
    const { config, notices } = load(line('dataDir='));
    expect([config.dataDir, notices.join()]).toEqual([join(cwd, inCorral), expect.stringContaining('Other data')]);
  });

  it('does not matter once a flag replaces it', () => {
    fill(inJava, 'snapshot.0', 'log.1');
    expect(load(line('dataDir='), '--data-dir', 'new').config.dataDir).toBe(join(cwd, 'new'));
  });
});

it.each(['\uFEFFdataLogDir=logs\ndataDir=d', 'dataDir=d\n\u00a0dataLogDir=logs', 'dataDir=d\ndataDir\u3000=e'])(
  'a line that only Corral reads must not hide the data: %j',
  (text) => {
    fill('d', 'snapshot.0', 'log.1');
    expect(() => load(text)).toThrow('as ZooKeeper reads the file');
  },
);

it('a line that only ZooKeeper reads must not hide the logs', () => {
  fill('d', 'snapshot.0');
  fill('logs', 'log.1');
  expect(() => load('dataDir=d\n\u001adataLogDir=logs')).toThrow('has no transaction logs');
});

it("a neighbor's name of the same length is not another encoding", () => {
  fill('生产', 'snapshot.0', 'log.1');
  expect(load('dataDir=测试').notices).toEqual([]);
});

describe.runIf(process.platform === 'linux')('a symbolic link', () => {
  it('before ".." leads to other data', () => {
    fill('real/d', 'snapshot.0');
    symlinkSync('real/d', join(cwd, 'link'));
    expect(() => load('dataDir=link/../d')).toThrow('after a symbolic link');
  });

  it('may join both readings', () => {
    fill('dÂ\u00a0', 'snapshot.0', 'log.1');
    symlinkSync('dÂ\u00a0', join(cwd, 'd'));
    expect(load('dataDir=d\u00a0').notices).toEqual([]);
  });
});

it('a file that only ZooKeeper finds stops a takeover, but no server that has run without it', () => {
  const text = 'dataDir=d\nssl.trustStore.location=ca\u00a0';
  writeFileSync(join(cwd, 'caÂ\u00a0'), '');
  expect(() => load(text)).toThrow(/ssl.trustStore.location .* the file is ".*caÂ\\u00a0"/);
  fill('d', 'roster');
  expect(load(text).notices).toContainEqual(expect.stringContaining('the file is'));
});
