// The table of a busy day, and its place on the benchmark page.

import { writeFileSync } from 'node:fs';
import { asset } from '../../../tests/harness/places.ts';
import { benchmarkPage, storeResults, writeFigures } from '../common/page.ts';
import { number, table, whole } from '../common/table.ts';
import { drawChart } from './chart.ts';
import { events } from './events.ts';
import { medianOf, missesOf, rowsOf, totalOf } from './results.ts';
import type { DayResults, Figure } from './results.ts';

export const chartFile: string = asset('docs/busy-day.svg');

const shown = (value: number | undefined): string => (value === undefined ? '–' : number(value));

export function renderDay(day: DayResults): string {
  const rows = rowsOf(day);
  const cells = rows.map(({ name, corral, apache }) => {
    const pair = (figure: Figure): string => `${shown(medianOf(corral, figure))} / ${shown(medianOf(apache, figure))}`;
    return [events[name].title, pair('p50'), pair('p99'), pair('p999'), pair('max'), name === 'rest' ? '' : pair('ms')];
  });
  const all = [rows.flatMap(({ corral }) => corral), rows.flatMap(({ apache }) => apache)];
  const totals = (figure: Figure): string =>
    all.map((rounds) => (rounds.length === 0 ? '–' : totalOf(rounds, figure))).join(' / ');
  return [
    table(['ms, Corral / Apache', 'p50', 'p99', 'p99.9', 'longest wait', 'duration of the event'], cells),
    `${whole(day.perSecond)} requests a second. Lost sessions: ${totals('lostSessions')}. Elections: ${totals('elections')}.`,
    ...missesOf(day).map((miss) => `**Missed:** ${miss}.`),
    `${day.facts.join('; ')}.`,
  ].join('\n\n');
}

export function publishDay(day: DayResults, isTls: boolean): void {
  const name = isTls ? 'busy-day-tls' : 'busy-day';
  storeResults(name, day);
  writeFigures(benchmarkPage, name, renderDay(day));
  if (!isTls) writeFileSync(chartFile, drawChart(day));
}
