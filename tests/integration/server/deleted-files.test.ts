// When data files are deleted, acknowledged writes must survive, or the server must report the loss.

import { readFileSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { startEnsemble, startServer } from '../../harness/fixtures.ts';
import type { Server } from '../../harness/server.ts';
import { until } from '../../harness/wait.ts';
import { create, failedStart, historyOf, quick, textAt } from './members.ts';

const restored = 'the data files were rewritten';
const count = (text: string): number => text.split(restored).length - 1;

/** Atomic, because a server that notices a partial deletion would write into the directory being emptied. */
function deleteHistory(member: Server): void {
  const aside = join(member.dir, 'deleted');
  renameSync(historyOf(member), aside);
  rmSync(aside, { recursive: true });
}

it('a server whose data is deleted while it runs has everything after a crash', async () => {
  const member = await startServer(quick());
  const deleteAll = async (): Promise<void> => {
    const before = count(member.logText());
    deleteHistory(member);
    await until(() => count(member.logText()) > before);
  };
  await deleteAll(); // before anything was logged
  await create(member, '/a');
  await deleteAll();
  await create(member, '/b');
  await member.restart('SIGKILL');
  expect([await textAt(member, '/a'), await textAt(member, '/b')]).toEqual(['/a', '/b']);
});

it('members also rewrite their epochs when all of them lose their files', async () => {
  const ensemble = await startEnsemble(3, quick());
  const { members } = ensemble;
  const leader = await ensemble.whole();
  await create(leader, '/a');
  await create(leader, '/later');
  // A commit does not wait for the slowest disk, and a member halts if its directory vanishes while it creates a log.
  const hasLogged = (dir: string): boolean =>
    readdirSync(dir).some((name) => name.startsWith('log.') && readFileSync(join(dir, name)).includes('/later'));
  await until(() => members.map(historyOf).every(hasLogged));
  const epochs = (): string[] =>
    members.flatMap((member) =>
      ['acceptedEpoch', 'currentEpoch', 'historyId'].map((name) => readFileSync(join(historyOf(member), name), 'utf8')),
    );
  const before = epochs();
  for (const member of members) deleteHistory(member);
  await until(() => members.every((member) => count(member.logText()) > 0));
  expect(epochs()).toEqual(before);
  for (const member of members) await member.stop('SIGKILL');
  for (const member of members) await member.launch();
  expect(await textAt(await ensemble.whole(), '/a')).toBe('/a');
});

it('a start without the newest log, or with another directory for logs, is refused', async () => {
  const member = await startServer(quick({ dataLogDir: 'logs' }));
  await create(member, '/a');
  await member.stop('SIGTERM');
  member.settings = { ...member.settings, dataLogDir: undefined };
  expect(await failedStart(member)).toMatch(/newest transactions .* are here.*set dataLogDir as it was/);
  member.settings = { ...member.settings, dataLogDir: 'logs' };
  const logs = join(member.dir, 'logs', 'version-2');
  for (const name of readdirSync(logs)) rmSync(join(logs, name));
  expect(await failedStart(member)).toMatch(
    /newest transaction log of this server is gone.*may not be mounted.*from 0x1 on/,
  );
});
