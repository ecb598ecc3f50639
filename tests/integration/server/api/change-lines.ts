// Reads the change stream as short lines, which tests compare.

import { changes } from '@corral/client';
import type { ChangeEvent, ChangesOptions } from '@corral/client';

export function linesOf(event: ChangeEvent): string[] {
  if (event.type !== 'txn') return event.type === 'reset' ? [`reset ${event.reason}`] : [];
  const parts = event.changes.map(({ op, path, data, withheld }) =>
    `${op} ${path} ${withheld ? 'withheld' : Buffer.from(data ?? []).toString()}`.trim(),
  );
  return [parts.join(', ')];
}

/** All events up to now, by default from the oldest retained one. */
export async function eventsOf(
  urls: readonly string[],
  path: string,
  options: ChangesOptions = {},
): Promise<ChangeEvent[]> {
  const events: ChangeEvent[] = [];
  for await (const event of changes(urls, path, { after: 'oldest', follow: false, ...options })) events.push(event);
  return events;
}

export const changeLines = async (...args: Parameters<typeof eventsOf>): Promise<string[]> =>
  (await eventsOf(...args)).flatMap(linesOf);
