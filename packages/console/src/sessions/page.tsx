// The Sessions page: live or ended sessions, or with `id` in the URL the diagnosis of one.

import type { RouteOutput, SessionSummary } from '@corral/api';
import { useRef } from 'preact/hooks';
import { api } from '../api/client.ts';
import { useRefresh } from '../api/events.ts';
import { formatCount, formatDuration, formatTime } from '../format.ts';
import { route } from '../router.ts';
import { common } from '../strings/common.ts';
import { titles } from '../strings/frame.ts';
import { states, t } from '../strings/sessions.ts';
import { Card, Filter, Notice, Page, SessionLink, Tabs, chosen } from '../ui/layout.tsx';
import { usePaged } from '../ui/load.ts';
import { PagedTable } from '../ui/table.tsx';
import type { Column } from '../ui/table.tsx';
import { Autopsy } from './autopsy.tsx';
import { Bars } from './bars.tsx';
import type { Span } from './bars.tsx';
import { Client, Ending, serverName, toneOf } from './words.tsx';

type Listing = RouteOutput<'GET /sessions'>;

export function SessionsPage() {
  const { id } = route.value.params;
  return id === undefined ? <SessionList /> : <Autopsy key={id} id={id.toLowerCase()} />;
}

function SessionList() {
  const state = chosen('state', states);
  const filter = route.value.params['filter']?.trim().slice(0, 256) || undefined;
  const latest = useRef<Listing>(undefined);
  const sessions = usePaged(
    async (cursor, signal) => {
      const page = (latest.current = await api('GET /sessions', { query: { state, filter, cursor } }, signal));
      return { items: page.sessions, next: page.next, total: page.total };
    },
    [state, filter],
  );
  useRefresh(sessions.reload);
  const listing = latest.current;
  const rows = sessions.value?.items ?? [];
  return (
    <Page title={titles.sessions} actions={<Filter />}>
      <Tabs label={t.state} param="state" options={states} />
      {listing !== undefined && listing.server !== 0 && <Notice>{t.listView(listing.server, listing.role)}</Notice>}
      <Card
        title={states[state]}
        hint={state === 'ended' && listing && t.endedSince(formatTime(listing.recordingSince))}
      >
        <PagedTable
          of={sessions}
          label={titles.sessions}
          empty={t.none}
          keyOf={({ id }) => id}
          columns={listing === undefined ? [] : columnsOf(state === 'ended', listing, rows)}
        />
      </Card>
    </Page>
  );
}

const counted = (title: string, count: (session: SessionSummary) => number | null): Column<SessionSummary> => ({
  title,
  numeric: true,
  cell: (session) => (count(session) === null ? '–' : formatCount(count(session)!)),
});

function columnsOf(
  areEnded: boolean,
  { now, recordingSince }: Listing,
  rows: readonly SessionSummary[],
): Column<SessionSummary>[] {
  const spanOf = ({ startedAt, end }: SessionSummary): Span => ({
    from: startedAt ?? recordingSince,
    to: end?.at ?? now,
  });
  const axis = { from: rows.reduce((first, row) => Math.min(first, spanOf(row).from), now), to: now };
  const ended: Column<SessionSummary>[] = [
    { title: t.end, cell: ({ end }) => end && <Ending end={end} /> },
    { title: common.time, cell: ({ end }) => end && <span class="unbroken">{formatTime(end.at)}</span> },
  ];
  const alive: Column<SessionSummary>[] = [
    { title: t.timeout, numeric: true, cell: ({ timeoutMs }) => formatDuration(timeoutMs) },
    counted(t.watches, ({ watches }) => watches),
    counted(t.inFlight, ({ inFlight }) => inFlight),
    {
      title: t.latency,
      numeric: true,
      cell: ({ latencyMs }) =>
        latencyMs ? `${formatDuration(+latencyMs.avg.toFixed(1))} / ${formatDuration(latencyMs.max)}` : '–',
    },
  ];
  return [
    {
      title: common.session,
      cell: ({ id }) => (
        <span class="unbroken">
          <SessionLink id={id} />
        </span>
      ),
    },
    { title: t.client, cell: (session) => <Whereabouts session={session} /> },
    counted(t.ephemerals, ({ ephemerals }) => ephemerals),
    ...(areEnded ? ended : alive),
    {
      title: t.lifetime,
      cell(session) {
        const span = spanOf(session);
        return (
          <div class="lifetime">
            <Bars axis={axis} spans={[{ ...span, tone: toneOf(session.end) }]} />
            <span class="numeric">
              {session.startedAt === null && '> '}
              {formatDuration(Math.max(0, span.to - span.from))}
            </span>
          </div>
        );
      },
    },
  ];
}

/** Shows where a session's client is. The address of a past connection is not shown for a live session. */
function Whereabouts({
  session: { address, identities, connected, server, end },
}: {
  readonly session: SessionSummary;
}) {
  if (address !== null && (connected || end !== null)) return <Client address={address} identities={identities} />;
  return <span class="muted unbroken">{server ? t.at(serverName(server)) : t.notHere}</span>;
}
