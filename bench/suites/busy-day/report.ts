// The table of a busy day, and its place on the benchmark page.

import { writeFileSync } from 'node:fs';
import { asset } from '../../../tests/harness/places.ts';
import { benchmarkPage, storeResults, writeFigures } from '../common/page.ts';
import { median } from '../common/samples.ts';
import { number, table, whole } from '../common/table.ts';
import { drawChart } from './chart.ts';
import { events } from './events.ts';
import { idlePercentMin, lossLabels, ratioOf, rowsOf, saturatedOf, totalOf, waitOf } from './results.ts';
import type { DayResults, Figure } from './results.ts';
import type { Result } from './round.ts';

export const chartFile: string = asset('docs/reference/busy-day.svg');

/** Such as `2.10 (1.30–2.80)`. */
function range(values: readonly number[] = [], format = number, typical = median(values)): string {
  if (values.length === 0) return '–';
  return `${format(typical)} (${format(Math.min(...values))}–${format(Math.max(...values))})`;
}

function cellsOf(day: DayResults, name: string, server: string): string[][] {
  const key = `${server.toLowerCase()} ${name}`;
  const rounds = day.results[key];
  if (rounds === undefined) return [];
  const of = (figure: Figure): number[] => rounds.map((round) => round[figure]);
  const waits = (['p50', 'p99', 'p999', 'max'] as const).map((figure) =>
    range(of(figure), number, waitOf(day, key, figure)),
  );
  const duration = name === 'rest' ? '' : range(of('ms'));
  return [[`${events[name].title}, ${server}`, ...waits, duration, range(of('idlePercent'), whole)]];
}

function basisOf({ pooled }: DayResults): string {
  const requests = Math.min(...Object.values(pooled).map((pool) => pool!.requests));
  return `The waits of each row are pooled from at least ${whole(requests)} requests.`;
}

function memoryTables({ memory }: DayResults): string[] {
  if (memory === undefined) return [];
  const pair = (moment: string): string[] =>
    ['corral', 'apache'].map((kind) => range(memory[`${kind} ${moment}`], whole));
  const rows = [
    ['after the load', ...pair('loaded')],
    ['after a restart', ...pair('restarted')],
  ];
  return [table(['resident memory of a member, MB', 'Corral', 'Apache'], rows)];
}

/** Such as `0 / 12`, for Corral and Apache. */
const totals = (all: readonly (readonly Result[])[], figure: Figure): string =>
  all.map((rounds) => (rounds.length === 0 ? '–' : totalOf(rounds, figure))).join(' / ');

function bystanderTables(day: DayResults): string[] {
  const rows = rowsOf(day)
    .filter(({ name }) => events[name].isNeighbor)
    .map(({ name, corral, apache }) => [
      events[name].title,
      ...lossLabels.map(([figure]) => totals([corral, apache], figure)),
    ]);
  if (rows.length === 0) return [];
  return [table(['bystanders, Corral / Apache', ...lossLabels.map(([, label]) => label)], rows)];
}

function ratioTables(day: DayResults): string[] {
  const rows = rowsOf(day).flatMap(({ name }) => {
    const ratios = [ratioOf(day, name, 'p99'), ratioOf(day, name, 'p999')];
    return ratios.some(Number.isNaN) ? [] : [[events[name].title, ...ratios.map((ratio) => ratio.toFixed(2))]];
  });
  if (rows.length === 0) return [];
  return [table(["Corral's wait, times Apache's", 'p99', 'p99.9'], rows)];
}

export function renderDay(day: DayResults): string {
  const rows = rowsOf(day);
  const cells = rows.flatMap(({ name }) => ['Corral', 'Apache'].flatMap((server) => cellsOf(day, name, server)));
  const all = [rows.flatMap(({ corral }) => corral), rows.flatMap(({ apache }) => apache)];
  return [
    table(
      ['ms (range of the rounds)', 'p50', 'p99', 'p99.9', 'longest wait', 'duration of the event', 'idle CPU, %'],
      cells,
    ),
    ...ratioTables(day),
    ...bystanderTables(day),
    ...memoryTables(day),
    `${whole(day.perSecond)} requests a second. ${basisOf(day)} Lost sessions: ${totals(all, 'lostSessions')}. Elections: ${totals(all, 'elections')}.`,
    ...saturatedOf(day).map(
      (kind) => `**Not comparable:** with ${kind} at rest, under ${idlePercentMin} % of the CPU time was idle.`,
    ),
    `${day.facts.join('; ')}.`,
  ].join('\n\n');
}

export function publishDay(day: DayResults, variant: '' | '-neighbors'): void {
  const name = `busy-day${variant}`;
  storeResults(name, day);
  writeFigures(benchmarkPage, name, renderDay(day));
  if (variant === '') writeFileSync(chartFile, drawChart(day));
}
