// Looks up the client's name, address and identities (its "label") by session id. A render's lookups are batched.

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
/** How long a client's address and identities are cached. They change when it reconnects or authenticates. */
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
  // Ignore a failed lookup of client names: the view keeps showing the session ids.
  while (wanted.length > 0) fetchBatch(wanted.splice(0, batchMax)).catch(() => undefined);
}

/** The name, address and identities of a session's client. Null until loaded; the component then re-renders. */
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
