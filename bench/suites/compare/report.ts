// Renders the results as Markdown.

import type { LoadResult } from '../../generator/run.ts';
import { number, table } from '../common/table.ts';
import { limitsOf } from './cases.ts';
import type { BenchCase, LifeKey, Suite } from './cases.ts';
import type { LifeRun } from './measure.ts';
import { paired } from './pairs.ts';
import type { Paired } from './pairs.ts';
import type { ServerKind } from './servers.ts';
import { compilerShareMax, figuresOf, quietCoresMax, rateOnCores, ratio, spread } from './stats.ts';
import type { CaseFigures, Spread } from './stats.ts';

/** Everything one invocation measured. */
export interface Measured {
  readonly suite: Suite;
  /** The cases of the suite that were run. */
  readonly cases: readonly BenchCase[];
  /** Runs of a case by a server, one per round. */
  readonly runs: ReadonlyMap<string, readonly LoadResult[]>;
  readonly lives: ReadonlyMap<ServerKind, readonly LifeRun[]>;
  readonly znodes: number;
  /** Corral ran with client threads. */
  readonly hasThreads?: boolean;
}

export const runKey = (kind: ServerKind, one: BenchCase): string => `${kind} ${one.name}`;

const none = '–';
/** CPU use, in cores, at which the load generator rather than the server limits throughput. */
const generatorCoresMax = 0.9;

function figures(measured: Measured, kind: ServerKind, one: BenchCase): CaseFigures {
  return figuresOf(measured.runs.get(runKey(kind, one)) ?? []);
}

const shown = (figure: Spread | undefined): string => (figure === undefined ? none : number(figure.median));
const ranged = (figure: Spread | undefined): string =>
  figure === undefined ? none : `${number(figure.median)} [${number(figure.min)}..${number(figure.max)}]`;

function judged(value: number | undefined, bound: number | undefined, better: 'more' | 'less'): string {
  if (value === undefined) return none;
  const text = value.toFixed(2);
  if (bound === undefined) return text;
  const met = better === 'more' ? value >= bound : value <= bound;
  return `${text} (${better === 'more' ? '≥' : '≤'} ${Number.isInteger(bound) ? bound.toFixed(1) : bound}: ${met ? 'met' : '**missed**'})`;
}

function marksOf({ generatorCores, compilerShare }: CaseFigures): string {
  const heldBack = (generatorCores?.median ?? 0) > generatorCoresMax ? ' †' : '';
  const cold = (compilerShare?.median ?? 0) > compilerShareMax ? ' ‡' : '';
  return `${heldBack}${cold}`;
}

const rate = (of: CaseFigures): string => `${ranged(of.opsPerSecond)}${marksOf(of)}`;

const legend = [
  `A run is noisy when others and the host took more than ${quietCoresMax} cores.`,
  `† The generator used more than ${generatorCoresMax} cores, so the server may be able to do more.`,
  `‡ Java's compilers still took more than ${compilerShareMax * 100} % of the server's CPU time, so it may be able to do more.`,
].join(' ');

/** The load generator's own throughput limit: its best against any server, as reply batching differs by server. */
function ceilingOf(servers: readonly CaseFigures[]): string {
  const best = Math.max(...servers.map(({ ceiling }) => ceiling?.median ?? 0));
  return best === 0 ? none : number(best);
}

function throughputTable(measured: Measured): string {
  const rows = measured.cases.map((one) => {
    const [corral, apache, canned] = (['corral', 'apache', 'canned'] as const).map((kind) =>
      figures(measured, kind, one),
    );
    const won = ratio(corral?.opsPerSecond, apache?.opsPerSecond);
    const noisy = `${corral?.noisy ?? 0}/${apache?.noisy ?? 0}`;
    return [
      one.name,
      rate(corral),
      rate(apache),
      judged(won, one.target, 'more'),
      ceilingOf([corral, apache, canned]),
      noisy,
    ];
  });
  const head = ['case', 'Corral, ops/s', 'Apache, ops/s', 'ratio (target)', 'generator ceiling', 'noisy runs C/A'];
  return table(head, rows);
}

function costTable(measured: Measured): string {
  const rows = measured.cases.map((one) => {
    const limits = limitsOf(measured.suite, one);
    const corral = figures(measured, 'corral', one);
    const apache = figures(measured, 'apache', one);
    const both = (pick: (of: CaseFigures) => Spread | undefined): string =>
      `${shown(pick(corral))} / ${shown(pick(apache))}`;
    return [
      one.name,
      both((of) => of.p50Ms),
      both((of) => of.p99Ms),
      judged(ratio(corral.p99Ms, apache.p99Ms), limits.p99, 'less'),
      both((of) => of.serverMicrosPerOp),
      judged(ratio(corral.serverMicrosPerOp, apache.serverMicrosPerOp), limits.cpuPerOp, 'less'),
      both((of) => of.serverCores),
      both((of) => of.generatorCores),
      both((of) => of.busiestThreadMicrosPerOp),
    ];
  });
  const head = ['case', 'p50 ms C/A', 'p99 ms C/A', 'p99 ratio', 'server CPU µs/op C/A', 'CPU ratio'];
  return table([...head, 'server cores C/A', 'generator cores C/A', 'busiest thread µs/op C/A'], rows);
}

const modelCores = [4, 8, 16];
const modelLegend =
  'A model, not a measurement: the CPU times of this run, spread over more cores. Corral is bound by its main thread or by ' +
  'its client threads; Apache is assumed to use every core without loss. Disk and network are left out.';

function coresTable(measured: Measured): string {
  const rows = measured.cases.flatMap((one) => {
    const corral = figures(measured, 'corral', one);
    const [main, all] = [corral.mainThreadMicrosPerOp?.median, corral.serverMicrosPerOp?.median];
    if (main === undefined || all === undefined || one.load.perSecond !== undefined) return [];
    const apache = figures(measured, 'apache', one).serverMicrosPerOp;
    const rates = modelCores.map(
      (cores) =>
        `${number(rateOnCores(cores, main, all) / 1000)} / ${apache ? number((1000 * cores) / apache.median) : none}`,
    );
    return [[one.name, number(main), number(all - main), shown(apache), ...rates]];
  });
  const rates = modelCores.map((cores) => `${cores} cores, 1000 ops/s C/A`);
  return table(['case', 'main thread, µs/op', 'other threads, µs/op', 'Apache, µs/op', ...rates], rows);
}

/** The table of open-loop cases. It includes the maximum latency, and the delay caused by the load generator. */
function openLoopTable(measured: Measured, cases: readonly BenchCase[]): string {
  const latencies = (kind: ServerKind, one: BenchCase): string => {
    const { p50Ms, p99Ms, maxMs } = figures(measured, kind, one);
    return [p50Ms, p99Ms, maxMs].map(shown).join(' / ');
  };
  const rows = cases.map((one) => [
    one.name,
    latencies('corral', one),
    latencies('apache', one),
    latencies('canned', one),
  ]);
  return table(['p50 / p99 / max, ms', 'Corral', 'Apache', 'generator alone'], rows);
}

const lifeOf = ({ lives }: Measured, kind: ServerKind, key: LifeKey): Spread | undefined =>
  spread((lives.get(kind) ?? []).flatMap((life) => life[key] ?? []));

function lifeTable(measured: Measured, rival: 'apache' | 'before'): string {
  const rows = measured.suite.lifeRows.flatMap(({ key, name, unit, limit }) => {
    const corral = lifeOf(measured, 'corral', key);
    const other = lifeOf(measured, rival, key);
    if (corral === undefined && other === undefined) return [];
    const bound = rival === 'apache' ? limit : undefined;
    return [[`${name}, ${unit}`, ranged(corral), ranged(other), judged(ratio(corral, other), bound, 'less')]];
  });
  const heading =
    measured.znodes > 0 ? `With ${number(measured.znodes)} znodes of 100 bytes where it says so.\n\n` : '';
  const head = rival === 'apache' ? ['', 'Corral', 'Apache', 'ratio (target)'] : ['', 'now', 'before', 'ratio'];
  return rows.length === 0 ? '' : `${heading}${table(head, rows)}`;
}

/** The section with all tables. */
export function render(measured: Measured, facts: readonly string[]): string {
  const { servers } = measured.suite;
  // Headings are unique on the page, so that each can be linked to.
  const of = servers === 1 ? '' : `, of ${servers} servers together`;
  const heading = (title: string): string => `### ${title}${of}`;
  const parts = [facts.map((fact) => `- ${fact}`).join('\n')];
  if (measured.cases.length > 0) {
    parts.push(heading('Throughput'), throughputTable(measured), legend);
    parts.push(heading('Latency and CPU time'), 'C/A: Corral / Apache.', costTable(measured));
  }
  if (measured.hasThreads === true && servers === 1)
    parts.push(heading('More cores'), modelLegend, coresTable(measured));
  const open = measured.cases.filter(({ load }) => load.perSecond !== undefined);
  if (open.length > 0) parts.push(heading('Latency at a fixed rate'), openLoopTable(measured, open));
  const life = lifeTable(measured, 'apache');
  if (life !== '') parts.push(heading('Start, memory, recovery'), life);
  return parts.join('\n\n');
}

/** The section of `--etcd`. No targets are set against etcd. */
export function renderBesideEtcd(measured: Measured, facts: readonly string[]): string {
  const all = measured.cases.map((one) => {
    const three = (['corral', 'apache', 'etcd'] as const).map((kind) => figures(measured, kind, one));
    const [corral, apache, etcd] = three;
    const each = (pick: (of: CaseFigures) => Spread | undefined): string =>
      three.map((of) => shown(pick(of))).join(' / ');
    const toEtcd = (pick: (of: CaseFigures) => Spread | undefined): string =>
      ratio(pick(corral), pick(etcd))?.toFixed(2) ?? none;
    const ceilings = `${ceilingOf([corral, apache, figures(measured, 'canned', one)])} / ${ceilingOf([etcd])}`;
    const noisy = three.map((of) => of.noisy).join('/');
    return {
      throughput: [one.name, ...three.map(rate), toEtcd((of) => of.opsPerSecond), ceilings, noisy],
      cost: [
        one.name,
        each((of) => of.p50Ms),
        each((of) => of.p99Ms),
        each((of) => of.serverMicrosPerOp),
        toEtcd((of) => of.serverMicrosPerOp),
        each((of) => of.serverCores),
        each((of) => of.generatorCores),
      ],
    };
  });
  const rates = ['case', 'Corral, ops/s', 'Apache, ops/s', 'etcd, ops/s', 'Corral / etcd'];
  const costs = [
    'case',
    'p50 ms',
    'p99 ms',
    'server CPU µs/op',
    'CPU, Corral / etcd',
    'server cores',
    'generator cores',
  ];
  return [
    facts.map((fact) => `- ${fact}`).join('\n'),
    table(
      [...rates, 'generator ceiling, ZooKeeper / etcd', 'noisy runs'],
      all.map((row) => row.throughput),
    ),
    legend,
    'Three figures in a cell are those of Corral, Apache and etcd.',
    table(
      costs,
      all.map((row) => row.cost),
    ),
  ].join('\n\n');
}

/** Compares this build with the `--before` build in one case. */
export const pairedIn = ({ runs }: Pick<Measured, 'runs'>, one: BenchCase): Paired =>
  paired(runs.get(runKey('corral', one)) ?? [], runs.get(runKey('before', one)) ?? []);

/** The report of `--before`. */
export function renderPairs(measured: Measured, facts: readonly string[]): string {
  const rows = measured.cases.map((one) => {
    const { throughput, cpuPerOp, p99, verdict } = pairedIn(measured, one);
    const rates = (['corral', 'before'] as const).map((kind) => shown(figures(measured, kind, one).opsPerSecond));
    return [one.name, ...rates, ...[throughput, cpuPerOp, p99].map(ranged), verdict];
  });
  const head = ['case', 'now, ops/s', 'before, ops/s', 'throughput ratio', 'CPU ratio', 'p99 ratio', 'verdict'];
  const cases = rows.length === 0 ? '' : `Ratios are now / before, pair by pair.\n\n${table(head, rows)}`;
  const parts = [facts.map((fact) => `- ${fact}`).join('\n'), cases, lifeTable(measured, 'before')];
  return parts.filter((part) => part !== '').join('\n\n');
}

/** This column of the benchmark page is the baseline of later runs. */
export const cpuColumn = 'CPU per operation, µs';

/** The tables of the benchmark page: medians only. */
export function renderForPage(measured: Measured, facts: readonly string[]): string {
  const [rival, title] =
    measured.suite.variant === '-etcd' ? (['etcd', 'etcd'] as const) : (['apache', 'Apache'] as const);
  const rows = measured.cases.map((one) => {
    const both = [figures(measured, 'corral', one), figures(measured, rival, one)];
    const rates = both.map((of) => `${shown(of.opsPerSecond)}${marksOf(of)}`);
    const keys = ['p99Ms', 'serverMicrosPerOp', 'busiestThreadMicrosPerOp'] as const;
    const pairs = keys.map((key) => both.map((of) => shown(of[key])).join(' / '));
    return [one.name, ...rates, ratio(both[0].opsPerSecond, both[1].opsPerSecond)?.toFixed(2) ?? none, ...pairs];
  });
  const costs = ['p99, ms', cpuColumn, 'busiest thread, µs'];
  const tables = [table(['case', 'Corral, ops/s', `${title}, ops/s`, 'ratio', ...costs], rows)];
  const lifeRows = measured.suite.lifeRows.flatMap(({ key, name, unit }) => {
    const both = [lifeOf(measured, 'corral', key), lifeOf(measured, rival, key)];
    return both.some(Boolean) ? [[`${name}, ${unit}`, ...both.map(shown)]] : [];
  });
  if (lifeRows.length > 0) tables.push(table(['', 'Corral', title], lifeRows));
  return [...tables, `${facts.join('; ')}.`].join('\n\n');
}
