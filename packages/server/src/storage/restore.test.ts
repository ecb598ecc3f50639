import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, sep } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { loadFile } from '../config/testing/loading.ts';
import { ensureDirs } from './restore.ts';

it('datadir.autocreate=false requires version-2 in both directories, as ZooKeeper does', () => {
  const dir = mkdtempSync(join(tmpdir(), 'corral-dirs-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const { config } = loadFile(`dataDir=${dir}\ndataLogDir=${dir}/log\ndatadir.autocreate=false`.replaceAll(sep, '/'));
  for (const missing of [join(dir, 'version-2'), join(dir, 'log/version-2')]) {
    expect(() => ensureDirs(config)).toThrow(missing);
    mkdirSync(missing, { recursive: true });
  }
  expect(() => ensureDirs(config)).not.toThrow();
});
