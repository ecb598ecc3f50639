// Fsync latency: a heat map over time, and a histogram of the whole range.

import type { Samples } from '@corral/api';
import { formatClock, formatCount, formatDuration, formatTime } from '../format.ts';
import { t } from '../strings/storage.ts';
import { Bars } from '../ui/bars.tsx';
import { Empty } from '../ui/states.tsx';
import './fsyncs.css';

const columnsMax = 60;

const sum = (counts: readonly number[]): number => counts.reduce((total, count) => total + count, 0);

export function Fsyncs({ samples: { time, fsyncs, fsyncBoundsMs, stepMs } }: { readonly samples: Samples }) {
  const width = Math.ceil(time.length / columnsMax);
  const starts = time.map((_, index) => index).filter((index) => index % width === 0);
  const names = [...fsyncBoundsMs.map((ms) => `≤ ${formatDuration(ms)}`), `> ${formatDuration(fsyncBoundsMs.at(-1)!)}`];
  const rows = names
    .map((name, kind) => ({
      name,
      cells: starts.map((start) => sum(fsyncs.slice(start, start + width).map((counts) => counts[kind]))),
    }))
    .reverse();
  const most = Math.max(0, ...rows.flatMap(({ cells }) => cells));
  if (most === 0) return <Empty>{t.noFsyncs}</Empty>;
  // One slow fsync among a million fast ones is what the user looks for, so the scale is logarithmic.
  const opacity = (count: number) => (count === 0 ? 0 : 0.25 + (0.75 * Math.log(1 + count)) / Math.log(1 + most));
  const clock = stepMs > 1000 ? formatTime : formatClock;
  return (
    <div class="grid">
      <div class="heat" role="img" aria-label={t.heatMap}>
        {rows.map(({ name, cells }) => [
          <span>{name}</span>,
          <div>
            {cells.map((count, column) => (
              <i
                style={{ opacity: opacity(count) }}
                title={`${clock(time[starts[column]])} · ${name} · ${formatCount(count)}`}
              />
            ))}
          </div>,
        ])}
        <p class="muted">
          <span>{clock(time[0])}</span>
          <span>{clock(time.at(-1)!)}</span>
        </p>
      </div>
      <div>
        <Bars rows={rows.map(({ name, cells }) => [name, sum(cells)])} />
      </div>
    </div>
  );
}
