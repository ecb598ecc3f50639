// The admin command `snapshot`: writes a regular snapshot to the data directory and streams it to the caller.

import { readChunks } from '@corral/storage';
import type { TakenSnapshot } from './server-status.ts';
import type { EngineHost } from '../host/host.ts';

export async function takeSnapshotFile(host: EngineHost): Promise<TakenSnapshot> {
  const { zxid, path, bytes } = await host.storeSnapshot();
  // Open the file lazily, so that a caller that disconnects early leaks no descriptor.
  return { zxid, bytes, read: () => readChunks(path) };
}
