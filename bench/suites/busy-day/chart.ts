// The chart of a busy day: the longest wait over time, for each event in the round with the median p99.

import { whole } from '../common/table.ts';
import { events } from './events.ts';
import { timelineSteps } from './latency.ts';
import { medianOf, rowsOf } from './results.ts';
import type { DayResults, Row } from './results.ts';

const [left, top, plotHeight, eventWidth, gap] = [60, 44, 240, 96, 6];
/** The axis is logarithmic, from 1 ms. */
const decades = 4;
const series = [
  { kind: 'apache', title: 'Apache', style: 'stroke="#c2570c" stroke-dasharray="4 2"' },
  { kind: 'corral', title: 'Corral', style: 'stroke="#1d5fbf"' },
] as const;

const yOf = (ms: number): number =>
  Math.round(top + plotHeight * (1 - Math.min(1, Math.log10(Math.max(1, ms)) / decades)));

const text = (x: number, y: number, anchor: string, content: string): string =>
  `<text x="${x}" y="${y}" text-anchor="${anchor}">${content}</text>`;

const line = (points: string, style: string): string =>
  `<polyline points="${points}" fill="none" stroke-width="1.6" stroke-linejoin="round" ${style}/>`;

function drawEvent(row: Row, index: number): string[] {
  const [x, width] = [left + index * eventWidth, eventWidth - gap];
  const lines = series.flatMap(({ kind, style }) => {
    const round = row[kind].find(({ p99 }) => p99 === medianOf(row[kind], 'p99'));
    const points = round?.timeline.map((ms, step) => `${x + (width * (step + 0.5)) / timelineSteps},${yOf(ms)}`);
    return points === undefined ? [] : [line(points.join(' '), style)];
  });
  return [
    `<rect x="${x}" y="${top}" width="${width}" height="${plotHeight}" opacity="0.04"/>`,
    text(x + width / 2, top + plotHeight + 20, 'middle', events[row.name].title),
    ...lines,
  ];
}

export function drawChart(day: DayResults): string {
  const rows = rowsOf(day);
  const [width, height] = [left + rows.length * eventWidth + gap, top + plotHeight + 34];
  const grid = Array.from({ length: decades + 1 }, (_, decade) => 10 ** decade).flatMap((ms) => [
    `<path d="M${left} ${yOf(ms)}H${width - 2 * gap}" stroke="#ddd"/>`,
    text(left - gap, yOf(ms) + 4, 'end', whole(ms)),
  ]);
  const legend = series.flatMap(({ title, style }, at) => {
    const x = width - 90 * (at + 1);
    return [line(`${x},20 ${x + 24},20`, style), text(x + 30, 24, 'start', title)];
  });
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" font-family="sans-serif" font-size="12">`,
    '<rect width="100%" height="100%" fill="#fff"/>',
    text(left, 24, 'start', 'Longest wait of the ordinary clients, ms'),
    ...grid,
    ...legend,
    ...rows.flatMap(drawEvent),
    '</svg>\n',
  ].join('\n');
}
