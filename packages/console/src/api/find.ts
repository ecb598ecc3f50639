// Runs a search through its pages.

import type { Match, RouteInput } from '@corral/api';
import { api } from './client.ts';

/** A search ends after this many matches. */
export const matchesMax = 10_000;

/** `next` is set if the search has ended early, for example with the page that has reached `enoughNodes`. */
export async function find(
  query: NonNullable<RouteInput<'GET /search'>['query']>,
  signal: AbortSignal,
  enoughNodes = Infinity,
) {
  const found = { matches: [] as Match[], closed: 0, next: undefined as string | undefined };
  do {
    const { matches, closed, next, scanned } = await api(
      'GET /search',
      { query: { ...query, cursor: found.next, limit: 1000 } },
      signal,
    );
    found.matches.push(...matches);
    found.closed += closed;
    found.next = next ?? undefined;
    if (scanned >= enoughNodes) break;
  } while (found.next !== undefined && found.matches.length < matchesMax);
  return found;
}
