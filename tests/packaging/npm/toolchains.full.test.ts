// The tarballs with other tools than npm, Node and vitest.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { root } from '../../harness/places.ts';
import { emptyProject, node, npm } from './project.ts';
import { packages, packed } from './tarballs.ts';
import { expectInstall, packageManagers, runTool, writePrograms } from './toolchains.ts';

const tarball = packed();

describe.each(packageManagers)('%s', (manager) => {
  const dir = emptyProject();
  test('installs the tarballs', () => expectInstall(manager, dir, '@corral/', packages.map(tarball)));
});

test.each(packages.filter((name) => name !== 'cli'))('@arethetypeswrong/cli finds no problem in %s', async (name) => {
  // These two entries are ES modules only.
  const flags = ['--exclude-entrypoints', 'vitest'];
  await runTool('attw', root, [tarball(name), '--no-definitely-typed', ...flags]);
});

describe('an installed project', () => {
  const dir = emptyProject();
  beforeAll(async () => {
    await npm(dir, 'install', ...packages.map(tarball));
    writePrograms(dir, '@corral/');
  });

  test.each(['both.mjs', 'service.mjs'])('runs %s on Bun and Deno', async (program) => {
    expect(await runTool('Bun', dir, ['--no-install', program])).toMatch(/^ok$/m);
    expect(await runTool('Deno', dir, ['run', '--allow-all', program])).toMatch(/^ok$/m);
  });

  test.each(['jest', 'Jest 29'] as const)('runs %s with its defaults, and with ES modules', async (jest) => {
    expect(await runTool(jest, dir, ['__tests__/kit'])).toMatch(/Tests: +3 passed/);
    const env = { NODE_OPTIONS: '--experimental-vm-modules' };
    expect(await runTool(jest, dir, ['--testMatch', '**/__tests__/modules.mjs'], env)).toMatch(/Tests: +2 passed/);
  });

  test('compiles with "module": "commonjs"', async () => {
    const typeRoots = [join(root, 'node_modules/@types')];
    const compilerOptions = {
      module: 'commonjs',
      target: 'es2021',
      strict: true,
      skipLibCheck: true,
      types: ['node'],
      typeRoots,
    };
    writeFileSync(join(dir, 'check.json'), JSON.stringify({ compilerOptions, files: ['all.cts'] }));
    await runTool('TypeScript 5', dir, ['-p', 'check.json']);
    await node(dir, 'all.cjs');
  });

  test.each([
    ['esm', 'out.mjs'],
    ['cjs', 'out.cjs'],
  ])('is bundled as %s with one copy of each class', async (format, file) => {
    await runTool('esbuild', dir, [
      'both.mjs',
      '--bundle',
      '--platform=node',
      `--format=${format}`,
      `--outfile=${file}`,
    ]);
    expect(await node(dir, file)).toBe('ok\n');
  });

  test.each(['service.cjs', 'service.mjs'])('runs the test kit in a CommonJS bundle of %s', async (program) => {
    await runTool('esbuild', dir, [program, '--bundle', '--platform=node', '--format=cjs', '--outfile=kit.cjs']);
    expect(await node(dir, 'kit.cjs')).toMatch(/^ok$/m);
  });
});
