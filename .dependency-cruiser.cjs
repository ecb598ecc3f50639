// The import rules. The table of packages is the one in ARCHITECTURE.md; a rule that fails here is a change of the
// architecture and needs a decision, not an exception.

const serverSide = 'platform config security authority storage history admin-client member doctor admin server'.split(
  ' ',
);

/** The packages that each package may import. Tests are exempt. */
const packages = {
  protocol: [],
  core: ['protocol'],
  sim: ['core', 'protocol'],
  api: ['protocol'],
  kerberos: [],
  text: [],
  platform: ['protocol', 'text'],
  config: ['platform', 'core', 'protocol', 'text'],
  security: ['config', 'platform', 'core', 'kerberos', 'protocol', 'text'],
  authority: ['security'],
  storage: ['config', 'platform', 'core', 'protocol', 'text'],
  history: ['storage', 'platform', 'core', 'protocol'],
  'admin-client': ['platform', 'protocol'],
  member: [
    'admin-client',
    'history',
    'storage',
    'security',
    'config',
    'platform',
    'api',
    'core',
    'kerberos',
    'protocol',
    'text',
  ],
  doctor: [
    'admin-client',
    'history',
    'storage',
    'security',
    'config',
    'platform',
    'api',
    'core',
    'kerberos',
    'protocol',
    'text',
  ],
  admin: [
    'doctor',
    'member',
    'admin-client',
    'history',
    'storage',
    'security',
    'config',
    'platform',
    'api',
    'core',
    'protocol',
    'text',
  ],
  server: ['admin', 'doctor', 'member', 'history', 'storage', 'security', 'config', 'platform', 'core', 'protocol'],
  client: ['kerberos', 'protocol'],
  recipes: ['client'],
  testing: ['server', 'member', 'authority', 'security', 'config', 'sim', 'client', 'core', 'protocol'],
  shell: ['client', 'protocol'],
  cli: ['shell', 'kerberos', 'protocol', 'core', 'sim', 'api', 'client', 'recipes', 'testing', 'text', ...serverSide],
  console: ['api', 'shell', 'text', 'recipes', 'client', 'sim', 'core', 'protocol'],
  site: ['testing', 'recipes', 'client', 'core', 'protocol'],
};

const source = (name) => `^packages/${name}/src/`;
const test = '\\.test\\.ts$|(?<!^packages)/testing/';

const packageRules = Object.entries(packages).map(([name, allowed]) => ({
  name: `package-${name}`,
  comment: `${name} may import ${allowed.length === 0 ? 'no other package' : allowed.join(', ')}`,
  severity: 'error',
  from: { path: source(name), pathNot: test },
  to: { path: '^(packages|bench|tests|tools)/', pathNot: `^packages/(${[name, ...allowed].join('|')})/` },
}));

/** The folders of a directory below packages/, lowest first. A folder may import only the folders before it. */
const layers = {
  'protocol/src': 'base checksums jute paths names sasl client quorum admin',
  'core/src': 'base acl log sessions watches tree limits contract access state threads zab pipeline engine hosting',
  'core/src/pipeline': 'keeper-format connection context sessions requests writes keeper roles clients',
  'member/src': 'logging scans.ts net threads host metrics load tracing sessions status backfill four-letter',
  'doctor/src': 'ensemble data config',
  'admin/src': 'common commands api',
  'admin/src/api': 'common web session context tree operations subtrees changes events handlers',
  'client/src': 'lib data sasl transport calls tracing session connection watches operations changes api',
  'recipes/src': 'kernel locks election barriers counters caches nodes discovery queue work',
  'testing/src': 'time faults machine network servers api',
  'shell/src': 'text export session commands interpreter',
  'cli/src': 'lib installation diagram connection nodes admin-client ensemble transfer commands',
  'console/src': `preferences.ts router.ts paths.ts format.ts strings ui api clients recipes tree services search space
    sessions load watches log overview storage cluster access settings shell explorer help pages.ts frame`,
  'sim/src': `events.ts base knobs disk network ghost apache machine checkers cluster clients model sessions drills plan
    faults procedures starts run wire scenario lab`,
};

// A file directly in the directory is an entry point: unless it is listed, it is above all folders.
const layerRules = Object.entries(layers).flatMap(([directory, list]) => {
  const order = list.split(/\s+/);
  const base = `^packages/${directory}/`;
  const anyOf = (names) => `${base}(${names.join('|')})(/|$)`;
  const unlisted = { path: `${base}[^/]+/`, pathNot: [anyOf(order), test] };
  return [
    ...order.map((name, index) => ({
      name: 'imports-a-higher-layer',
      from: { path: anyOf([name]), pathNot: test },
      to: { path: base, pathNot: anyOf(order.slice(0, index + 1)) },
    })),
    { name: 'folder-missing-from-layers', from: unlisted, to: {} },
    { name: 'folder-missing-from-layers', from: {}, to: unlisted },
  ].map((rule) => ({ ...rule, severity: 'error' }));
});

const core = (path) => `^packages/core/src/${path}`;
/** Restricts a folder of core to a subset of the layers below it. */
const coreRule = (folder, comment, allowed) => ({
  name: `core-${folder}`,
  comment,
  severity: 'error',
  from: { path: core(`${folder}/`), pathNot: test },
  to: { path: core(''), pathNot: core(`(${[`${folder}/`, 'base/', ...allowed].join('|')})`) },
});

module.exports = {
  forbidden: [
    {
      name: 'no-cycles',
      comment: 'files in an import cycle cannot be understood one at a time; types count too',
      severity: 'error',
      from: {},
      to: { circular: true },
    },
    {
      name: 'no-orphans',
      comment: 'a file that is never imported is an entry point (add it here) or dead code',
      severity: 'error',
      from: {
        orphan: true,
        pathNot: [
          '\\.test\\.ts$',
          '\\.d\\.ts$',
          '/(index|main)\\.ts$',
          '/bin/',
          '^tools/(lint-rules|ensemble|corral)\\.mjs$',
          '^tools/release/runtime/',
          '/start\\.cjs$',
          '/vite\\.explorer\\.config\\.ts$',
        ],
      },
      to: {},
    },
    {
      name: 'nothing-unresolved',
      severity: 'error',
      from: {},
      to: { couldNotResolve: true },
    },
    {
      name: 'declared-in-package-json',
      comment: 'npm hoists: an imported package must be declared in the package.json of the same package',
      severity: 'error',
      from: { path: '^packages/', pathNot: [test, '^packages/(console|site)/'] },
      // An optional peer is declared, but its entry in peerDependenciesMeta makes the cruiser add npm-no-pkg to npm-peer.
      to: {
        dependencyTypes: ['npm-no-pkg', 'npm-unknown', 'npm-dev'],
        dependencyTypesNot: ['npm-peer'],
        pathNot: '^packages/',
      },
    },
    {
      name: 'console-bundles-what-it-declares',
      comment: 'the console and the site are shipped as bundles, so their libraries are development dependencies',
      severity: 'error',
      from: { path: '^packages/(console|site)/', pathNot: test },
      to: { dependencyTypes: ['npm-no-pkg', 'npm-unknown'], pathNot: '^packages/' },
    },
    {
      name: 'no-test-code-in-sources',
      severity: 'error',
      from: { path: '^packages/[^/]+/src/|^bench/', pathNot: test },
      to: { path: test },
    },
    {
      name: 'entry-points-only',
      comment: 'other packages are used through what their index exports',
      severity: 'error',
      from: { path: '^packages/([^/]+)/src/' },
      to: {
        path: '^packages/[^/]+/src/',
        pathNot: [
          '^packages/$1/',
          '^packages/[^/]+/src/index\\.ts$',
          '^packages/client/src/core\\.ts$',
          '^packages/core/src/(storage|threads/index)\\.ts$',
          '^packages/(client/src/kerberos|kerberos/src/helper/main)\\.ts$',
          '^packages/shell/src/(explanations|export/(format|yaml)|text/sorted-names)\\.ts$',
          '^packages/recipes/src/discovery/registration\\.ts$',
          '^packages/testing/src/portable\\.ts$',
          '^packages/server/src/(command|core-options)\\.ts$',
          '^packages/sim/src/events\\.ts$',
          '(?<!^packages)/testing/',
        ],
      },
    },
    {
      name: 'pure-packages',
      comment: 'protocol, core and sim run in browsers and in the simulator: no platform modules, no libraries',
      severity: 'error',
      from: { path: '^packages/(protocol|core|sim)/src/', pathNot: test },
      to: { dependencyTypes: ['core', 'npm'], pathNot: '^packages/' },
    },
    {
      name: 'client-without-libraries',
      comment: 'the client has no run-time dependencies; OpenTelemetry is an optional peer',
      severity: 'error',
      from: { path: '^packages/(client|recipes)/src/', pathNot: [test, '/client/src/opentelemetry\\.ts$'] },
      to: { dependencyTypes: ['npm'], pathNot: '^packages/' },
    },
    {
      name: 'client-core-anywhere',
      comment: 'the entry point `core` must run in browsers',
      severity: 'error',
      from: { path: '^packages/client/src/core\\.ts$' },
      to: {
        path: ['^(node:|net$|tls$|dns)', '^packages/client/src/(transport/tcp|api/node|tracing/diagnostics)\\.ts$'],
        reachable: true,
      },
    },
    {
      name: 'nothing-needs-the-tests',
      comment: 'packages must not depend on tests, benchmarks or tools',
      severity: 'error',
      from: { path: '^packages/' },
      to: { path: '^(tests|bench|tools)/', pathNot: '^tests/harness/tier\\.ts$' },
    },
    {
      name: 'only-tests-know-the-tier',
      comment: 'shipped code has no branch for tests',
      severity: 'error',
      from: { path: '^packages/', pathNot: test },
      to: { path: '^tests/harness/tier\\.ts$' },
    },
    {
      name: 'tests-entry-points',
      comment: 'system tests use only public exports',
      severity: 'error',
      from: {
        path: '^tests/',
        pathNot: ['^tests/(integration|interleaving|repository)/', '/api-pages', '^tests/simulation/.*\\.test\\.ts$'],
      },
      to: {
        path: '^(packages|bench|tools)/',
        pathNot: '^packages/[^/]+/src/(index|core|node|kerberos|opentelemetry)\\.ts$',
      },
    },
    {
      name: 'tests-wire-independent',
      comment: 'a test that shares the codec of what it tests would share its mistakes',
      severity: 'error',
      from: { path: '^tests/harness/wire/' },
      to: { pathNot: ['^tests/harness/wire/', '^(node:|net$|events$)'] },
    },
    {
      name: 'tools-before-the-build',
      comment: 'these run before anything is installed or compiled: they need Node and nothing else',
      severity: 'error',
      from: {
        path: '^tools/(setup|npm|build-console|start|ci|test/(results|inputs|arguments|schedule))\\.mjs$|^tests/tiers\\.mjs$',
      },
      to: { dependencyTypesNot: ['core'], pathNot: '/(tiers|results|inputs|arguments|schedule|npm)\\.mjs$' },
    },
    ...packageRules,
    ...layerRules,
    coreRule('zab', 'Zab treats a transaction as bytes with a zxid', ['contract/(clients|effects|probe)\\.ts$']),
    coreRule('tree', 'the tree uses only the record types of the log', ['log/(txn|snapshot-node)\\.ts$']),
    ...['log', 'sessions', 'watches'].map((folder) => coreRule(folder, 'this folder is self-contained', [])),
    coreRule('threads', 'client threads forward bytes and cache reads', ['contract/effects\\.ts$', 'tree/']),
    coreRule('hosting', 'a host handles files and effects, not requests or consensus', [
      'log/',
      'contract/(effects|options|probe)\\.ts$',
      'engine/member\\.ts$',
      'state/restored-state\\.ts$',
    ]),
    {
      name: 'core-pipeline-without-zab',
      comment: 'only the engines connect the pipeline to Zab',
      severity: 'error',
      from: { path: core('pipeline/'), pathNot: test },
      to: { path: core('zab/') },
    },
  ],
  options: {
    tsPreCompilationDeps: true,
    combinedDependencies: false,
    doNotFollow: { path: '(^|/)node_modules/' },
    exclude: { path: '(^|/)(dist|test-data)/' },
    enhancedResolveOptions: {
      exportsFields: ['exports'],
      conditionNames: ['corral-source', 'import', 'node', 'default', 'types'],
      extensions: ['.ts', '.tsx', '.js', '.mjs', '.d.ts', '.json'],
      mainFields: ['module', 'main', 'types'],
    },
    tsConfig: { fileName: 'tsconfig.check.json' },
  },
};
