// Copies the declarations reachable from a package's entries, from all workspaces, into its types/. They stay separate
// files: rolled up entry by entry, `Client` of '@corral/client' and of '@corral/client/core' would be two different classes.
// For the same reason they exist once, as CommonJS, and the entries for `import` re-export them.

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { hasCommonJs, inWorkspace, isInside, packageOf, workspaceManifest } from './packages.mjs';

/** The compiler writes each import on one line. Lines of docstrings begin with a slash or a star. */
const codeLines = /^ *[^ */\n].*$/gm;
const specifiers = /(?<=\bfrom |^import |\bimport\()(['"])(.+?)\1/g;

/** The path of an entry below types/, such as `client/core.d.ts`. @param {string} specifier */
function placeOfEntry(specifier) {
  const name = packageOf(specifier).slice('@corral/'.length);
  const entry = `.${specifier.slice(packageOf(specifier).length)}`;
  return posix.join(name, posix.relative('dist', workspaceManifest(name).exports[entry].types));
}

/**
 * @param {import('./packages.mjs').Published} row
 * @param {string} folder
 * @returns {Set<string>} The external imports.
 */
export function copyTypes(row, folder) {
  const imports = new Set();
  const places = new Set(row.entries.map((entry) => placeOfEntry(posix.join('@corral', row.name, entry))));
  for (const place of places) {
    /** @param {string} whole @param {string} _quote @param {string} specifier */
    const follow = (whole, _quote, specifier) => {
      if (!isInside(row, specifier)) {
        imports.add(specifier);
        return whole;
      }
      const target = specifier.startsWith('.')
        ? posix.join(place, '..', specifier.replace(/\.[jt]s$/, '.d.ts'))
        : placeOfEntry(specifier);
      places.add(target);
      return `'./${posix.relative(posix.dirname(place), target).replace(/\.d\.ts$/, '.js')}'`.replace('./../', '../');
    };
    const [name, ...path] = place.split('/');
    const text = readFileSync(inWorkspace(name, 'dist', ...path), 'utf8').replace(/^\/\/# sourceMappingURL=.*$/m, '');
    mkdirSync(join(folder, 'types', place, '..'), { recursive: true });
    writeFileSync(
      join(folder, 'types', place),
      text.replaceAll(codeLines, (line) => line.replaceAll(specifiers, follow)),
    );
  }
  if (places.size > 0) writeFileSync(join(folder, 'types', 'package.json'), '{ "type": "commonjs" }\n');
  for (const entry of row.entries) {
    const place = placeOfEntry(posix.join('@corral', row.name, entry));
    const file = join(folder, 'types', place);
    const reexport = `export * from './${posix.basename(place, '.d.ts')}.js';\n`;
    writeFileSync(file.replace(/ts$/, 'mts'), hasCommonJs(entry) ? reexport : readFileSync(file));
  }
  return imports;
}
