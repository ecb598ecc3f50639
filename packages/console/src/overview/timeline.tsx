// The recent elections and member changes, for the pages Overview and Cluster.

import { remote } from '../api/client.ts';
import { health } from '../api/health.ts';
import type { Health } from '../api/health.ts';
import { formatClock } from '../format.ts';
import { events, t } from '../strings/health.ts';
import { t as remoteText } from '../strings/remote.ts';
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

function textOf(kind: Kind, server: number | null): string {
  if (server === null && (kind === 'memberDown' || kind === 'memberUp')) return remoteText[kind];
  return kind === 'started' && remote() ? remoteText.started : events[kind](server!);
}

/** Shows the newest `count` elections and member changes; by default all. */
export function Timeline({ count }: { readonly count?: number }) {
  return (
    <ol class="events scroll" tabIndex={0} aria-label={t.timeline}>
      {health.value?.events.slice(0, count).map(({ time, kind, server, epoch, previous }) => (
        <li class={tones[kind]}>
          <span class="muted">{formatClock(time)}</span>
          <span class="grow">
            {previous === undefined || previous === server ? textOf(kind, server) : t.newLeader(previous, server!)}{' '}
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
