// Package managers link packages. Each must load once, or `instanceof` fails between its copies.

import { mkdirSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { startServer } from '@corral/server';
import { expect, test } from 'vitest';
import { tempDir } from '../../harness/scoped.ts';

test('the sockets of a server do not keep Node from resolving symlinks', async () => {
  const dir = realpathSync(tempDir());
  mkdirSync(join(dir, 'package'));
  writeFileSync(join(dir, 'package/index.js'), '');
  symlinkSync('package', join(dir, 'link'));
  const { resolve } = createRequire(join(dir, 'main.js'));
  const real = resolve('./package/index.js');
  const server = await startServer({ dataDir: join(dir, 'data'), clientPort: 0, 'admin.serverPort': 0 });
  await server.stop();
  expect(resolve('./link/index.js')).toBe(real);
});
