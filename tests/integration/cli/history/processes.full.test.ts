// The history of real servers against a model: each release of Apache, and ensembles through faults.

import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from '@corral/client';
import { expect, it } from 'vitest';
import { ages, ensembleAges } from '../../../harness/aged.ts';
import type { Ensemble } from '../../../harness/ensemble.ts';
import { startEnsemble, startServer } from '../../../harness/fixtures.ts';
import { Random } from '../../../harness/random.ts';
import type { Server } from '../../../harness/server.ts';
import { seed } from '../../../harness/tier.ts';
import { until } from '../../../harness/wait.ts';
import { HistoryModel } from './model.ts';

const settings = { snapCount: 60, forceSync: 'no', commitLogCount: 500, snapshotSizeFactor: -1 };

const standalone = [
  ...['apache35', 'apache36', 'apache37', 'apache38'].map((kind) => ({ kind, age: 'new', agedTo: undefined })),
  ...ages(100).map((age) => ({ kind: 'apache', ...age })),
];

it.each(standalone)('reads and repairs $kind: $age', async ({ kind, agedTo }) => {
  const server = await startServer({ kind, agedTo, settings: { ...settings, 'admin.enableServer': false } });
  const model = new HistoryModel(server.connectString, new Random(seed));
  {
    // Large nodes slow the snapshots down, so that they are fuzzy.
    await using client = await connect(server.connectString);
    for (const name of 'abcxyz') await client.create(`/${name}`, new Uint8Array(1_000_000));
  }
  await model.write(150);
  await model.closeLargeSession();
  await server.restart('SIGKILL');
  await model.write(100);
  const source = ['--data-dir', server.dataDir];
  expect(await model.checkReads(source, 30)).toBe(0);
  await model.checkReverts(source);
});

/** Kills all members while only the leader has logged a write, and restarts the others. Returns the old leader. */
async function strandProposal(ensemble: Ensemble): Promise<Server> {
  const leader = await ensemble.whole();
  const [others, dir] = [ensemble.others(leader), join(leader.dataDir, 'version-2')];
  const client = await connect(leader.connectString);
  for (const other of others) await other.freeze();
  const lost = client.set('/h', 'stranded').catch(() => undefined);
  await until(() =>
    readdirSync(dir).some((name) => name.startsWith('log.') && readFileSync(join(dir, name)).includes('stranded')),
  );
  await ensemble.stop('SIGKILL', 1, 2, 3);
  await Promise.all([lost, client.close()]);
  await ensemble.start(...others.map(({ sid }) => sid));
  return leader;
}

const ensembles = ['corral', 'apache'].flatMap((kind) => ensembleAges.map((age) => ({ kind, ...age })));

it.each(ensembles)('follows $kind through kills, TRUNC, SNAP and a purge: $age', async ({ kind, agedTo }) => {
  const ensemble = await startEnsemble([kind, kind, kind], { agedTo, settings: { ...settings, snapCount: 300 } });
  const model = new HistoryModel(ensemble.connectString, new Random(seed));
  const sourcesOf = ({ dataDir, adminPort }: Server): string[][] => [
    ['--data-dir', dataDir],
    ...(kind === 'corral' ? [['--admin', `127.0.0.1:${adminPort}`]] : []),
  ];
  const unknownAt = async (member: Server): Promise<number> => {
    // A new session shows that the member has applied all earlier writes.
    await (await connect(member.connectString)).close();
    const counts: number[] = [];
    for (const source of sourcesOf(member)) counts.push(await model.checkReads(source));
    return Math.max(...counts);
  };
  await model.write(40);
  const former = await strandProposal(ensemble);
  await former.start();
  const leader = await ensemble.whole();
  expect(leader.logText()).toContain('TRUNC');
  await model.closeLargeSession();
  await model.write(20);
  for (const member of ensemble.running) expect(await unknownAt(member)).toBe(0);

  await former.stop('SIGKILL');
  await model.write(1200);
  await former.start();
  await model.write(20);
  if (kind === 'corral')
    await expect.poll(() => former.logText(), { timeout: 60_000 }).toContain('missing history copied');
  expect((await unknownAt(former)) > 0).toBe(kind === 'apache');
  expect(await unknownAt(leader)).toBe(0);

  await leader.stop();
  expect(await model.run('purge', leader.dataDir, '--keep', '3')).toMatchObject({ code: 0 });
  await leader.start();
  await ensemble.whole();
  await model.write(20);
  expect(await unknownAt(leader)).toBeGreaterThan(0);
  await model.checkReverts(sourcesOf(leader).at(-1)!, 10);
});
