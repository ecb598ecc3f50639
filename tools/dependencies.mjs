// Checks that every runtime dependency, direct or transitive, is in allowed-dependencies.txt, so that none is added
// without review, and that no range of ours makes npm install many copies of one. With --sbom, prints them as a
// CycloneDX bill of materials.

import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { packages, runtimePlaces } from './dependencies/shipped.mjs';
import { npmCommand } from './npm.mjs';

const shipped = [...runtimePlaces].map((place) => ({
  name: place.replace(/.*node_modules\//, ''),
  ...packages[place],
}));
const foreign = shipped.filter(({ name }) => !name.startsWith('@corral/'));
const allowed = readFileSync(new URL('allowed-dependencies.txt', import.meta.url), 'utf8')
  .trim()
  .split('\n');

/** koffi's script only compiles the addon where no prebuilt one loads. It works with --ignore-scripts too. */
const reviewedScripts = ['koffi'];

const problems = [
  ...foreign.filter(({ name }) => !allowed.includes(name)).map(({ name }) => `${name} is not allowed`),
  ...foreign
    .filter((one) => one.hasInstallScript && !reviewedScripts.includes(one.name))
    .map(({ name }) => `${name} runs a script when it is installed`),
  ...allowed.filter((name) => !foreign.some((one) => one.name === name)).map((name) => `${name} is not used any more`),
];
for (const problem of new Set(problems)) console.error(`tools/allowed-dependencies.txt: ${problem}`);

// Our copy takes the top of node_modules. Once the others need a version beyond our range, each gets a copy of its own.
// The lock file hides that, because it keeps them all at versions that agree.
const narrow = Object.entries(packages[''].dependencies).flatMap(([name, range]) => {
  const others = foreign.filter(({ dependencies }) => dependencies?.[name]?.startsWith('^'));
  if (range.startsWith('^') || others.length < 2) return [];
  return [`${name} needs a caret range, not ${range}: ${others.length} packages may each install a newer copy`];
});
for (const problem of narrow) console.error(`package.json: ${problem}`);
process.exitCode = problems.length + narrow.length === 0 ? 0 : 1;

if (process.argv.includes('--sbom')) {
  const args = ['sbom', '--sbom-format', 'cyclonedx', '--package-lock-only'];
  /** @type {{ components: { 'bom-ref': string }[], dependencies: { ref: string, dependsOn: string[] }[] }} */
  const bom = JSON.parse(execFileSync(...npmCommand(args), { encoding: 'utf8', maxBuffer: 1 << 26 }));
  const refs = new Set([packages[''], ...shipped].map(({ name, version }) => `${name}@${version}`));
  const components = bom.components.filter((one) => refs.has(one['bom-ref']));
  const dependencies = bom.dependencies
    .filter(({ ref }) => refs.has(ref))
    .map(({ ref, dependsOn }) => ({ ref, dependsOn: dependsOn.filter((other) => refs.has(other)) }));
  console.log(JSON.stringify({ ...bom, components, dependencies }, null, 2));
}
