// Settings and one-off requests for the tests of server processes.

import { join } from 'node:path';
import { expect } from 'vitest';
import type { EnsembleOptions } from '../../harness/ensemble.ts';
import type { Server, Settings } from '../../harness/server.ts';
import { until } from '../../harness/wait.ts';
import { WireClient } from './wire.ts';
import type { OpenOptions } from './wire.ts';

/** No admin server, so that members start quickly, and long sessions for a client that sends no pings. */
export const quick = (settings: Settings = {}, more?: EnsembleOptions): EnsembleOptions => ({
  settings: { maxSessionTimeout: 300_000, 'admin.enableServer': false, ...settings },
  ...more,
});

export const historyOf = (member: Server): string => join(member.dataDir, 'version-2');

export const clientAt = (member: Server, options?: OpenOptions): Promise<WireClient> =>
  WireClient.open(member.port, undefined, options);

/** Creates nodes that hold their own paths. */
export async function create(member: Server, ...paths: string[]): Promise<void> {
  const client = await clientAt(member);
  for (const path of paths) expect(await client.create(path, path)).toMatchObject({ err: 0 });
  client.socket.destroy();
}

/** The texts of these nodes after a sync. */
export async function textsAt(member: Server, ...paths: string[]): Promise<(string | undefined)[]> {
  const client = await clientAt(member);
  await client.sync();
  const texts: (string | undefined)[] = [];
  for (const path of paths) texts.push(await client.text(path));
  client.socket.destroy();
  return texts;
}

export const textAt = async (member: Server, path: string): Promise<string | undefined> =>
  (await textsAt(member, path))[0];

/** Starts a server that must exit with an error, and returns its log. */
export async function failedStart(member: Server): Promise<string> {
  const child = await member.launch();
  await until(() => !member.running);
  expect(child.exitCode).toBeGreaterThan(0);
  return member.logText();
}
