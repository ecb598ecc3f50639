// Opens the store for a backup location: a directory or an s3:// URL.

import { stat } from 'node:fs/promises';
import type { Context } from '../../lib/context.ts';
import { UsageError } from '../../lib/exit-codes.ts';
import { folderStore, makeFolder } from './store.ts';
import type { Store } from './store.ts';

/** With `create`, creates a missing directory, but not its parent: a missing parent suggests an unmounted volume. */
export async function openStore(
  place: string,
  env: Context['env'],
  { create = false, signal }: { readonly create?: boolean; readonly signal?: AbortSignal } = {},
): Promise<Store> {
  if (place.startsWith('s3://')) return (await import('./s3.ts')).s3Store(place, env, signal);
  if (place.includes('://')) throw new UsageError('the backup location must be a directory or s3://bucket/prefix');
  if (create) await makeFolder(place);
  if (!(await stat(place)).isDirectory()) throw new UsageError(`${place} is not a directory`);
  return folderStore(place);
}
