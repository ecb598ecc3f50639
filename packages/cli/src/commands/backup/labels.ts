// Copies the client labels (name, address, identities) into a backup, and looks them up in a backup or on running
// servers.

import type { LogRecord } from '@corral/core';
import { LabelIndex, labelBlockOf, parseLabels } from '@corral/storage';
import type { ClientLabels } from '@corral/storage';
import type { Catalog } from './catalog.ts';
import type { Chain, ChainHead } from './chain.ts';
import { getChecked, putPacked } from './objects.ts';
import { readLabels } from './source.ts';
import type { Source } from './source.ts';
import type { Store } from './store.ts';

const stemOf = ({ id }: ChainHead, block: number): string => `${id}/clients.${block.toString(16)}`;

/**
 * Backs up the client labels (who wrote) for `records`, a chain's next log segment. Returns the object keys written.
 */
export async function copyLabels(
  server: Source,
  store: Store,
  chain: Chain,
  records: readonly LogRecord[],
): Promise<string[]> {
  const keys: string[] = [];
  // A backup chain's first log segment also needs the client labels (who wrote) from before its snapshot.
  const from = chain.segments.length === 0 ? 0 : records[0].zxid;
  for (const block of new Set(records.map(({ zxid }) => labelBlockOf(zxid)))) {
    const text = await readLabels(server, Math.max(block, from));
    if (text !== '') keys.push(await putPacked(store, stemOf(chain, block), Buffer.from(text)));
  }
  return keys;
}

export const labelsInBackup = (catalog: Catalog, history: string): ClientLabels =>
  new LabelIndex(async (block) => {
    const within = catalog.chainsOf(history).filter(({ from }) => labelBlockOf(from.zxid) === block);
    const parts: Uint8Array[] = [];
    for (const head of [...(await catalog.across(history, block - 1)), ...within]) {
      const stem = `${stemOf(head, block)}.`;
      for (const key of (await catalog.open(head)).keys.filter((one) => one.startsWith(stem)))
        parts.push(await getChecked(catalog.store, key).catch(() => new Uint8Array()));
    }
    return parseLabels(Buffer.concat(parts).toString());
  });

/** Merges the client labels (who wrote) of all servers: under an Apache leader, each knows only its own clients. */
export const labelsOnServers = (servers: readonly Source[]): ClientLabels =>
  new LabelIndex(async (block) => {
    const texts = await Promise.all(servers.map((server) => readLabels(server, block).catch(() => '')));
    return parseLabels(texts.join('\n'));
  });
