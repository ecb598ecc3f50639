// Renders the metrics for mntr, /commands/monitor and the Prometheus text format. It does not use prom-client, which
// would add about 8 MB of memory.

import { trustSummary } from '@corral/security';
import { escapeControls } from '@corral/text';
import { gauges, roleGauges } from './table.ts';
import type { GaugeSetName } from './table.ts';
import * as table from './table.ts';
import type { MetricsSource, Names, QuotaUsage } from './source.ts';
import { classicBounds } from './histogram.ts';
import { byShownKey, sumOf } from './namespaces.ts';
import { Summary } from './registry.ts';
import { processSamples } from './process-metrics.ts';

/** One value of the monitor, in the form of ZooKeeper's default metrics provider. */
export interface MonitorEntry {
  readonly name: string;
  readonly value: number;
  /** Averages are printed with a decimal point even when they are whole. */
  readonly average: boolean;
}

const quotaValues: Readonly<Record<Extract<GaugeSetName, `quota_${string}`>, (quota: QuotaUsage) => number>> = {
  quota_count_limit_per_namespace: (quota) => quota.countLimit,
  quota_bytes_limit_per_namespace: (quota) => quota.bytesLimit,
  quota_count_usage_per_namespace: (quota) => quota.count,
  quota_bytes_usage_per_namespace: (quota) => quota.bytes,
};

const whole = (name: string, value: number): MonitorEntry => ({ name, value, average: false });

/** Gauges that Apache ZooKeeper always prints with a decimal point. */
const decimalGauges: ReadonlySet<string> = new Set(['avg_latency', 'connection_drop_probability']);

/** All values since the last reset, gauges first, in the order of the table. */
export function* monitorEntries(source: MetricsSource, names: Names): Generator<MonitorEntry> {
  const { metrics } = source;
  for (const [name, value] of gaugeValues(source)) yield { name, value, average: decimalGauges.has(name) };
  for (const [name, key, value] of gaugeSetValues(source, names)) yield whole(`${key}_${name}`, value);
  for (const [name, counter] of metrics.counters) yield whole(name, counter.sinceMark);
  for (const [name, set] of metrics.counterSets) {
    for (const [key, parts] of byShownKey(name, set.entries(), names))
      yield whole(
        `${key}_${name}`,
        sumOf(parts, ({ sinceMark }) => sinceMark),
      );
  }
  for (const [name, summary] of metrics.summaries) yield* summaryEntries(name, summary.sinceMark);
  for (const [name, set] of metrics.summarySets) {
    for (const [key, parts] of byShownKey(name, set.entries(), names))
      yield* summaryEntries(`${key}_${name}`, sinceMarkOf(parts));
  }
  for (const [name, summary] of metrics.advancedSummaries) yield* advancedEntries(name, summary.sinceMark);
  for (const [name, set] of metrics.advancedSummarySets) {
    for (const [key, parts] of byShownKey(name, set.entries(), names))
      yield* advancedEntries(`${key}_${name}`, sinceMarkOf(parts));
  }
}

const sinceMarkOf = (parts: readonly Summary[]): Summary => Summary.of(parts.map(({ sinceMark }) => sinceMark));

function* gaugeValues(source: MetricsSource): Generator<[string, number]> {
  const values = source.gauges();
  for (const name of Object.keys(gauges) as (keyof typeof gauges)[]) yield [name, values[name]];
  yield ['serving', Number(source.serving().serving && source.mode() !== 'read-only')];
  const daysLeft = source.security.daysLeft();
  if (daysLeft !== undefined) yield ['certificate_days_left', daysLeft];
  const clientDaysLeft = source.security.clientCertificates?.daysLeft();
  if (clientDaysLeft !== undefined) yield ['client_certificate_days_left', clientDaysLeft];
  for (const [side, prefix] of [
    ['client', 'ssl'],
    ['member', 'ssl.quorum'],
  ] as const) {
    const context = source.security.contexts?.get(prefix)?.value;
    if (context === undefined) continue;
    for (const [name, value] of Object.entries(trustSummary(context, side))) yield [`${side}_${name}`, value];
  }
  const backedUpAt = source.disk?.backups.succeededAt;
  if (backedUpAt !== undefined) yield ['backup_last_success_timestamp_seconds', Math.floor(backedUpAt / 1000)];
  const roleValues = source.roleGauges();
  for (const name of Object.keys(roleGauges) as (keyof typeof roleGauges)[]) {
    const value = roleValues[name];
    if (value !== undefined) yield [name, value];
  }
}

/** Metrics need no login, so they reveal at most the first name of a path. */
function* gaugeSetValues(
  source: MetricsSource,
  names: Names,
): Generator<[name: string, namespace: string, value: number]> {
  const quotas = source.quotas().map((quota) => [quota.namespace, quota] as const);
  for (const [name, valueOf] of Object.entries(quotaValues)) {
    for (const [key, parts] of byShownKey(name, quotas, names)) yield [name, key, sumOf(parts, valueOf)];
  }
  const grown = source.treeWarning?.grown();
  if (grown === undefined || grown.path === '/') return;
  const namespace = grown.path.split('/')[1];
  // Alerts and the doctor print this key as a path, so `other` would mislead.
  if (names.seesNamespace(namespace)) yield ['tree_growth_per_namespace', namespace, grown.bytes];
}

function* summaryEntries(name: string, summary: Summary): Generator<MonitorEntry> {
  yield { name: `avg_${name}`, value: summary.average, average: true };
  yield whole(`min_${name}`, summary.min);
  yield whole(`max_${name}`, summary.max);
  yield whole(`cnt_${name}`, summary.count);
  yield whole(`sum_${name}`, summary.sum);
}

function* advancedEntries(name: string, summary: Summary): Generator<MonitorEntry> {
  yield* summaryEntries(name, summary);
  yield whole(`p50_${name}`, summary.percentile(0.5));
  yield whole(`p95_${name}`, summary.percentile(0.95));
  yield whole(`p99_${name}`, summary.percentile(0.99));
  yield whole(`p999_${name}`, summary.percentile(0.999));
}

/** At most four decimals and at least one, as Java prints the averages. */
export function javaAverage(value: number): string {
  const rounded = Math.round(value * 10000) / 10000;
  return Number.isInteger(rounded) ? `${rounded}.0` : String(rounded);
}

/** The lines of mntr. */
export function* monitorLines(source: MetricsSource, names: Names): Generator<string> {
  yield `zk_version\t${source.version}\n`;
  yield `zk_server_state\t${source.mode()}\n`;
  const ensemble = source.ensemble();
  if (ensemble !== undefined) yield `zk_peer_state\t${ensemble.state} - ${ensemble.phase}\n`;
  if (isPrometheusProvider(source.config.metricsProvider)) {
    for (const sample of samples(source, names))
      yield `zk_${sample.name}${labelText(sample)}\t${javaDouble(sample.value)}\n`;
    return;
  }
  for (const { name, value, average } of monitorEntries(source, names)) {
    yield `zk_${escapeControls(name)}\t${average ? javaAverage(value) : value}\n`;
  }
}

const javaDouble = (value: number): string => (Number.isInteger(value) ? `${value}.0` : String(value));

export const isPrometheusProvider = (className: string): boolean => className.endsWith('PrometheusMetricsProvider');

export interface Sample {
  /** The Prometheus metric family: the name in the `# TYPE` and `# HELP` lines. */
  readonly family: string;
  readonly name: string;
  readonly type: 'gauge' | 'counter' | 'summary' | 'histogram';
  readonly help: string;
  readonly labels: readonly (readonly [string, string])[];
  readonly value: number;
}

const helpTexts: Readonly<Record<string, string>> = {
  ...table.gauges,
  ...table.stateGauges,
  ...table.roleGauges,
  ...table.tlsGauges,
  ...table.backupGauges,
  ...table.gaugeSets,
  ...table.counters,
  ...table.counterSets,
  ...table.summaries,
  ...table.summarySets,
  ...table.advancedSummaries,
  ...table.advancedSummarySets,
  ...table.processMetrics,
};
const helpOf = (name: string): string => helpTexts[name] ?? 'Operations of this kind answered.';

function sampleOf(name: string, type: 'gauge' | 'counter', value: number, key?: string): Sample {
  return { family: name, name, type, help: helpOf(name), labels: key === undefined ? [] : [['key', key]], value };
}

function* samples(source: MetricsSource, names: Names): Generator<Sample> {
  const { metrics } = source;
  for (const [name, value] of gaugeValues(source)) yield sampleOf(name, 'gauge', value);
  for (const [name, key, value] of gaugeSetValues(source, names)) yield sampleOf(name, 'gauge', value, key);
  for (const [name, counter] of metrics.counters) yield sampleOf(name, 'counter', counter.value);
  for (const [name, set] of metrics.counterSets) {
    for (const [key, parts] of byShownKey(name, set.entries(), names))
      yield sampleOf(
        name,
        'counter',
        sumOf(parts, ({ value }) => value),
        key,
      );
  }
  for (const [name, summary] of metrics.summaries) yield* summarySamples(name, summary, [0.5]);
  for (const [name, set] of metrics.summarySets) {
    for (const [key, parts] of byShownKey(name, set.entries(), names))
      yield* summarySamples(name, Summary.of(parts), [0.5], key);
  }
  for (const [name, summary] of metrics.advancedSummaries) yield* summarySamples(name, summary, [0.5, 0.9, 0.99]);
  for (const [name, set] of metrics.advancedSummarySets) {
    for (const [key, parts] of byShownKey(name, set.entries(), names))
      yield* summarySamples(name, Summary.of(parts), [0.5, 0.9, 0.99], key);
  }
}

function* summarySamples(name: string, summary: Summary, quantiles: number[], key?: string): Generator<Sample> {
  const labels: Sample['labels'] = key === undefined ? [] : [['key', key]];
  const common = { family: name, type: 'summary' as const, help: helpOf(name) };
  for (const quantile of quantiles) {
    const value = summary.recentPercentile(quantile);
    yield { ...common, name, labels: [...labels, ['quantile', String(quantile)]], value };
  }
  yield { ...common, name: `${name}_count`, labels, value: summary.count };
  yield { ...common, name: `${name}_sum`, labels, value: summary.sum };
}

function labelText(sample: Sample): string {
  if (sample.labels.length === 0) return '';
  const escaped = (value: string): string => value.replace(/\\/g, '\\\\').replace(/"/g, '\\"').replace(/\n/g, '\\n');
  return `{${sample.labels.map(([name, value]) => `${name}="${escaped(value)}"`).join(',')}}`;
}

export const prometheusContentType = 'text/plain; version=0.0.4; charset=utf-8';

/** The text of /metrics. */
export function prometheusText(source: MetricsSource, names: Names): string {
  const lines: string[] = [];
  let family = '';
  for (const sample of [...scalarSamples(source, names), ...histogramSamples(source)]) {
    if (sample.family !== family) {
      family = sample.family;
      lines.push(`# HELP ${family} ${sample.help}`, `# TYPE ${family} ${sample.type}`);
    }
    lines.push(`${sample.name}${labelText(sample)} ${sample.value}`);
  }
  return `${lines.join('\n')}\n`;
}

/** All samples of /metrics except the histograms. */
export const scalarSamples = (source: MetricsSource, names: Names): Sample[] => [
  ...samples(source, names),
  ...(source.config.metricsExportProcess ? aboutProcess(source) : []),
];

function* histogramSamples({ metrics }: MetricsSource): Generator<Sample> {
  for (const [family, { label, meaning }] of Object.entries(table.histogramSets)) {
    const common = { family, type: 'histogram' as const, help: meaning };
    for (const [key, histogram] of metrics.histogramSets.get(family)!.entries()) {
      const labels: Sample['labels'] = [[label, key]];
      for (const [at, value] of [...histogram.cumulative(), histogram.count].entries()) {
        const bound = at < classicBounds.length ? String(classicBounds[at]) : '+Inf';
        yield { ...common, name: `${family}_bucket`, labels: [...labels, ['le', bound]], value };
      }
      yield { ...common, name: `${family}_sum`, labels, value: histogram.sum };
      yield { ...common, name: `${family}_count`, labels, value: histogram.count };
    }
  }
}

const aboutProcess = ({ disk }: MetricsSource): Sample[] =>
  processSamples(disk?.usage).map((sample) => ({
    ...sample,
    family: sample.name,
    type: sample.name.endsWith('_total') ? 'counter' : 'gauge',
    help: helpOf(sample.name),
  }));
