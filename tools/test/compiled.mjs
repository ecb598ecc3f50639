// A vite plugin that leads a test's imports to the compiled packages, which Node then loads itself. Vite's own loader
// reads every import through a getter, which slows the core down.

import { existsSync, readFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

const packages = fileURLToPath(new URL('../../packages/', import.meta.url)).replaceAll('\\', '/');

/** The source file that an import names, if it may be one of ours. @param {string} name @param {string} importer */
function sourceOf(name, importer) {
  if (name.startsWith('.')) return resolve(dirname(importer), name);
  const [, folder, entry] = /^@corral\/([\w-]+)(.*)/.exec(name) ?? [];
  if (folder === undefined) return undefined;
  const { exports } = JSON.parse(readFileSync(`${packages}${folder}/package.json`, 'utf8'));
  const source = exports?.[`.${entry}`]?.['corral-source'];
  return source && resolve(packages, folder, source);
}

/** @param {readonly string[]} exceptions Packages that stay source. */
export const compiledPackages = (exceptions) => ({
  name: 'compiled-packages',
  enforce: /** @type {const} */ ('pre'),
  /** @param {string} name */
  resolveId(name, importer = '') {
    const source = sourceOf(name, importer)?.replaceAll('\\', '/');
    if (!source?.startsWith(packages)) return undefined;
    const [, folder, path] = /^([\w-]+)\/src\/(.*)\.ts$/.exec(source.slice(packages.length)) ?? [];
    if (folder === undefined || !existsSync(source)) return undefined;
    const compiled = `${packages}${folder}/dist/${path}.js`;
    // Test doubles and the console are not compiled.
    return !exceptions.includes(folder) && existsSync(compiled) ? compiled : source;
  },
});
