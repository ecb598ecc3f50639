// The health of the ensemble: a badge in the top bar of every page, and a banner during an outage.

import type { RouteOutput } from '@corral/api';
import { signal } from '@preact/signals';
import { api, can, isProblem, isReachable } from '../api/client.ts';
import { useRefresh } from '../api/events.ts';
import { link } from '../router.ts';
import { states, t } from '../strings/health.ts';
import { Notice } from '../ui/layout.tsx';
import { reloadFailed, useLoad } from '../ui/load.ts';

export type Health = RouteOutput<'GET /health'>;

/** The ensemble's health as last polled; undefined before the first response, and after a failed request. */
export const health = signal<Health | undefined>(undefined);

/** Timeout of the health request. Without it, a stalled server's last state would stay on the screen. */
const timeoutMs = 15_000;
const tones = { healthy: 'good', degraded: 'warn', down: 'bad', unreachable: 'bad' } as const;

const isServing = ({ ensemble }: Health): boolean =>
  ensemble.members.every(({ isSelf, state }) => !isSelf || state === 'serving');

async function check(): Promise<void> {
  const now = can('read')
    ? await api('GET /health', {}, AbortSignal.timeout(timeoutMs)).catch(() => undefined)
    : undefined;
  health.value = now;
  if (now && isServing(now)) reloadFailed((error) => isProblem(error, 'Unavailable', 'ConnectionLoss'));
}

/** Polls the health, and links to the Cluster page. */
export function HealthBadge() {
  useRefresh(useLoad(check, [can('read')]).reload);
  const state = isReachable.value ? health.value?.state : 'unreachable';
  const members = health.value?.ensemble.members ?? [];
  const unasked = members.filter((member) => member.state === 'not asked').length;
  return (
    <span role="status">
      {state && (
        <a class={`badge health ${tones[state]}`} href={link('cluster')}>
          {states[state]}
          {state === 'healthy' && unasked > 0 && t.unasked(unasked)}
        </a>
      )}
    </span>
  );
}

/** Explains what an outage means for clients and for the page. */
export function OutageNotice() {
  const now = health.value;
  if (now?.state === 'down' && now.ensemble.quorum !== null) return <Notice tone="bad">{t.noQuorum}</Notice>;
  return now && !isServing(now) ? <Notice tone="bad">{t.notServing}</Notice> : null;
}
