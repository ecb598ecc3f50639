// The one table of test tiers. vitest.config.ts, `.ci/run` and the hosted workflow read it. It is plain JavaScript, because
// the workflow reads it before anything is installed.

/**
 * @typedef {'quick' | 'ci' | 'full'} Tier `npm test`, `.ci/run` and `.ci/run full`. Each includes the one before it.
 * @typedef {object} Part
 * @property {Tier} tier The first tier that runs the part.
 * @property {string[]} [dirs] A vitest project of the tests in these directories. Only `full` runs a `*.full.test.ts`.
 * @property {string[]} [command] A program instead of a vitest project.
 * @property {boolean} [shared] Its files share worker processes, so that each module loads once.
 * @property {boolean} [offline] It runs in a network namespace that has only loopback.
 * @property {boolean} [alone] It measures the server, so nothing runs beside it.
 */

/** Coverage is measured only inside vitest, so it takes the tests that mostly run the product there. */
const covered = [
  'packages/',
  ...['server', 'client', 'testing', 'cli/commands'].map((dir) => `tests/integration/${dir}/`),
];

/** The parts with the longest files come first, so that all workers end together. @type {Record<string, Part>} */
export const parts = {
  unit: { tier: 'quick', dirs: ['packages', 'bench', 'tools', 'tests/harness', 'tests/repository'], shared: true },
  smoke: { tier: 'quick', dirs: ['tests/smoke'] },
  lint: { tier: 'ci', command: ['npm', 'exec', '-c', 'node tools/lint.mjs'] },
  chart: { tier: 'ci', dirs: ['tests/packaging/chart'] },
  npm: { tier: 'ci', dirs: ['tests/packaging/{npm,git}'] },
  packages: { tier: 'full', dirs: ['tests/packaging/{executable,debian,image,backup,migrate}'] },
  guest: { tier: 'full', dirs: ['tests/packaging/guest'] },
  fuzz: { tier: 'ci', dirs: ['tests/fuzz/{client,http}'] },
  // A corrupt greeting can make a server connect to any address.
  peers: { tier: 'ci', dirs: ['tests/fuzz/peer'], offline: true },
  faults: { tier: 'ci', dirs: ['tests/faults'] },
  simulation: { tier: 'ci', dirs: ['tests/simulation'] },
  differential: { tier: 'ci', dirs: ['tests/compat/{differential,configurations,installations}'] },
  apache: { tier: 'ci', dirs: ['tests/compat/{disk,mixed-ensemble,bounds,security}'] },
  clients: { tier: 'ci', dirs: ['tests/compat/{clients,recipes}'] },
  systems: { tier: 'full', dirs: ['tests/compat/systems'] },
  browser: { tier: 'ci', dirs: ['tests/browser'] },
  platforms: { tier: 'full', dirs: ['tests/platforms'] },
  bench: { tier: 'full', dirs: ['tests/bench'] },
  releases: { tier: 'ci', dirs: ['tests/compat/releases'] },
  integration: { tier: 'ci', dirs: ['tests/integration', 'examples'], shared: true },
  limits: { tier: 'ci', dirs: ['tests/fuzz/limits'], alone: true },
  coverage: {
    tier: 'full',
    command: ['node', 'tools/test.mjs', '--coverage', ...covered],
  },
};

/** @type {Tier[]} */
const tiers = ['quick', 'ci', 'full'];

/** @param {Tier} tier */
export const partsOf = (tier) =>
  Object.keys(parts).filter((name) => tiers.indexOf(parts[name].tier) <= tiers.indexOf(tier));
