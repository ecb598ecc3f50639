// Every place where the repository states its version.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** Files other than manifests, each with the text that precedes the version. */
const mentions = [
  ['packages/cli/src/lib/version.ts', "version = '"],
  ['packages/platform/src/version.ts', "corralVersion = '"],
  ['docs/reference/openapi.json', '"version": "'],
  ['deploy/helm/corral/Chart.yaml', 'version: '],
  ['deploy/helm/corral/Chart.yaml', 'appVersion: '],
  ['deploy/compose.yaml', 'corral:'],
  ['deploy/Dockerfile', 'corral:'],
  ['docs/guide/operate/image.md', 'corral:'],
  ['docs/guide/operate/image.zh-CN.md', 'corral:'],
];

/** @param {Record<string, Record<string, string> | string>} manifest @param {string} version */
function setVersion(manifest, version) {
  manifest['version'] = version;
  for (const ranges of [manifest['dependencies'], manifest['devDependencies']])
    if (typeof ranges === 'object')
      for (const name of Object.keys(ranges)) if (name.startsWith('@corral/')) ranges[name] = version;
}

/**
 * The new text of each file that states the version, by path. Writes nothing. Throws if a file lacks the current version.
 * @param {string} root
 * @param {string} version
 * @returns {Map<string, string>}
 */
export function filesAt(root, version) {
  /** @param {string} path */
  const read = (path) => readFileSync(join(root, path), 'utf8');
  const files = new Map();
  const current = JSON.parse(read('package.json')).version;
  for (const [path, before] of mentions) {
    if (!read(path).includes(before + current))
      throw new Error(`${path} must have the version of package.json, ${current}`);
    files.set(path, (files.get(path) ?? read(path)).replaceAll(before + current, before + version));
  }
  const lock = { ...JSON.parse(read('package-lock.json')), version };
  for (const folder of Object.keys(lock.packages).filter((place) => !place.includes('node_modules'))) {
    const path = join(folder, 'package.json');
    const manifest = JSON.parse(read(path));
    setVersion(manifest, version);
    setVersion(lock.packages[folder], version);
    files.set(path, `${JSON.stringify(manifest, null, 2)}\n`);
  }
  return files.set('package-lock.json', `${JSON.stringify(lock, null, 2)}\n`);
}
