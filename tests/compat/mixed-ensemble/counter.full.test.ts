// Corral follows an Apache leader to the ends of its counters. Every election resets the zxid's counter, so no data
// directory can bring an ensemble there. A property of Apache's leader can.

import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { checkAged, oldEpochEnd, overrunSequence, passBoundaries, zxidBoundaries } from '../../harness/aged.ts';
import type { Ensemble } from '../../harness/ensemble.ts';
import { prepareEnsemble } from '../../harness/fixtures.ts';
import { Random } from '../../harness/random.ts';
import type { Server } from '../../harness/server.ts';
import { seed } from '../../harness/tier.ts';
import { compareTrees, readTree, sameTree } from '../../harness/tree.ts';
import { Wire, body, op } from '../../harness/wire/wire.ts';
import { HistoryModel } from '../../integration/cli/history/model.ts';
import { noAdmin } from '../suite.ts';
import { agree } from './steps.ts';

const writesLeft = 300;

/** Apache's member 2 leads from this counter on. Corral joins after the jump, which would be a gap in its log. */
async function startAt(counter: number): Promise<Ensemble> {
  const ensemble = await prepareEnsemble(['apache', 'apache', 'corral'], { agedTo: oldEpochEnd });
  const [follower, leader] = ensemble.members;
  for (const member of [follower, leader]) member.settings = { ...member.settings, ...noAdmin };
  leader.properties = [`zookeeper.testingonly.initialZxid=${counter}`, 'zookeeper.forceSnapshotSync=true'];
  await ensemble.start(1, 2);
  await passBoundaries(leader.port);
  await ensemble.start(3);
  leader.properties = [];
  return ensemble;
}

/** Writes one by one, until the counter has this value. */
async function writeUpTo(member: Server, counter: number): Promise<Wire> {
  const wire = await Wire.open(member.port, { timeout: 40_000 });
  const set = async (): Promise<bigint> => (await wire.call(op.setData, body.setData('/aged', null))).stat().mzxid;
  while (Number(BigInt.asUintN(32, await set())) < counter);
  return wire;
}

test.each(Object.entries(zxidBoundaries))(
  "nothing is lost when the zxid's counter reaches %s",
  async (name, boundary) => {
    const ensemble = await startAt(boundary - writesLeft);
    const [, leader, corral] = ensemble.members;
    const model = new HistoryModel(corral.connectString, new Random(seed));
    await model.write(30);
    if (name === '2^32') {
      // Apache steps down instead of proposing the last zxid.
      const wire = await writeUpTo(corral, boundary - 2);
      await expect(wire.call(op.setData, body.setData('/aged', null))).rejects.toThrow();
      expect(leader.logText()).toContain('zxid lower 32 bits have rolled over');
      // If it led again, it would jump again.
      await leader.restart('SIGKILL');
      await ensemble.whole();
    } else await (await writeUpTo(corral, boundary + 1)).close();
    await model.write(30);

    const before = await sameTree(ensemble.members);
    await ensemble.stop('SIGKILL');
    await ensemble.start();
    compareTrees(before, await agree(ensemble), 'after a restart of all members');
    for (const { port } of ensemble.members) await checkAged(port);
    for (const source of [
      ['--data-dir', corral.dataDir],
      ['--admin', `127.0.0.1:${corral.adminPort}`],
    ])
      expect(await model.checkReads(source)).toBe(0);
  },
);

test("Apache's wrong digests at the end of a sequence counter cost no member its data or its vote", async () => {
  const ensemble = await prepareEnsemble(['corral', 'corral', 'apache'], { agedTo: oldEpochEnd, settings: noAdmin });
  const [followers, leader] = [ensemble.members.slice(0, 2), ensemble.member(3)];
  await ensemble.start(1, 3);
  await ensemble.start(2);
  expect(await ensemble.whole()).toBe(leader);
  await passBoundaries(leader.port);
  await overrunSequence(leader.port, 400);
  expect(leader.logText()).toContain('Digests are not matching');
  const before = await readTree(leader, '/aged');
  await ensemble.stop('SIGKILL');
  await ensemble.start(1, 2);
  compareTrees(before, await sameTree(followers, '/aged'), 'without Apache');
  for (const { dataDir } of followers)
    expect(readdirSync(join(dataDir, 'version-2')).join()).not.toContain('differing');
});
