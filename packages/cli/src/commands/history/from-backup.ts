// Opens one ensemble's snapshots and logs in a backup, as the source of a log replay.

import type { Context } from '../../lib/context.ts';
import { UsageError } from '../../lib/exit-codes.ts';
import { warn } from '../../lib/user-input.ts';
import { openArchive } from '../backup/archive.ts';
import { readCatalog } from '../backup/catalog.ts';
import { labelsInBackup } from '../backup/labels.ts';
import { openStore } from '../backup/location.ts';

export async function openBackup(location: string, history: string | undefined, context: Context, memoryMax: number) {
  const store = await openStore(location, context.env);
  // Chains are listed as a replay reaches them, and so their problems are found.
  const catalog = await readCatalog(store, (problem) => warn(context, problem));
  for (const { problem } of await catalog.damaged()) warn(context, problem!);
  const ids = [...new Set(catalog.chains.map((chain) => chain.history))];
  if (ids.length === 0) throw new Error(`there is no backup in ${location}`);
  if (history === undefined ? ids.length > 1 : !ids.includes(history))
    throw new UsageError(`choose one of the backup's histories with --history: ${ids.join(', ')}`);
  const chosen = history ?? ids[0];
  return { archive: await openArchive(catalog, chosen, memoryMax), labels: labelsInBackup(catalog, chosen) };
}
