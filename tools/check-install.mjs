// The `postinstall` script. A package manager builds nothing when it installs a source archive, and would report success.

import { existsSync } from 'node:fs';

const isDependency = new URL('../..', import.meta.url).pathname.endsWith('/node_modules/');
if (
  isDependency &&
  !existsSync(new URL('../dist/built-only-with-install-scripts-enabled/dist/main.js', import.meta.url))
) {
  console.error(`Corral was installed without its code, because the package manager did not build it.
Run "npm pack --allow-git=all URL" with Corral's git URL, and install the resulting tarball.`);
  process.exitCode = 1;
}
