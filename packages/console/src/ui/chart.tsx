// Lines over time in plain SVG, with axes and a cursor.

import { useRef, useState } from 'preact/hooks';
import { formatClock, formatCount } from '../format.ts';
import { useSize } from './size.ts';
import { timeTicks, valueTicks } from './ticks.ts';
import './chart.css';

type Values = readonly (number | null)[];

interface ChartProps {
  readonly title: string;
  /** The x-axis values, in milliseconds since 1970, ascending. */
  readonly times: readonly number[];
  /** One value for each time; null leaves a gap. */
  readonly series: readonly { readonly label?: string; readonly values: Values }[];
  /** Writes a value with its unit. Default: as a count. */
  readonly format?: (value: number) => string;
}

/** In pixels: the edges of the plot, and the room for one label of the time axis. */
const [left, right, top, bottom, labelWidth] = [54, 26, 8, 104, 64];

/** A card with a chart. Its legend shows the newest values, or those under the pointer. */
export function Chart({ title, times, series, format = formatCount }: ChartProps) {
  const box = useRef<HTMLDivElement>(null);
  const width = Math.max(1, useSize(box).width - left - right);
  const [pointer, setPointer] = useState(Infinity);
  const to = times.at(-1) ?? Date.now();
  const from = Math.min(times.at(0) ?? to, to - 10_000);
  const levels = valueTicks(Math.max(0, ...series.flatMap(({ values }) => values.map(Number))));
  const x = (time: number) => left + (width * (time - from)) / (to - from);
  const y = (value: number) => bottom - ((bottom - top) * value) / levels.at(-1)!;
  const cursor = times.findIndex((time) => x(time) >= pointer);
  const textOf = (value: number | null = null) => (value === null ? '–' : format(value));
  const segment = (value: number | null, at: number, values: Values) => {
    if (value === null) return '';
    const point = `${x(times[at]).toFixed(1)} ${y(value).toFixed(1)}`;
    // A zero-length SVG segment draws a dot, so that a value between two gaps is visible.
    return at === 0 || values[at - 1] === null ? `M${point}h0` : `L${point}`;
  };
  return (
    <section class="card chart">
      <div class="row">
        <h3 class="grow">{title}</h3>
        {cursor >= 0 && <span class="muted">{formatClock(times[cursor])}</span>}
        {series.map(({ label, values }, index) => (
          <strong class={`series-${index + 1}`}>
            {label && `${label}: `}
            {textOf(values.at(cursor))}
          </strong>
        ))}
      </div>
      <div ref={box} onPointerMove={(event) => setPointer(event.offsetX)} onPointerLeave={() => setPointer(Infinity)}>
        <svg role="img" aria-label={title} height={bottom + 20}>
          {levels.map((level) => (
            <g class="value-tick" transform={`translate(${left} ${y(level)})`}>
              <line x2={width} />
              <text x={-6}>{format(level)}</text>
            </g>
          ))}
          {timeTicks(from, to, width / labelWidth).map((time) => (
            <g class="time-tick" transform={`translate(${x(time)} ${bottom})`}>
              <line y2={4} />
              <text y={13}>{formatClock(time).slice(0, to - from > 600_000 ? 5 : 8)}</text>
            </g>
          ))}
          {cursor >= 0 && <line x1={x(times[cursor])} x2={x(times[cursor])} y1={top} y2={bottom} />}
          {series.map(({ values }, index) => (
            <path class={`series-${index + 1}`} d={values.map(segment).join('')} />
          ))}
        </svg>
      </div>
    </section>
  );
}
