// Lines over time, with axes and a cursor. uPlot is as large as the rest of a page, so it loads when a chart is first shown.

import { useEffect, useRef } from 'preact/hooks';
import type uPlot from 'uplot';
import { formatCount } from '../format.ts';
import { language, theme } from '../preferences.ts';
import { useLoad } from './load.ts';
import { useSize } from './size.ts';
import { Problem } from './states.tsx';

/** The content of a chart. */
export interface ChartProps {
  /** The name of the chart for screen readers. */
  readonly label: string;
  /** The x-axis values, in milliseconds since 1970, ascending. */
  readonly times: readonly number[];
  /** One value for each time; null leaves a gap. */
  readonly series: readonly { readonly label: string; readonly values: readonly (number | null)[] }[];
  /** Writes a value with its unit. Default: as a count. */
  readonly format?: (value: number) => string;
  /** In pixels, without the legend. Default: 160. */
  readonly height?: number;
}

/** A chart as wide as its parent. New data is drawn into the same chart. */
export function Chart({ label, times, series, format = formatCount, height = 160 }: ChartProps) {
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot | undefined>(undefined);
  const { width } = useSize(box);
  const library = useLoad(() => import('./plot.ts'), []);
  const data = [times, ...series.map(({ values }) => values)] as uPlot.AlignedData;
  const labels = series.map((one) => one.label);

  useEffect(() => {
    if (!library.value || width === 0) return undefined;
    const made = library.value.draw(box.current!, { labels, format, width, height }, data);
    plot.current = made;
    return () => made.destroy();
  }, [library.value, width, height, labels.join(), theme.value, language.value]);
  useEffect(() => plot.current?.setData(data), [times, series]);

  return (
    <>
      <Problem error={library.error} />
      <div
        ref={box}
        class="chart"
        role="img"
        aria-label={label}
        aria-busy={!library.value && !library.error}
        style={{ minHeight: `${height + 30}px` }}
      />
    </>
  );
}
