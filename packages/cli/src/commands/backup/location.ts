// The store that a place on the command line names.

import { stat } from 'node:fs/promises';
import type { Context } from '../../lib/context.ts';
import { UsageError } from '../../lib/exit-codes.ts';
import { folderStore, makeFolder } from './store.ts';
import type { Store } from './store.ts';

/** With `create`, a missing folder is made. Its parent is not: that is more likely a volume that is not mounted. */
export async function openStore(
  place: string,
  env: Context['env'],
  { create = false, signal }: { readonly create?: boolean; readonly signal?: AbortSignal } = {},
): Promise<Store> {
  if (place.startsWith('s3://')) return (await import('./s3.ts')).s3Store(place, env, signal);
  if (place.includes('://')) throw new UsageError('a backup lies in a folder, or at s3://bucket/prefix');
  if (create) await makeFolder(place);
  if (!(await stat(place)).isDirectory()) throw new UsageError(`${place} is not a folder`);
  return folderStore(place);
}
