// `npm install GIT_URL` in an empty project.

import { cpSync, readdirSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { tempDir } from '../../harness/fixtures.ts';
import { asset, root } from '../../harness/places.ts';
import { run } from '../../harness/process.ts';
import { commandTests } from '../npm/command.ts';
import { libraryTests } from '../npm/libraries.ts';
import { emptyProject, node, npm, read, startDev } from '../npm/project.ts';
import type { DevServer } from '../npm/project.ts';
import { version } from '../one-file/build.ts';
import { gitUrl } from './repository.ts';

const [url, dir] = [gitUrl(), emptyProject()];
const bin = join(dir, 'node_modules/.bin');
let dev: DevServer;

beforeAll(async () => {
  await npm(dir, 'install', '--allow-git=all', url);
  dev = await startDev(dir, join(bin, 'corral'));
  return dev.close;
});

commandTests(bin, version, () => dev);
libraryTests(dir, 'corral/', () => dev);

test('the package has no sources', () => {
  const names = readdirSync(join(dir, 'node_modules/corral')).filter((name) => !/^(README|node_modules)/.test(name));
  expect(names).toEqual(['LICENSE', 'dist', 'package.json', 'tools']);
});

test('npm install and npm ci in a clone build nothing, and an archive of it cannot be installed', async () => {
  // This clone has no compiler, so an attempt to build would fail.
  const clone = tempDir();
  const { scripts, exports } = JSON.parse(read(root, 'package.json')) as Record<string, object>;
  writeFileSync(join(clone, 'package.json'), JSON.stringify({ name: 'corral', version, scripts, exports }));
  for (const file of ['prepare', 'corral', 'check-install'].map((name) => `tools/${name}.mjs`))
    cpSync(asset(file), join(clone, file));
  for (const command of ['install', 'ci']) await npm(clone, command);
  await expect(node(clone, 'tools/corral.mjs')).rejects.toThrow('Corral is not built');

  const project = tempDir();
  writeFileSync(join(project, 'package.json'), '{}');
  await run('tar', ['-czf', join(project, 'sources.tgz'), '-C', dirname(clone), basename(clone)]);
  await expect(npm(project, 'install', './sources.tgz')).rejects.toThrow('installed without its code');

  await npm(project, 'install', '--ignore-scripts', './sources.tgz');
  for (const load of ['import', 'require'])
    await expect(node(project, '--eval', `${load}('corral/client')`)).rejects.toThrow('install-scripts-enabled');
});
