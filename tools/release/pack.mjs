// Stages each published package in its own directory and packs the tarballs. Needs a build.

import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { tmpdir } from 'node:os';
import { join, posix } from 'node:path';
import { npmCommand } from '../npm.mjs';
import { bundle, commonJsInputOf, inputOf } from './bundle.mjs';
import { inWorkspace, manifestOf, packageOf, published, root } from './packages.mjs';
import { copyTypes } from './types.mjs';

/** @typedef {import('./packages.mjs').Published} Published */
/** @typedef {import('./packages.mjs').Release} Release */

/**
 * The published README: adds the install command, and points links at this version's tag.
 * @param {Published} row
 * @param {Release} release
 */
export function readmeOf({ name, install }, { version, repository }) {
  return readFileSync(inWorkspace(name, 'README.md'), 'utf8')
    .replace('\n```', `\n\`\`\`sh\nnpm install ${install}@corral/${name}\n\`\`\`\n\n\`\`\``)
    .replaceAll(/\[([^\]]+)\]\((\.[^)]+)\)/g, (_, text, link) => {
      const path = posix.join('packages', name, link);
      return repository === undefined ? `${text} (\`${path}\`)` : `[${text}](${repository}/blob/v${version}/${path})`;
    });
}

/** @param {Published} row @param {Release} release @param {string} folder */
async function stage(row, release, folder) {
  const contents = { ...row, input: inputOf(row), commonJs: commonJsInputOf(row) };
  const { workspaces, imports } = await bundle(contents, release.version, folder);
  const manifest = manifestOf(row, release, workspaces);
  const declared = { ...manifest.dependencies, ...manifest.peerDependencies };
  for (const specifier of [...imports, ...copyTypes(row, folder)])
    if (!isBuiltin(specifier) && !Object.hasOwn(declared, packageOf(specifier)))
      throw new Error(
        `${manifest.name} imports ${specifier}: add it to the dependencies of the workspace that uses it`,
      );
  cpSync(join(root, 'LICENSE'), join(folder, 'LICENSE'));
  writeFileSync(join(folder, 'README.md'), readmeOf(row, release));
  writeFileSync(join(folder, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`);
  if (release.npmScope !== undefined) moveToScope(folder, release.npmScope);
}

/** The packages name each other in manifests, imports, types and READMEs. @param {string} folder @param {string} scope */
function moveToScope(folder, scope) {
  for (const name of readdirSync(folder, { recursive: true, encoding: 'utf8' })) {
    if (name.startsWith('console') || !/\.([cm]?[jt]s|json|md)$/.test(name)) continue;
    const file = join(folder, name);
    writeFileSync(file, readFileSync(file, 'utf8').replaceAll('@corral/', `${scope}/`));
  }
}

/**
 * Makes all tarballs in `target`, in place of earlier ones.
 * @param {Release} release
 * @param {string} target
 */
export async function pack(release, target) {
  const work = mkdtempSync(join(tmpdir(), 'corral-pack-'));
  try {
    for (const row of published) await stage(row, release, join(work, row.name));
    mkdirSync(target, { recursive: true });
    // The docs select the tarballs with a glob, which must not match two versions.
    const earlier = new RegExp(`^corral-(${published.map(({ name }) => name).join('|')})-[\\d.]+\\.tgz$`);
    for (const name of readdirSync(target)) if (earlier.test(name)) rmSync(join(target, name));
    const args = ['pack', '--json', '--pack-destination', target, ...published.map(({ name }) => `./${name}`)];
    // npm 11 prints an array, and npm 12 an object by name.
    /** @type {{ filename: string, size: number, unpackedSize: number, entryCount: number }[]} */
    const tarballs = Object.values(JSON.parse(execFileSync(...npmCommand(args), { cwd: work, encoding: 'utf8' })));
    for (const { filename, size, unpackedSize, entryCount } of tarballs)
      console.log(`${join(target, filename)}: ${kB(size)}, unpacked ${kB(unpackedSize)} in ${entryCount} files`);
  } finally {
    rmSync(work, { recursive: true });
  }
}

/** @param {number} bytes */
const kB = (bytes) => `${Math.round(bytes / 1000)} kB`;
