// A standalone server on the aged directory writes across zxid 2^32. Apache and Corral 0.3.0 log a transaction with counter 0.

import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { overrunSequence, passBoundaries } from '../../harness/aged.ts';
import { truthy } from '../../harness/checks.ts';
import type { Server, ServerOptions } from '../../harness/server.ts';
import { until } from '../../harness/wait.ts';
import { Wire, body, op } from '../../harness/wire/wire.ts';

export const boundary = 2 ** 32;

export const crossingOptions = {
  agedTo: boundary - 50,
  settings: {
    preAllocSize: 8,
    'admin.rateLimiterIntervalInMS': 0,
    'DigestAuthenticationProvider.superDigest': 'super:lK75jTNcA+U9vtVEw5vB51mj/w4=',
    // Stored files must not expire.
    'autopurge.purgeInterval': 0,
  },
} satisfies ServerOptions;

/** Each of these transactions sets `/step` to its own zxid. */
export const steps = Array.from({ length: 13 }, (_, at) => boundary - 6 + at);

export const hex = (zxid: number): string => `0x${zxid.toString(16)}`;

const hasFile = ({ dataDir }: Server, name: string): boolean => readdirSync(join(dataDir, 'version-2')).includes(name);

/** Apache takes a snapshot when it starts. */
export async function takeSnapshot(server: Server): Promise<void> {
  if (server.kind !== 'corral') return server.restart('SIGKILL');
  const url = `http://127.0.0.1:${server.adminPort}/commands/snapshot?streaming=false`;
  const response = await fetch(url, { headers: { authorization: 'digest super:secret' } });
  truthy(response.ok, await response.text());
}

/** Layouts of the files at the boundary: an action after one transaction, and the file that results. */
export const layouts = {
  'one-log': undefined,
  'log-from-counter-0': { after: boundary - 1, act: (server: Server) => server.restart(), file: 'log.100000000' },
  'snapshot-at-counter-0': { after: boundary, act: takeSnapshot, file: 'snapshot.100000000' },
};

export type Layout = keyof typeof layouts;

export async function cross(server: Server, layout: Layout): Promise<void> {
  const cut = layouts[layout];
  await passBoundaries(server.port);
  await overrunSequence(server.port, 8);
  let wire = await Wire.open(server.port, { timeout: 40_000 });
  const set = async (path: string, data: Buffer): Promise<number> =>
    Number((await wire.call(op.setData, body.setData(path, data))).stat().mzxid);
  // Only a large log gets an index file.
  const pad = (): Promise<number> => set('/padding', Buffer.alloc(200_000));
  for (const path of ['/step', '/padding']) await wire.call(op.create, body.create(path, null));
  while ((await pad()) < steps[0] - 1);
  for (const zxid of steps) {
    truthy((await set('/step', Buffer.from(hex(zxid)))) === zxid, `the writer skipped ${hex(zxid)}`);
    if (zxid !== cut?.after) continue;
    wire.drop();
    await cut.act(server);
    wire = await Wire.open(server.port, { sessionId: wire.sessionId, password: wire.password, timeout: 40_000 });
  }
  for (let count = 0; count < 6; count++) await pad();
  await wire.close();
  if (cut !== undefined) await until(() => hasFile(server, cut.file));
}
