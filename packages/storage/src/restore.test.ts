import { mkdirSync } from 'node:fs';
import { join, sep } from 'node:path';
import { expect, it } from 'vitest';
import { loadFile } from '../../config/src/testing/loading.ts';
import { tempDir } from '../../platform/src/testing/temp-dirs.ts';
import { ensureDirs } from './restore.ts';

it('datadir.autocreate=false requires version-2 in both directories, as ZooKeeper does', () => {
  const dir = tempDir();
  const { config } = loadFile(`dataDir=${dir}\ndataLogDir=${dir}/log\ndatadir.autocreate=false`.replaceAll(sep, '/'));
  for (const missing of [join(dir, 'version-2'), join(dir, 'log/version-2')]) {
    expect(() => ensureDirs(config)).toThrow(missing);
    mkdirSync(missing, { recursive: true });
  }
  expect(() => ensureDirs(config)).not.toThrow();
});
