// The import rules. The table of packages is the one in ARCHITECTURE.md; a rule that fails here is a change of the
// architecture and needs a decision, not an exception.

/** The allowed imports of each package, itself and its own tests' tools aside. */
const packages = {
  protocol: [],
  core: ['protocol'],
  sim: ['core', 'protocol'],
  api: ['protocol'],
  server: ['api', 'core', 'protocol'],
  client: ['protocol'],
  recipes: ['client'],
  testing: ['server', 'sim', 'client', 'core', 'protocol'],
  shell: ['client', 'protocol'],
  cli: ['shell', 'protocol', 'core', 'sim', 'api', 'server', 'client', 'recipes', 'testing'],
  console: ['api', 'shell', 'client', 'sim', 'core', 'protocol'],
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

/** Folders of core that know nothing of each other. */
const core = (path) => `^packages/core/src/${path}`;
const coreRule = (folder, comment, allowed) => ({
  name: `core-${folder}`,
  comment,
  severity: 'error',
  from: { path: core(`${folder}/`), pathNot: test },
  to: { path: core(''), pathNot: core(`(${[`${folder}/`, 'invariant\\.ts$', ...allowed].join('|')})`) },
});

const logVocabulary = ['log/txn\\.ts$', 'log/snapshot-node\\.ts$', 'invariant\\.ts$'];

module.exports = {
  forbidden: [
    {
      name: 'no-cycles',
      comment: 'files that import each other in a ring cannot be understood one at a time; types count too',
      severity: 'error',
      from: {},
      to: { circular: true },
    },
    {
      name: 'no-orphans',
      comment: 'a file that nobody imports is either a start (add it here) or left over',
      severity: 'error',
      from: {
        orphan: true,
        pathNot: [
          '\\.test\\.ts$',
          '\\.d\\.ts$',
          '/(index|main)\\.ts$',
          '/bin/',
          '^tools/(lint-rules|ensemble|corral)\\.mjs$',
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
      comment: 'npm hoists: what is imported must stand in the package.json of the same package',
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
      name: 'front-doors-only',
      comment: 'other packages are used through what their index exports',
      severity: 'error',
      from: { path: '^packages/([^/]+)/src/' },
      to: {
        path: '^packages/[^/]+/src/',
        pathNot: [
          '^packages/$1/',
          '^packages/[^/]+/src/index\\.ts$',
          '^packages/client/src/core\\.ts$',
          '^packages/core/src/threads/index\\.ts$',
          '^packages/shell/src/explanations\\.ts$',
          '^packages/testing/src/portable\\.ts$',
          '^packages/server/src/security/authority\\.ts$',
          '^packages/server/src/cluster/index\\.ts$',
          '^packages/server/src/(embedded|text)\\.ts$',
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
      comment: 'the client has no run-time dependencies; its bridge to OpenTelemetry is for those who have that',
      severity: 'error',
      from: { path: '^packages/(client|recipes)/src/', pathNot: [test, '/client/src/opentelemetry\\.ts$'] },
      to: { dependencyTypes: ['npm'], pathNot: '^packages/' },
    },
    {
      name: 'client-core-anywhere',
      comment: 'what the entry `core` of the client leads to runs in browsers, too',
      severity: 'error',
      from: { path: '^packages/client/src/core\\.ts$' },
      to: { path: ['^(node:|net$|tls$|dns)', '^packages/client/src/(tcp|node|diagnostics)\\.ts$'], reachable: true },
    },
    {
      name: 'nothing-needs-the-tests',
      comment: 'packages do not know who tests, builds or documents them',
      severity: 'error',
      from: { path: '^packages/' },
      to: { path: '^(tests|bench|tools)/' },
    },
    {
      name: 'tests-front-doors',
      comment: 'whole systems are tested through what packages export to everybody',
      severity: 'error',
      from: {
        path: '^tests/',
        pathNot: ['^tests/(integration|repository)/', '/api-pages', '^tests/simulation/.*\\.test\\.ts$'],
      },
      to: {
        path: '^(packages|bench|tools)/',
        pathNot: '^packages/[^/]+/src/(index|core|node|opentelemetry|security/authority)\\.ts$',
      },
    },
    {
      name: 'tests-wire-independent',
      comment: 'a test that shares the codec of what it tests would share its mistakes',
      severity: 'error',
      from: { path: '^tests/harness/wire/' },
      to: { pathNot: ['^tests/harness/wire/', '^(node:|net$)'] },
    },
    {
      name: 'tools-before-the-build',
      comment: 'these run before anything is installed or compiled: they need Node and nothing else',
      severity: 'error',
      from: { path: '^tools/(setup|build-console|start|ci|test/results)\\.mjs$|^tests/tiers\\.mjs$' },
      to: { dependencyTypesNot: ['core'], pathNot: '/(tiers|results)\\.mjs$' },
    },
    ...packageRules,
    coreRule('zab', 'to zab a transaction is bytes with a zxid: it knows the effects and nothing else', [
      'effects\\.ts$',
      'invariant\\.ts$',
      'probe\\.ts$',
    ]),
    coreRule(
      'tree',
      'the tree knows the words of the log (transactions, snapshot nodes) and nothing else',
      logVocabulary,
    ),
    coreRule('sessions', 'sessions know nothing of the rest', ['invariant\\.ts$']),
    coreRule('watches', 'watches know nothing of the rest', []),
    coreRule('acl', 'access control knows nothing of the rest', []),
    coreRule('log', 'the codecs of log and snapshot know nothing of the rest', []),
    coreRule('threads', 'client threads pass bytes on, and know of the tree only when it changes', [
      'effects\\.ts$',
      'tree/',
    ]),
    coreRule('hosting', 'a host knows files and effects, and nothing of how the core decides', [
      'log/',
      'effects\\.ts$',
      'options\\.ts$',
      'probe\\.ts$',
      'member\\.ts$',
      'state/restored-state\\.ts$',
    ]),
    {
      name: 'core-only-replica-joins',
      comment: 'only the engines and what they are made of join the pipeline with the broadcast',
      severity: 'error',
      from: {
        path: core(''),
        pathNot: [core('(zab/|(engine|replica|member|parting|received-txn|index)\\.ts$)'), test],
      },
      to: { path: core('zab/') },
    },
    {
      name: 'core-pipeline-is-the-top',
      comment: 'only pipeline itself and the engines see inside the pipeline',
      severity: 'error',
      from: {
        path: core(''),
        pathNot: [core('(pipeline/|engine\\.ts$|replica\\.ts$|member\\.ts$|index\\.ts$)'), test],
      },
      to: { path: core('pipeline/') },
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
