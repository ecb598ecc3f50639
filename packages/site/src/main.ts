// `npm run site [-- DIRECTORY]`: builds the documentation as static pages, by default into dist/site.
//
// The site must work from local files, for which the usual generators need a server.

import { join, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { bundleScripts } from './build/scripts.ts';
import { SiteError, makeSite, writeSite } from './build/site.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const directory = resolve(process.argv[2] ?? join(root, 'dist', 'site'));

try {
  const files = makeSite(root, await bundleScripts(join(root, 'packages', 'site')));
  writeSite(files, directory);
  console.log(`${files.size} files, no dead links. Open ${pathToFileURL(join(directory, 'index.html')).href}`);
} catch (error) {
  if (!(error instanceof SiteError)) throw error;
  console.error(error.message);
  process.exitCode = 1;
}
