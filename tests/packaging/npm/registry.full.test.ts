// The tarballs as users get them after a release: from a registry, here one on loopback.

import { copyFileSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { once } from '../../harness/install.ts';
import { asset, store } from '../../harness/places.ts';
import { freePort } from '../../harness/ports.ts';
import { start, stop } from '../../harness/process.ts';
import { eventually } from '../../harness/wait.ts';
import { commandTests } from './command.ts';
import { expectReadmeLock, libraryTests } from './libraries.ts';
import { emptyProject, node, npm, npmFlags, prefixFlags, read, startDev } from './project.ts';
import type { DevServer } from './project.ts';
import { packages, packed, version } from './tarballs.ts';

const tarball = packed();
const [registry, minimal, application, prefix] = Array.from({ length: 4 }, emptyProject);
const host = `127.0.0.1:${await freePort()}`;
const options = [
  `--@corral:registry=http://${host}/`,
  // npm publishes nothing without a token; this registry ignores it.
  `--//${host}/:_authToken=anonymous`,
  // With the user's cache, npx would run the package of an earlier trial that had the same version.
  `--cache=${join(registry, 'cache')}`,
];
let dev: DevServer;

beforeAll(async () => {
  const [tools, manifest] = [join(store, 'npm-tools'), asset('tests/packaging/npm/tools.json')];
  const verdaccio = join(tools, 'node_modules/.bin/verdaccio');
  await once('npm-tools', verdaccio, [manifest], async () => {
    mkdirSync(tools, { recursive: true });
    copyFileSync(manifest, join(tools, 'package.json'));
    await npm(tools, 'install', '--ignore-scripts');
  });
  // Without an uplink, no `@corral` package can come from anywhere else.
  const config = {
    storage: './storage',
    packages: { '@corral/*': { access: '$all', publish: '$all' } },
    web: { enable: false },
    log: { type: 'stdout', level: 'warn' },
  };
  writeFileSync(join(registry, 'config.yaml'), JSON.stringify(config));
  const child = start(verdaccio, ['--config', 'config.yaml', '--listen', host], { cwd: registry, stdio: 'ignore' });
  await eventually(() => fetch(`http://${host}/-/ping`));
  return () => stop(child);
});

beforeAll(async () => {
  for (const name of packages)
    await npm(registry, 'publish', tarball(name), `--registry=http://${host}/`, '--provenance=false', ...options);
  await npm(application, 'install', ...packages.map((name) => `@corral/${name}`), ...options);
  await npm(prefix, 'install', '--global', ...(await prefixFlags(prefix)), tarball('cli'), ...options);
  dev = await startDev(registry, 'npx', '--yes', ...options, ...npmFlags, '@corral/cli');
  return dev.close;
});

commandTests(join(prefix, 'bin'), version, () => dev);
libraryTests(application, '@corral/', () => dev);

test('client and recipes need no other package', async () => {
  await npm(minimal, 'install', '@corral/client', '@corral/recipes', ...options);
  const below = (path: string) => readdirSync(join(minimal, path)).filter((name) => !name.startsWith('.'));
  expect([below('node_modules'), below('node_modules/@corral')], 'packages').toEqual([
    ['@corral'],
    ['client', 'recipes'],
  ]);
  await expectReadmeLock(minimal, '@corral/', dev);
});

test.each(['client', 'recipes', 'testing', 'server'])('the first example in the README of %s runs', async (name) => {
  const [, code] = /```js\n([^]*?)```/.exec(read(application, 'node_modules/@corral', name, 'README.md'))!;
  writeFileSync(join(application, `${name}.mjs`), code.replace('127.0.0.1:2181', dev.address));
  await node(application, `${name}.mjs`);
});

test('the first ensemble of a process loads a few files and no library', async () => {
  const loaded =
    (await node(application, '--import', './list-modules.mjs', 'ensemble.mjs')).match(/node_modules\/.*/g) ?? [];
  expect(loaded.length > 0 && loaded.length <= 20, loaded.join(' ')).toBe(true);
  expect(
    loaded.filter((path) => !path.includes('/@corral/')),
    'libraries',
  ).toEqual([]);
});
