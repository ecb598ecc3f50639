// Bundles the console into packages/console/dist/ui, and the explorer for other sites into dist/explorer, unless the bundles are
// newer than all their inputs. --server skips the explorer.

import { spawnSync } from 'node:child_process';
import { readdirSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));
const folder = join(root, 'packages', 'console');
const bundles = [
  ['console', 'vite.config.ts', 'ui/index.html'],
  ['explorer', 'vite.explorer.config.ts', 'explorer/explorer.js'],
];
const inputs = [
  'package-lock.json',
  ...['console', 'shell', 'text', 'recipes', 'client', 'sim', 'core', 'protocol'].map((name) => `packages/${name}`),
];

/** The newest mtime of a file or directory tree; 0 if it is missing. @param {string} path @returns {number} */
function changed(path) {
  const found = statSync(path, { throwIfNoEntry: false });
  if (!found?.isDirectory()) return found?.mtimeMs ?? 0;
  const names = readdirSync(path).filter((name) => !/^(dist|node_modules|test-data)$|\.test\.ts$/.test(name));
  // A directory's time shows a deleted file, but that of a package also changes with the build's own output.
  return Math.max(
    names.includes('package.json') ? 0 : found.mtimeMs,
    ...names.map((name) => changed(join(path, name))),
  );
}

const newest = Math.max(...inputs.map((input) => changed(join(root, input))));
const vite = join(root, 'node_modules', 'vite', 'bin', 'vite.js');
for (const [name, config, file] of process.argv.includes('--server') ? bundles.slice(0, 1) : bundles) {
  const product = join(folder, 'dist', file);
  if (changed(product) >= newest) continue;
  console.log(`Bundling the ${name} ...`);
  if (spawnSync(process.execPath, [vite, 'build', '--config', config], { cwd: folder, stdio: 'inherit' }).status === 0)
    continue;
  rmSync(product, { force: true });
  process.exit(1);
}
