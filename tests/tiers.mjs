// The one table of the commands that run tests, and of their parts. vitest.config.ts, `.ci/run` and the hosted workflows
// read it. It is plain JavaScript, because the workflows read it before anything is installed.

/**
 * @typedef {'quick' | 'ci' | 'release' | 'platforms' | 'soak'} Tier `npm test`, `.ci/run`, and `.ci/run TIER`.
 *
 * @typedef {object} Command
 * @property {Tier[]} tiers It runs their parts.
 * @property {Record<string, string>} env The size of its tests; see harness/tier.ts.
 * @property {boolean} [isGate] Its parts share vitest processes, so that no core waits for the last file of a part.
 * @property {boolean} [drawsSeed] Otherwise the seed is 1.
 *
 * @typedef {'waits' | 'computes' | 'guest' | 'alone'} Lane How a part uses the machine; see tools/test/schedule.mjs.
 *
 * @typedef {object} Part
 * @property {Tier[]} tiers
 * @property {Lane} [lane] By default, `waits`.
 * @property {string[]} [paths] Prefixes of its test files. A file belongs to the part with the longest one.
 * @property {string[]} [command] A program instead of a vitest project.
 * @property {string[]} [reads] Prefixes of the docs and the other parts' tests that it checks; see tools/test/inputs.mjs.
 * @property {string[]} [mocked] Packages that load as source, because tests replace modules in them.
 * @property {boolean} [shared] Its files share worker processes, so that each module loads once.
 * @property {boolean} [offline] It runs in a network namespace that has only loopback.
 */

const long = { TIER: 'full', LONG: '1' };

/** @type {Record<string, Command>} */
export const commands = {
  ci: { tiers: ['quick', 'ci'], env: { TIER: 'ci' }, isGate: true },
  release: { tiers: ['quick', 'ci', 'release'], env: { TIER: 'full' }, isGate: true },
  platforms: { tiers: ['platforms'], env: long },
  soak: { tiers: ['soak'], env: long, drawsSeed: true },
  full: { tiers: ['quick', 'ci', 'release', 'platforms', 'soak'], env: long, drawsSeed: true },
};

/** @param {string} dir @param {string} names */
const under = (dir, names) => names.split(' ').map((name) => `${dir}/${name}`);

const everything = [''];
const docs = ['docs/', 'README'];
const imagePage = 'docs/guide/operate/image.md';
const installPage = 'docs/guide/operate/install.md';
const kubernetesPage = 'docs/guide/operate/kubernetes.md';
/** Coverage is measured only inside vitest, so it takes the tests that mostly run the product there. */
const covered = ['packages/', ...under('tests/integration', 'server/ client/ testing/ cli/commands/')];

/** @param {string} prefix @param {string[]} [reads] @returns {Part} */
const guest = (prefix, reads = []) => ({
  tiers: ['platforms'],
  lane: 'guest',
  paths: [`tests/packaging/guest/${prefix}`],
  reads,
});

/** Repeats tests of other parts with ZooKeeper 3.10 as their Apache. @param {Tier} tier @param {string[]} paths @returns {Part} */
const on310 = (tier, paths) => ({
  tiers: [tier],
  command: ['env', 'APACHE=apache310', 'node', 'tools/test.mjs', ...paths],
  reads: paths,
});

/** The packages that make up a server. */
export const serverPackages =
  'platform config security authority storage history admin-client member doctor admin server'.split(' ');

/** In each lane, the parts with the longest files come first, so that all workers end together. @type {Record<string, Part>} */
export const parts = {
  smoke: { tiers: ['quick'], paths: ['tests/smoke/'] },
  unit: {
    tiers: ['quick', 'soak'],
    paths: ['packages/', 'bench/', 'tools/', 'tests/harness/'],
    // On Windows, tests/harness/setup.ts replaces node:path for some of them.
    mocked: process.platform === 'win32' ? [...serverPackages, 'cli'] : [],
    shared: true,
  },
  // Not `shared`: a module that one file has replaced would stay replaced for the next.
  'unit-mocks': {
    tiers: ['quick'],
    paths: [
      ...under('packages/cli/src', 'admin-client/ commands/cluster/reconfigure. installation/plain-server.'),
      ...under('packages/cli/src', 'commands/console/members.'),
      ...under('packages/storage/src', 'node-files. node-storage.'),
      ...under('packages/doctor/src', 'config/review-reconfig. ensemble/roll-call.'),
      'packages/platform/src/os/os.',
      'packages/console/src/explorer/narration.',
      ...under('bench', 'generator/etcd/load-etcd. generator/generator. suites/compare/measure.'),
    ],
    mocked: [...serverPackages, 'cli'],
  },
  repository: { tiers: ['quick'], paths: ['tests/repository/'], reads: everything, shared: true },

  lint: { tiers: ['ci'], lane: 'computes', command: ['npm', 'exec', '-c', 'node tools/lint.mjs'], reads: everything },
  'simulation-seeds': { tiers: ['ci', 'soak'], lane: 'computes', paths: ['tests/simulation/campaign/campaign.'] },
  interleaving: {
    tiers: ['ci', 'soak'],
    lane: 'computes',
    paths: ['tests/interleaving/'],
    reads: ['tests/simulation/mutants/'],
  },
  'simulation-starts': { tiers: ['ci', 'soak'], lane: 'computes', paths: ['tests/simulation/starts/'], shared: true },
  simulation: {
    tiers: ['ci', 'soak'],
    lane: 'computes',
    paths: [
      'tests/simulation/',
      ...under('packages/sim', 'test/ src/run/ src/lab/ src/clients/'),
      ...under('packages/core/src/engine', 'edited-members. committed-data.'),
      'packages/console/src/explorer/lessons/',
    ],
    shared: true,
  },

  'differential-configurations': { tiers: ['ci', 'soak'], paths: ['tests/compat/configurations/'] },
  systems: { tiers: ['release'], paths: ['tests/compat/systems/'] },
  'systems-applications': { tiers: ['release'], paths: under('tests/compat/systems', 'restore/ discovery/') },
  'bad-days': { tiers: ['release'], paths: ['tests/compat/bad-days/'] },
  manual: { tiers: ['release'], paths: ['tests/integration/manual/'], reads: ['docs/guide/operate/'] },
  releases: {
    tiers: ['ci'],
    paths: ['tests/compat/releases/'],
    reads: ['docs/reference/', 'changes/', 'CHANGELOG.md'],
  },
  chart: { tiers: ['release'], paths: ['tests/packaging/chart/'], reads: [kubernetesPage] },
  alerts: { tiers: ['ci'], paths: ['tests/packaging/monitoring/'] },
  npm: { tiers: ['release'], paths: ['tests/packaging/npm/'] },
  packages: {
    tiers: ['release', 'platforms'],
    paths: under('tests/packaging', 'executable/ debian/ image/'),
    reads: [imagePage],
  },
  'packages-data': { tiers: ['release', 'platforms'], paths: under('tests/packaging', 'backup/ migrate/') },
  differential: { tiers: ['ci', 'soak'], paths: under('tests/compat', 'differential/ installations/') },
  apache: { tiers: ['ci'], paths: under('tests/compat', 'disk/ bounds/ security/') },
  'apache-mixed': { tiers: ['ci', 'soak'], paths: ['tests/compat/mixed-ensemble/'] },
  'apache-310': on310(
    'release',
    under('tests/compat', 'mixed-ensemble/rolling. disk/exchange. security/logins. clients/corral/client.'),
  ),
  'apache-310-all': on310('soak', [
    ...under('tests/compat', 'mixed-ensemble/ disk/ security/ differential/standalone.'),
    ...under('tests/compat/clients', 'clients. corral/ refusals/ shell/'),
    ...under('tests/packaging/migrate', 'open. closed.'),
    ...under('tests', 'integration/cli/history/processes. browser/remote/releases.'),
  ]),
  clients: { tiers: ['release'], paths: under('tests/compat', 'clients/ recipes/') },
  browser: { tiers: ['ci'], paths: ['tests/browser/'] },
  'browser-remote': { tiers: ['release'], paths: ['tests/browser/remote/'] },
  'browser-site': { tiers: ['release'], paths: under('tests/browser', 'site. api-pages.'), reads: docs },
  faults: { tiers: ['ci', 'soak'], paths: ['tests/faults/'] },
  docs: { tiers: ['ci'], paths: ['tests/integration/docs/', 'packages/site/'], reads: docs, shared: true },
  integration: {
    tiers: ['ci', 'soak'],
    paths: ['tests/integration/', 'tests/fuzz/client/bad-input.', 'examples/'],
    shared: true,
  },
  fuzz: { tiers: ['soak'], paths: under('tests/fuzz', 'client/ http/') },
  bench: { tiers: ['soak'], paths: ['tests/bench/'] },
  'integration-calls': { tiers: ['ci', 'soak'], paths: ['tests/integration/recipes/lifecycle/calls.'] },
  // Larger campaigns would cover the same lines.
  coverage: {
    tiers: ['soak'],
    command: ['env', 'TIER=ci', 'node', 'tools/test.mjs', '--coverage', ...covered],
    reads: covered,
  },

  platforms: { tiers: ['platforms'], paths: ['tests/platforms/'] },
  'chart-quorum': { tiers: ['platforms'], paths: under('tests/packaging/chart', 'quorum. restarts.') },
  'chart-operation': { tiers: ['platforms'], paths: ['tests/packaging/chart/operation.'], reads: [kubernetesPage] },
  'chart-scaling': { tiers: ['platforms'], paths: under('tests/packaging/chart', 'scaling. manifest.') },
  'npm-git': { tiers: ['platforms'], paths: ['tests/packaging/git/'] },
  'npm-versions': { tiers: ['platforms'], paths: ['tests/packaging/npm-versions/'], reads: [installPage] },
  'npm-versions-git': { tiers: ['platforms'], paths: ['tests/packaging/npm-versions/git-url.'], reads: [installPage] },
  'npm-toolchains': { tiers: ['platforms'], paths: ['tests/packaging/npm/toolchains.'] },
  rehearsal: { tiers: ['platforms'], paths: under('tests/packaging', 'release/ npm/dry-run.') },

  'guest-power': guest('power.'),
  'guest-kubelet': guest('containers/kubelet/', [kubernetesPage]),
  'guest-kubelet-update': guest('containers/kubelet/update.', [kubernetesPage]),
  'guest-docker': guest('containers/docker.', [imagePage]),
  'guest-snap': guest('snap.'),
  guest: guest(''),

  'guest-ensemble': { ...guest('ensemble/'), lane: 'alone' },
  timing: {
    tiers: ['release', 'soak'],
    lane: 'alone',
    paths: ['tests/integration/timing/', ...under('tests/faults', 'handover. partition/ lost-member/patience.')],
  },
  'timing-recipes': { tiers: ['soak'], lane: 'alone', paths: under('tests/faults', 'soak/ queue/') },
  // The explorer gives its simulator one minute, in which a test lets it run to its limit of events.
  'browser-explorer': { tiers: ['release'], lane: 'alone', paths: ['tests/browser/explorer.'] },
  'browser-verdicts': { tiers: ['release'], lane: 'alone', paths: ['tests/browser/verdicts/'] },
  'lost-leader': { tiers: ['ci', 'soak'], lane: 'alone', paths: ['tests/faults/lost-member/lost-leader.'] },
  limits: { tiers: ['ci'], lane: 'alone', paths: ['tests/fuzz/limits/'] },
  memory: { tiers: ['soak'], lane: 'alone', paths: under('tests/faults', 'full-tree. leak. memory/pairs.') },
  'apache-aged': { tiers: ['soak'], lane: 'alone', paths: ['tests/compat/aged/'] },
  // A corrupt greeting can make a server connect to any address.
  peers: { tiers: ['soak'], lane: 'alone', paths: ['tests/fuzz/peer/'], offline: true },
};

/** @param {Tier[]} tiers */
export const partsOf = (...tiers) =>
  Object.keys(parts).filter((name) => parts[name].tiers.some((tier) => tiers.includes(tier)));

/** @param {string} part @returns {Lane | 'quick'} */
export const laneOf = (part) => (parts[part].tiers.includes('quick') ? 'quick' : (parts[part].lane ?? 'waits'));

/** Every prefix with its part, the longest first. */
export const prefixes = Object.entries(parts)
  .flatMap(([part, { paths = [] }]) => paths.map((prefix) => ({ prefix, part })))
  .sort((a, b) => b.prefix.length - a.prefix.length);

/** @param {string} file A path from the root of the repository. */
export const partOf = (file) => prefixes.find(({ prefix }) => file.startsWith(prefix))?.part;
