// Bundles the compiled code of a clone: the command, so that it starts quickly, and the libraries as CommonJS, for a
// project that links to them and tests with Jest.

import { mkdirSync, readFileSync, readdirSync, renameSync, rmdirSync, statSync, writeFileSync } from 'node:fs';
import { buildIdOf, withBuildId } from './release/build-id.mjs';
import { inWorkspace, published, root, workspaceManifest } from './release/packages.mjs';

/** @param {string} path */
const modified = (path) => statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0;

// The packages are made from the compiled files, so they get the build id too.
const versionFiles = [inWorkspace('cli', 'dist/lib/version.js'), inWorkspace('platform', 'dist/version.js')];
const id = buildIdOf(root);
for (const file of versionFiles) {
  const code = readFileSync(file, 'utf8');
  if (withBuildId(code, id) !== code) writeFileSync(file, withBuildId(code, id));
}

const workspaces = readdirSync(inWorkspace('')).filter((name) => !name.includes('.'));
const inputs = [...versionFiles, ...workspaces.map((name) => inWorkspace(name, 'dist', '.tsbuildinfo'))];
const compiled = Math.max(...inputs.map(modified));

for (const row of published) {
  const { bin, exports } = workspaceManifest(row.name);
  if (!bin && !exports['.'].require) continue;
  const dir = inWorkspace(row.name, 'dist', bin ? 'bundle' : 'commonjs');
  const stamp = `${dir}/.complete`;
  if (modified(stamp) > compiled) continue;
  const { bundleInClone } = await import('./release/bundle.mjs');
  // Old chunks stay and each file is replaced atomically, because a running server loads chunks on demand.
  const fresh = `${dir}.${process.pid}`;
  await bundleInClone(row, fresh);
  mkdirSync(dir, { recursive: true });
  for (const name of readdirSync(fresh)) renameSync(`${fresh}/${name}`, `${dir}/${name}`);
  rmdirSync(fresh);
  writeFileSync(stamp, '');
}
