// The admin command `snapshot`: the state as of now, in a file of its own that goes into the data directory like any
// other snapshot, and is sent to whoever asked.

import { createReadStream } from 'node:fs';
import type { TakenSnapshot } from './server-status.ts';
import type { EngineHost } from '../host/host.ts';

export async function takeSnapshotFile(host: EngineHost): Promise<TakenSnapshot> {
  const { zxid, path, bytes } = await host.storeSnapshot();
  // The file is opened by the first read: a caller who has gone by then would leave it open for ever.
  async function* read(): AsyncGenerator<Uint8Array> {
    yield* createReadStream(path);
  }
  return { zxid, bytes, read };
}
