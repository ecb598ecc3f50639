// Bundles the compiled code of a clone: the command, so that it starts quickly, and the libraries as CommonJS, for a
// project that links to them and tests with Jest.

import { mkdirSync, readdirSync, renameSync, rmdirSync, statSync, writeFileSync } from 'node:fs';
import { inWorkspace, published, workspaceManifest } from './release/packages.mjs';

/** @param {string} path */
const modified = (path) => statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0;

const workspaces = readdirSync(inWorkspace('')).filter((name) => !name.includes('.'));
const compiled = Math.max(...workspaces.map((name) => modified(inWorkspace(name, 'dist', '.tsbuildinfo'))));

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
