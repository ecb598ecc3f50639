// The lazily loaded module with uPlot and the styling of all charts. Only chart.tsx imports it.

import uPlot from 'uplot';
import 'uplot/dist/uPlot.min.css';
import { formatClock, formatTime } from '../format.ts';
import { common } from '../strings/common.ts';

interface Looks {
  readonly labels: readonly string[];
  readonly format: (value: number) => string;
  readonly width: number;
  readonly height: number;
}

/** Draws a chart into `box`. */
export function draw(box: HTMLElement, { labels, format, width, height }: Looks, data: uPlot.AlignedData): uPlot {
  // A canvas cannot use CSS variables, so each redraw resolves the theme's colors through the style of `box`.
  const color = (name: string) => () => {
    box.style.outlineColor = `var(--${name})`;
    return getComputedStyle(box).outlineColor;
  };
  const line = { stroke: color('line'), width: 1 };
  const axis = { stroke: color('muted'), grid: line, ticks: { show: false }, font: '11px system-ui, sans-serif' };
  const options: uPlot.Options = {
    width,
    height,
    ms: 1,
    cursor: { y: false, drag: { x: false, y: false } },
    scales: { y: { range: (_, _least, most) => [0, most > 0 ? most * 1.1 : 1] } },
    axes: [
      { ...axis, size: 26, space: 90, grid: { show: false }, values: (_, ticks) => ticks.map(formatClock) },
      { ...axis, size: 64, values: (_, ticks) => ticks.map((tick) => format(tick)) },
    ],
    series: [
      { label: common.time, value: (_, time: number | null) => (time === null ? '–' : formatTime(time)) },
      ...labels.map((label, index): uPlot.Series => ({
        label,
        stroke: color(`series-${(index % 6) + 1}`),
        width: 1.5,
        points: { show: false },
        value: (_, value: number | null) => (value === null ? '–' : format(value)),
      })),
    ],
  };
  return new uPlot(options, data, box);
}
