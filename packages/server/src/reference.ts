// Generates the reference pages for metrics and admin commands, and the tables for that of settings. `npm run docs`
// writes the pages, and a test fails if they are out of date.

import { commands, privileged } from '@corral/admin';
import { chapters, fallbackOf, ignoredKeys } from '@corral/config';
import type { Setting } from '@corral/config';
import {
  advancedSummaries,
  advancedSummarySets,
  backupGauges,
  counterSets,
  counters,
  gaugeSets,
  gauges,
  histogramSets,
  processMetrics,
  roleGauges,
  stateGauges,
  summaries,
  summarySets,
  tlsGauges,
  wordsFor,
} from '@corral/member';

const generated = '<!-- Written by `npm run docs` with packages/server/src/reference.ts. Do not edit. -->';

const cell = (text: string): string => text.replace(/\|/g, '\\|');
const tableRow = (cells: readonly string[]): string => `| ${cells.map(cell).join(' | ')} |`;
const table = (head: readonly string[], body: readonly (readonly string[])[]): string[] => [
  tableRow(head),
  tableRow(head.map(() => '---')),
  ...body.map(tableRow),
];

interface SettingsTables {
  readonly chapters: readonly {
    readonly title: string;
    readonly settings: readonly (Omit<Setting<unknown>, 'default'> & {
      readonly default: string;
    })[];
  }[];
  readonly ignoredKeys: typeof ignoredKeys;
  readonly words: Readonly<Record<'everyone' | 'local', ReturnType<typeof wordsFor>>>;
}

/** The data of the settings reference. tools/settings-page.mjs writes the page in each language. */
export const settingsTables: SettingsTables = {
  chapters: Object.entries(chapters).map(([title, chapter]) => ({
    title,
    settings: Object.values<Setting<unknown>>(chapter).map((row) => ({ ...row, default: fallbackOf(row) })),
  })),
  ignoredKeys,
  words: { everyone: wordsFor('everyone'), local: wordsFor('local') },
};

export function metricsReference(): string {
  const section = (title: string, names: Readonly<Record<string, string>>): string[] => [
    `## ${title}`,
    '',
    ...table(
      ['name', 'meaning'],
      Object.entries(names).map(([name, help]) => [`\`${name}\``, help]),
    ),
    '',
  ];
  return [
    generated,
    '',
    '# Metrics',
    '',
    'The names are ZooKeeper’s. They are shown by the word `mntr` (with `zk_` before them), by `/commands/monitor` and by',
    '`/metrics` in the text form of Prometheus. Times are in milliseconds.',
    '',
    ...section('Gauges', { ...gauges, ...stateGauges }),
    ...section('Gauges of members of an ensemble', roleGauges),
    ...section('Gauges of servers with TLS', tlsGauges),
    ...section('Gauges of servers that a backup has reached', backupGauges),
    ...section('Gauges per first path element', gaugeSets),
    ...section('Counters', { ...counters, 'op_count_<operation>': 'Operations of this kind answered.' }),
    ...section('Counters per first path element', counterSets),
    'A summary has the prefixes `avg_`, `min_`, `max_`, `cnt_` and `sum_`. Prometheus receives it as a summary.',
    '',
    ...section('Summaries', summaries),
    ...section('Summaries per key', summarySets),
    'These also have `p50_`, `p95_`, `p99_` and `p999_`.',
    '',
    ...section('Summaries with percentiles', advancedSummaries),
    ...section('Summaries with percentiles per key', advancedSummarySets),
    'Only `/metrics` shows these: with `_bucket`, `_sum` and `_count`, and as native histograms if Prometheus asks for them.',
    '',
    ...section(
      'Histograms',
      Object.fromEntries(Object.entries(histogramSets).map(([name, { meaning }]) => [name, meaning])),
    ),
    'Only `/metrics` shows these, unless `metricsProvider.exportJvmInfo=false`. Their units are in their names.',
    '',
    ...section('The process and its disks', processMetrics),
  ].join('\n');
}

export function adminReference(): string {
  const guards = { changes: 'always', showsClients: 'from other machines' };
  const rows = [
    ...commands.map(({ guard, ...row }) => ({
      ...row,
      method: guard === 'changes' ? 'POST' : 'GET',
      identity: guard === undefined ? '' : guards[guard],
    })),
    ...privileged.map((row) => ({ ...row, identity: guards.changes })),
  ].toSorted((a, b) => (a.name < b.name ? -1 : 1));
  return [
    generated,
    '',
    '# Commands of the admin server',
    '',
    '`GET /commands/<name>` answers with JSON. The alias, where there is one, works as well, and is mostly the four-letter word',
    'that shows the same. [The guide](../guide/operate/admin-port.md) says what an identity is.',
    'With `admin.certificates=clients`, other machines [need one for almost all](addresses.md#the-admin-port-with-client-certificates).',
    '',
    ...table(
      ['command', 'alias', 'method', 'needs an identity', 'meaning'],
      rows.map(({ name, aliases, method, identity, meaning }) => [
        `\`${name}\``,
        aliases.map((alias) => `\`${alias}\``).join(', '),
        method,
        identity,
        meaning,
      ]),
    ),
    '',
  ].join('\n');
}
