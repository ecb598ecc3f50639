// The package `corral`, which is installed from a git URL. One URL gives one package, so the five published packages are its
// subpaths. They are bundled together and share one copy of every class.

import { readdirSync, rmSync } from 'node:fs';
import { join, posix } from 'node:path';
import { bundle, commonJsInputOf, inputOf } from './bundle.mjs';
import { exportsOf, inWorkspace, librariesOf, published, root, typePathsOf, workspaceManifest } from './packages.mjs';
import { copyTypes } from './types.mjs';

/** With scripts disabled, no code of ours runs, so the path in "Cannot find module" has to name the cause. */
const output = 'dist/built-only-with-install-scripts-enabled';

/** npm reads package.json before it builds, so these fields are committed there. A test compares them. */
export function rootFields() {
  const subpaths = published.flatMap((row) =>
    Object.entries(exportsOf(row, `./${output}`, `${row.name}-`)).map(([entry, files]) => [
      `./${posix.join(row.name, entry)}`,
      files,
    ]),
  );
  return {
    // Yarn 1 does not add the files of `bin` by itself.
    files: [output, 'tools/check-install.mjs', 'tools/corral.mjs', 'tools/zkCli.mjs', 'tools/zkServer.mjs'],
    typesVersions: { '*': Object.fromEntries(published.flatMap((row) => typePathsOf(row, `./${output}`, row.name))) },
    exports: { ...Object.fromEntries(subpaths), './package.json': './package.json' },
    dependencies: librariesOf(readdirSync(inWorkspace('')).filter((name) => !name.includes('.'))),
  };
}

/** Needs the compiled workspaces and the console. */
export async function buildRootPackage() {
  const dir = join(root, output);
  rmSync(dir, { recursive: true, force: true });
  const input = Object.assign({}, ...published.map((row) => inputOf(row, `${row.name}-`)));
  const commonJs = Object.assign({}, ...published.map((row) => commonJsInputOf(row, `${row.name}-`)));
  await bundle({ input, commonJs }, workspaceManifest('cli').version, dir);
  for (const row of published) copyTypes({ ...row, sharesClient: false }, dir);
}
