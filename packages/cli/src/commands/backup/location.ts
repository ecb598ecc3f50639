// Opens the store for a backup location: a directory or an s3:// URL.

import { stat } from 'node:fs/promises';
import type { Context } from '../../lib/context.ts';
import { UsageError } from '../../lib/exit-codes.ts';
import { directoryStore, makeDirectory } from './store.ts';
import type { Store } from './store.ts';

/** With `create`, creates a missing directory, but not its parent: a missing parent suggests an unmounted volume. */
export async function openStore(
  location: string,
  env: Context['env'],
  { create = false, signal }: { readonly create?: boolean; readonly signal?: AbortSignal } = {},
): Promise<Store> {
  if (location.startsWith('s3://')) return (await import('./s3.ts')).s3Store(location, env, signal);
  if (location.includes('://')) throw new UsageError('the backup location must be a directory or s3://bucket/prefix');
  if (create) await makeDirectory(location);
  if (!(await stat(location)).isDirectory()) throw new UsageError(`${location} is not a directory`);
  return directoryStore(location);
}
