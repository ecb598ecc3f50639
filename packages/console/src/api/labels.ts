// The client labels of live sessions, for views that have only a session id. One render leads to one request.

import type { ClientLabel } from '@corral/protocol';
import { signal } from '@preact/signals';
import type { Signal } from '@preact/signals';
import { api, can } from './client.ts';

interface Entry {
  readonly id: string;
  readonly label: Signal<ClientLabel | null>;
  askedAt: number;
}

const cachedMax = 5000;
const batchMax = 200;
/** A label changes when its client reconnects or adds an identity. */
const freshMs = 10_000;

const cache = new Map<string, Entry>();
const wanted: Entry[] = [];

async function fetchBatch(entries: readonly Entry[]): Promise<void> {
  const query = { ids: entries.map(({ id }) => id).join(), limit: batchMax };
  const { sessions } = await api('GET /sessions', { query });
  for (const { id, label } of entries) {
    const client = sessions.find((session) => session.id === id)?.client;
    if (client) label.value = client;
  }
}

function fetchWanted(): void {
  // After a failure, the view keeps showing the session id.
  while (wanted.length > 0) fetchBatch(wanted.splice(0, batchMax)).catch(() => undefined);
}

/** Null until the label has arrived, which renders the calling component again. */
export function labelOf(id: string): ClientLabel | null {
  if (!can('inspect')) return null;
  const entry = cache.get(id) ?? { id, label: signal(null), askedAt: 0 };
  if (cache.set(id, entry).size > cachedMax) cache.delete(cache.keys().next().value!);
  if (Date.now() - entry.askedAt > freshMs) {
    entry.askedAt = Date.now();
    if (wanted.push(entry) === 1) setTimeout(fetchWanted);
  }
  return entry.label.value;
}
