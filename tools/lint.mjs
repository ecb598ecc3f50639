// `npm run lint`: runs every check that reads the sources without running them, with one line each. The output of a
// check appears only when it fails; the others still run. Arguments select checks: npm run lint -- format imports.

import { spawnSync } from 'node:child_process';

/** The build has checked the types of the other packages. */
const uncompiled = ['packages/console', 'packages/site/src/browser', 'examples', 'tools', 'bench'];

/** @type {Record<string, string>} */
const checks = {
  code: 'oxlint && node tools/tidy.mjs',
  format: 'oxfmt --check',
  imports: 'depcruise packages bench tests tools',
  unused: 'knip',
  dependencies: 'node tools/dependencies.mjs',
  types: uncompiled.map((project) => `node node_modules/typescript7/bin/tsc -p ${project}`).join(' && '),
  reference: ['reference', 'pictures', 'api-reports'].map((tool) => `node tools/${tool}.mjs --check`).join(' && '),
};

const chosen = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(checks);
const unknown = chosen.filter((name) => !Object.hasOwn(checks, name));
if (unknown.length > 0) {
  console.error(`no such check: ${unknown.join(', ')}; there are ${Object.keys(checks).join(', ')}`);
  process.exit(2);
}
for (const name of chosen) {
  const begun = performance.now();
  const { status, stdout, stderr } = spawnSync(checks[name], { shell: true, encoding: 'utf8', maxBuffer: Infinity });
  console.log(`lint ${name}: ${status === 0 ? 'ok' : 'FAILED'}, ${Math.round((performance.now() - begun) / 1000)} s`);
  if (status === 0) continue;
  console.log(stdout + stderr);
  process.exitCode = 1;
}
