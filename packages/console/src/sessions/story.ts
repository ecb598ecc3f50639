// Merges the members' records of one session.

import type { Autopsy } from '@corral/api';

/** Connections, moves and outages of all servers, oldest first. Undefined when no server remembers the session. */
export function storyOf({ views, end }: Pick<Autopsy, 'views' | 'end'>) {
  const sessions = views.flatMap(({ session }) => session ?? []);
  // Prefer the client's current server: only it knows the watches, and a restarted one lacks the session's start.
  const best = sessions.find(({ connected }) => connected) ?? sessions.at(0);
  if (best === undefined) return undefined;
  const startedAt = sessions.find((one) => one.startedAt !== null)?.startedAt ?? null;
  const byTime = (a: { from: number }, b: { from: number }) => a.from - b.from;
  return {
    session: {
      ...best,
      startedAt,
      end,
      client: sessions.find(({ client }) => client)?.client,
      lost: sessions.find(({ lost }) => lost)?.lost,
    },
    visits: views.flatMap(({ server, visits }) => visits.map((visit) => ({ server, ...visit }))).sort(byTime),
    visitCount: views.reduce((sum, { visitCount }) => sum + visitCount, 0),
    moves: views.flatMap(({ moves }) => moves).sort((a, b) => a.at - b.at),
    outages: views.flatMap(({ server, outages }) => outages.map((outage) => ({ server, ...outage }))).sort(byTime),
    returnedAt:
      views
        .flatMap(({ returnedAt }) => returnedAt ?? [])
        .sort((a, b) => a - b)
        .at(0) ?? null,
    now: Math.max(...views.map(({ now }) => now)),
    recordingSince: Math.min(...views.map(({ recordingSince }) => recordingSince)),
  };
}

export type Story = NonNullable<ReturnType<typeof storyOf>>;
