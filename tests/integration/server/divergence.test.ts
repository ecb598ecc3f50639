// A member whose data diverged while it was down, but has the same zxid as the others, must detect that, stop serving
// and resync from the leader.

import { readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { startEnsemble, startServer } from '../../harness/fixtures.ts';
import type { Server } from '../../harness/server.ts';
import { until } from '../../harness/wait.ts';
import { create, quick, textAt } from './members.ts';

const settings = { 'fastleader.minNotificationInterval': 50 };

/** Writes to a member while it runs standalone, leaving its membership files intact. */
async function strayAlone(member: Server, path: string): Promise<void> {
  const dataDir = join(member.dir, 'data');
  const files = ['acceptedEpoch', 'currentEpoch', 'historyId'].map((name) => join(dataDir, 'version-2', name));
  const kept = files.map((file) => readFileSync(file));
  for (const file of files) rmSync(file);
  const alone = await startServer(quick({ dataDir }));
  await create(alone, path);
  await alone.stop('SIGTERM');
  for (const [at, file] of files.entries()) writeFileSync(file, kept[at]);
}

it('a diverged follower stops serving, logs why, sets its data aside and resyncs', async () => {
  const ensemble = await startEnsemble(3, quick(settings));
  const leader = await ensemble.whole();
  const [odd] = ensemble.others(leader);
  await create(odd, '/shared'); // the leader could commit it without this member
  await odd.stop('SIGTERM');
  await strayAlone(odd, '/only-here');
  await create(leader, '/meanwhile', '/meanwhile/more', '/meanwhile/most', '/meanwhile/all');

  await odd.launch();
  // No write is needed for it to notice.
  await until(() => odd.logText().includes('(same zxid, different transaction)'));
  await ensemble.whole();
  for (const member of ensemble.members)
    expect([await textAt(member, '/only-here'), await textAt(member, '/meanwhile/all')]).toEqual([
      undefined,
      '/meanwhile/all',
    ]);
  expect(readdirSync(join(odd.dir, 'data', 'version-2')).filter((name) => name.startsWith('differing-'))).toHaveLength(
    1,
  );
  expect((await ensemble.whole()).sid).toBe(leader.sid);
});
