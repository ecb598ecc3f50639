// Runs a search through its pages.

import type { Match, RouteInput } from '@corral/api';
import { api } from './client.ts';

/** A search ends after this many matches. */
export const matchesMax = 10_000;

/** `next` is set if the search has ended early. */
export async function find(
  query: NonNullable<RouteInput<'GET /search'>['query']>,
  signal: AbortSignal,
  pagesMax = Infinity,
) {
  let pages = 0;
  const found = { matches: [] as Match[], closed: 0, next: undefined as string | undefined };
  do {
    const { matches, closed, next } = await api(
      'GET /search',
      { query: { ...query, cursor: found.next, limit: 1000 } },
      signal,
    );
    found.matches.push(...matches);
    found.closed += closed;
    found.next = next ?? undefined;
  } while (found.next !== undefined && found.matches.length < matchesMax && ++pages < pagesMax);
  return found;
}
