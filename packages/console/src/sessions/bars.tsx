// Spans of time as bars on a shared axis: the lanes of one session's timeline.

import type { Tone } from '../ui/layout.tsx';
import './sessions.css';

/** A time interval, with both ends in milliseconds since 1970. */
interface Span {
  readonly from: number;
  readonly to: number;
}

/** The least width of a bar, in per cent: a short span must not vanish. */
const widthMin = 0.8;

/** Draws time spans as bars without labels. The caller must also show the numbers as text. */
export function Bars({
  axis,
  spans,
}: {
  readonly axis: Span;
  readonly spans: readonly (Span & { readonly tone: Tone })[];
}) {
  const percent = (time: number) =>
    Math.min(100, Math.max(0, (100 * (time - axis.from)) / Math.max(1, axis.to - axis.from)));
  return (
    <svg class="spans" aria-hidden="true">
      {spans.map(({ from, to, tone }) => {
        const width = Math.max(widthMin, percent(to) - percent(from));
        return (
          <rect class={tone} x={`${Math.min(percent(from), 100 - width)}%`} width={`${width}%`} height="100%" rx="2" />
        );
      })}
    </svg>
  );
}
