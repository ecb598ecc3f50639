// Runs a server for the duration of one observation.

import type { FlatSettings } from '@corral/config';
import { startServer } from '@corral/server';
import type { RunningServer } from '@corral/server';
import { inDirectory, laterChanges } from './proof.ts';

type Look = (server: RunningServer, dir: string) => unknown;

/** Starts a server on `DIR/data`, where DIR is a new directory in any setting. A start that fails is seen as such. */
export async function running(settings: FlatSettings, look: Look, dir: string): Promise<unknown> {
  const all = {
    dataDir: 'DIR/data',
    clientPort: 0,
    maxSessionTimeout: 300_000,
    preAllocSize: 0,
    'autopurge.purgeInterval': 0,
    ...settings,
  };
  const placed = Object.entries(all).map(([key, value]) => [
    key,
    typeof value === 'string' ? value.replace('DIR', dir) : value,
  ]);
  let server: RunningServer;
  try {
    server = await startServer(Object.fromEntries(placed) as FlatSettings);
  } catch {
    return 'refused';
  }
  try {
    const later = laterChanges(settings);
    if (later !== undefined) server.server.settings.change(later);
    return await look(server, dir);
  } finally {
    await server.stop();
  }
}

export const alone = (look: Look) => (settings: FlatSettings) => inDirectory((dir) => running(settings, look, dir));

/** Like `running`, on prepared files. */
export const onFiles = (prepare: (dir: string) => unknown, look: Look) => (settings: FlatSettings) =>
  inDirectory(async (dir) => {
    await prepare(dir);
    return running(settings, look, dir);
  });
