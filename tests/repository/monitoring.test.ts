// The dashboard and the alert rules in deploy/monitoring ask for metrics that servers have, and the manual lists every alert.

import { readFile } from 'node:fs/promises';
import { describe, expect, it } from 'vitest';
import * as tables from '../../packages/member/src/metrics/table.ts';

const read = (name: string): Promise<string> =>
  readFile(new URL(`../../deploy/monitoring/${name}`, import.meta.url), 'utf8');

const manual = (page: string): Promise<string> =>
  readFile(new URL(`../../docs/guide/operate/${page}`, import.meta.url), 'utf8');

const { summaries, summarySets, advancedSummaries, advancedSummarySets, histogramSets, ...plain } = tables;
const summaryNames = Object.keys({ ...summaries, ...summarySets, ...advancedSummaries, ...advancedSummarySets });
const known = new Set([
  'up', // Prometheus makes it for every target.
  ...Object.values(plain).flatMap((table) => Object.keys(table)), // the one function among the tables has no keys
  ...summaryNames.flatMap((name) => [name, `${name}_sum`, `${name}_count`]),
  ...Object.keys(histogramSets).flatMap((name) => [name, `${name}_bucket`, `${name}_sum`, `${name}_count`]),
]);

/** The metric in front of a selector of labels. */
const metricsIn = (text: string): string[] => [...text.matchAll(/(\w+)\{job=/g)].map(([, name]) => name);

describe('servers export every metric in', () => {
  it.each(['prometheus.rules.yml', 'grafana-dashboard.json'])('%s', async (name) => {
    const text = (await read(name)).replaceAll('\\"', '"');
    const asked = metricsIn(text);
    expect(asked.length).toBeGreaterThan(10);
    expect(asked.filter((metric) => !known.has(metric))).toEqual([]);
  });
});

it.each(['prometheus.rules.yml', 'grafana-dashboard.json'])(
  '%s names no metric without a job, which would go unchecked',
  async (name) => {
    const text = await read(name);
    const expressions = [...text.matchAll(/"expr": (".*")|expr: \|\n((?: {10}.*\n)+)|expr: (.*)/g)].map(
      ([, ...forms]) => forms.join(''),
    );
    expect(expressions.length).toBeGreaterThan(10);
    // Without its selectors, ranges, groupings and functions, an expression has only operators and numbers.
    const rest = expressions
      .join(' ')
      .replace(/\w+\{job=.*?\}|\[.*?\]|by \(.*?\)|\w+ ?(?=\(|by )|\b(or|and|unless)\b/g, '');
    expect(rest.match(/[a-z_]\w*/gi)).toBeNull();
  },
);

it('every expression of the dashboard chooses job and ensemble, so that no other server is shown', async () => {
  interface Panel {
    readonly targets?: readonly { readonly expr: string }[];
  }
  const { panels } = JSON.parse(await read('grafana-dashboard.json')) as { readonly panels: readonly Panel[] };
  const expressions = panels.flatMap(({ targets = [] }) => targets.map(({ expr }) => expr));
  expect(expressions.filter((expr) => !expr.includes('{job="$job",ensemble="$ensemble"}'))).toEqual([]);
});

it.each(['monitoring.md', 'monitoring.zh-CN.md'])('%s lists each alert with its urgency and runbook', async (page) => {
  const rules = (await read('prometheus.rules.yml')).split('- alert: ').slice(1);
  const alerts = rules.map(
    (rule) => `${/^\w+/.exec(rule)![0]} ${rule.includes('severity: critical') ? 'critical' : 'other'}`,
  );
  const namesIn = (cell: string, urgency: string): string[] =>
    (cell.match(/Corral\w+/g) ?? []).map((name) => `${name} ${urgency}`);
  const rows = [...(await manual(page)).matchAll(/^\| \[.+\]\(runbook\S+#\S+\) +\|(.*)\|(.*)\|$/gm)];
  const listed = rows.flatMap(([, critical, other]) => [...namesIn(critical, 'critical'), ...namesIn(other, 'other')]);
  expect(listed.toSorted()).toEqual(alerts.toSorted());
});
