// Time series in plain SVG, with latest and highest values. Needs no chart library, so the start page stays small.

import { formatCount, formatTime } from '../format.ts';
import { t } from '../strings/overview.ts';
import type { ChartProps } from '../ui/chart.tsx';

/** A small line chart with the props of `Chart`. All lines share one scale, from zero to the highest value. */
export function Sparkline({ label, times, series, format = formatCount, height = 160 }: ChartProps) {
  const peakOf = (values: readonly (number | null)[]) => Math.max(0, ...values.map((value) => value ?? 0));
  const top = peakOf(series.map(({ values }) => peakOf(values))) || 1;
  const spanMs = (times.at(-1) ?? 0) - (times.at(0) ?? 0) || 1;
  const latestOf = (values: readonly (number | null)[]) =>
    typeof values.at(-1) === 'number' ? format(values.at(-1)!) : '–';
  const pathOf = (values: readonly (number | null)[]) =>
    values.map((value, at) => {
      if (value === null) return '';
      const point = `${((1000 * (times[at] - times[0])) / spanMs).toFixed(1)} ${(100 - (100 * value) / top).toFixed(1)}`;
      // A zero-length SVG segment draws a dot, so that a value between two gaps is visible.
      return at === 0 || values[at - 1] === null ? `M${point}h0` : `L${point}`;
    });
  return (
    <div class="sparkline">
      <svg role="img" aria-label={label} viewBox="0 -3 1000 106" preserveAspectRatio="none" height={height}>
        {series.map(({ values }, index) => (
          <path class={`series-${index + 1}`} d={pathOf(values).join('')} />
        ))}
      </svg>
      <div class="row">
        {series.map(({ label: name, values }, index) => (
          <span>
            {series.length > 1 && <strong class={`series-${index + 1}`}>{name} </strong>}
            {t.nowAndPeak(latestOf(values), format(peakOf(values)))}
          </span>
        ))}
        <span class="muted">{times.length > 0 && t.since(formatTime(times[0]))}</span>
      </div>
    </div>
  );
}
