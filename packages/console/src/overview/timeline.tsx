// The recent elections and member changes, for the pages Overview and Cluster.

import { health } from '../api/health.ts';
import type { Health } from '../api/health.ts';
import { formatClock } from '../format.ts';
import { events, t } from '../strings/health.ts';
import { Ago } from '../ui/ago.tsx';
import type { Tone } from '../ui/layout.tsx';
import './timeline.css';

type Kind = Health['events'][number]['kind'];

const tones: Partial<Record<Kind, Tone>> = {
  leaderLost: 'bad',
  memberDown: 'bad',
  memberUp: 'good',
  leaderFound: 'accent',
};

/** Shows the newest `count` elections and member changes; by default all. */
export function Timeline({ count }: { readonly count?: number }) {
  return (
    <ol class="events scroll" tabIndex={0} aria-label={t.timeline}>
      {health.value?.events.slice(0, count).map(({ time, kind, server, epoch, previous }) => (
        <li class={tones[kind]}>
          <span class="muted">{formatClock(time)}</span>
          <span class="grow">
            {previous === undefined || previous === server ? events[kind](server!) : t.newLeader(previous, server!)}{' '}
            {epoch !== undefined && <small class="muted one-line">epoch {epoch}</small>}
          </span>
          <small class="muted">
            <Ago time={time} />
          </small>
        </li>
      ))}
    </ol>
  );
}
