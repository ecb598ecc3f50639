// The tables of cases, for a server alone and for an ensemble: what is run, and how many times Apache's throughput Corral
// should reach. The cases share an instance of each server, in the order here: those that grow the tree come last.

import type { Load, WorkloadName } from '../../generator/workloads.ts';

export interface BenchCase {
  readonly name: string;
  readonly load: Load;
  /** Background load: other clients connect and disconnect at this rate while the case runs. */
  readonly handshakesPerMinute?: number;
  /** Least ratio of operations per second, Corral to Apache; undefined where none was set. */
  readonly target: number | undefined;
}

type Extras = Pick<Load, 'valueBytes' | 'nodes'>;

const row = (
  title: string,
  workload: WorkloadName,
  [connections, depth, extras]: readonly [number, number, Extras?],
  target?: number,
): BenchCase => ({
  name: `${title} ${connections}x${depth}`,
  load: { workload, connections, depth, ...extras },
  target,
});

/** Turns a case into an open-loop one with a fixed request rate, and so without a throughput target. */
export const atRate = (one: BenchCase, perSecond: number): BenchCase => ({
  ...one,
  name: `${one.name} at ${perSecond}/s`,
  load: { ...one.load, perSecond },
  target: undefined,
});

/** The rates are low enough for three servers of either kind on two cores. */
const openLoopCases: readonly BenchCase[] = [
  atRate(row('get', 'get', [64, 16]), 10_000),
  atRate(row('mix 90/10', 'mix90', [64, 16]), 10_000),
  atRate(row('set', 'set', [64, 16]), 5000),
];

const standaloneCases: readonly BenchCase[] = [
  row('get', 'get', [1, 1], 1.1),
  row('get', 'get', [64, 1], 1.4),
  row('get', 'get', [64, 16], 4.4),
  row('get', 'get', [1000, 1], 1.3),
  row('mix 90/10', 'mix90', [64, 16], 4.2),
  row('watch fan-out', 'watchFanout', [64, 8], 3),
  row('connect+close', 'connectChurn', [64, 1], 1.4),
  row('set', 'set', [1, 1], 1.1),
  row('set', 'set', [64, 1], 1.4),
  row('set', 'set', [64, 16], 3.5),
  row('set', 'set', [1000, 1]),
  row('multi of 10', 'multi10', [64, 4], 2.5),
  ...openLoopCases,
  row('create', 'create', [1, 1]),
  row('create', 'create', [64, 1], 1.4),
  row('create', 'create', [64, 16], 2.5),
  row('create', 'create', [1000, 1]),
];

const ensembleCases: readonly BenchCase[] = [
  row('get', 'get', [64, 1], 2.47),
  row('get', 'get', [64, 16], 7.5),
  row('get', 'get', [1000, 1], 1.3),
  row('mix 90/10', 'mix90', [64, 16], 7),
  row('watch fan-out', 'watchFanout', [64, 8], 2),
  row('connect+close', 'connectChurn', [64, 1], 1.3),
  row('set', 'set', [1, 1], 1.1),
  row('set', 'set', [64, 1], 1.6),
  row('set', 'set', [64, 16], 3),
  row('multi of 10', 'multi10', [64, 4], 2),
  ...openLoopCases,
  row('create', 'create', [64, 1]),
  row('create', 'create', [64, 16], 2.5),
];

const largeCases: readonly BenchCase[] = [
  row('get 1 kB', 'get', [64, 16, { valueBytes: 1024 }]),
  row('set 1 kB', 'set', [64, 16, { valueBytes: 1024 }]),
  row('get 16 kB', 'get', [64, 4, { valueBytes: 16_384 }]),
  row('set 16 kB', 'set', [64, 4, { valueBytes: 16_384 }]),
  row('get', 'get', [10_000, 1]),
  row('set', 'set', [10_000, 1]),
  row('100000 watches', 'watchFanout', [1000, 8, { nodes: 100 }]),
  row('10000 children', 'children', [16, 1, { nodes: 10_000 }]),
];

export interface LifeRow {
  readonly key: LifeKey;
  readonly name: string;
  readonly unit: 's' | 'MB';
  /** Upper limit for the ratio of Corral's figure to Apache's; undefined if there is no target. */
  readonly limit: number | undefined;
}
export type LifeKey =
  | 'start'
  | 'idle'
  | 'fill'
  | 'full'
  | 'stop'
  | 'again'
  | 'fullAgain'
  | 'failOver'
  | 'worstFailOver'
  | 'slowFailOver';

/** Report rows for the startup time, memory use and recovery time of a standalone server. */
const standaloneLife: readonly LifeRow[] = [
  { key: 'start', name: 'process start to first answered request', unit: 's', limit: 0.4 },
  { key: 'idle', name: 'resident memory, fresh, after 12 s', unit: 'MB', limit: 1.0 },
  { key: 'fill', name: 'filling the znodes (8x112)', unit: 's', limit: undefined },
  { key: 'full', name: 'resident memory after the fill', unit: 'MB', limit: 0.5 },
  { key: 'stop', name: 'stopping with them (SIGTERM)', unit: 's', limit: undefined },
  { key: 'again', name: 'process start until the last znode answers', unit: 's', limit: 0.6 },
  { key: 'fullAgain', name: 'resident memory after that', unit: 'MB', limit: undefined },
];

/** Report rows for the startup time, total memory use and recovery time of an ensemble. */
const ensembleLife: readonly LifeRow[] = [
  { key: 'start', name: 'process start until every server answered a request', unit: 's', limit: undefined },
  { key: 'idle', name: 'resident memory of all, fresh, after 12 s', unit: 'MB', limit: undefined },
  { key: 'fill', name: 'filling the znodes (8x112)', unit: 's', limit: undefined },
  { key: 'full', name: 'resident memory of all after the fill', unit: 'MB', limit: 0.5 },
  { key: 'stop', name: 'stopping all with them (SIGTERM)', unit: 's', limit: undefined },
  { key: 'again', name: 'process start until the last znode answers on every server', unit: 's', limit: undefined },
  { key: 'fullAgain', name: 'resident memory of all after that', unit: 'MB', limit: undefined },
  { key: 'failOver', name: 'fail-over: leader killed to first write accepted, median', unit: 's', limit: 0.7 },
  { key: 'worstFailOver', name: 'fail-over, the worst of a round', unit: 's', limit: undefined },
  { key: 'slowFailOver', name: 'fail-over with fsyncs of 500 ms', unit: 's', limit: 1.25 },
];

/** One comparison: the number of servers of each kind, their load, and the expectation for Corral. */
export interface Suite {
  readonly servers: number;
  readonly cases: readonly BenchCase[];
  /** Upper limits for the ratio of Corral's figure to Apache's. See `limitsOf` for the exception. */
  readonly limits: { readonly p99: number; readonly cpuPerOp: number };
  readonly lifeRows: readonly LifeRow[];
  readonly variant: '' | '-tls' | '-large' | '-etcd';
}

/** Names the results of a suite, on the page and in bench/results. */
export const nameOf = ({ servers, variant }: Suite): string => `compare-${servers}${variant}`;

const limits = { p99: 0.6, cpuPerOp: 0.45 };

/** The limits of a case. One request at a time has none: it measures how fast the machine wakes an idle core. */
export const limitsOf = (suite: Suite, { load }: BenchCase): Partial<Suite['limits']> =>
  load.connections * load.depth === 1 ? {} : suite.limits;

/** The suite with larger values, and more connections, watches and children. */
export const largeSuiteOf = (servers: number): Suite => ({
  servers,
  cases: largeCases,
  limits,
  lifeRows: [],
  variant: '-large',
});

/** The suite of operations that etcd also supports. load-etcd.ts maps them to etcd requests. */
export const etcdSuiteOf = (servers: number): Suite => ({
  servers,
  cases: [
    row('get', 'get', [64, 1]),
    row('get', 'get', [64, 16]),
    row('sync+get', 'syncGet', [64, 1]),
    row('set', 'set', [64, 1]),
    row('set', 'set', [64, 16]),
    row('multi of 10', 'multi10', [64, 4]),
    row('session or lease', 'connectChurn', [64, 1]),
    row('watch fan-out', 'watchFanout', [64, 8]),
  ],
  limits,
  lifeRows: [],
  variant: '-etcd',
});

/** The suite with TLS on client and quorum connections. */
export const tlsSuiteOf = (servers: number): Suite => ({
  servers,
  cases: [
    row('get', 'get', [64, 1], 1.1),
    { ...row('get amid handshakes', 'get', [64, 1]), handshakesPerMinute: 10_000 },
    row('get', 'get', [64, 16], 3.0),
    row('connect+close', 'connectChurn', [64, 1], 1.1),
    row('set', 'set', [64, 16], 1.5),
  ],
  limits: { p99: 1.0, cpuPerOp: 0.6 },
  lifeRows: [],
  variant: '-tls',
});

/** The default suite, for a standalone server (`servers` is 1) or an ensemble. */
export const suiteOf = (servers: number): Suite =>
  servers === 1
    ? { servers, cases: standaloneCases, limits, lifeRows: standaloneLife, variant: '' }
    : { servers, cases: ensembleCases, limits, lifeRows: ensembleLife, variant: '' };
