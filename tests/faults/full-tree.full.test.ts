// Members synchronize while their tree is at its default limit, and has the unused memory that a compaction tolerates.

import { ZkError } from '@corral/client';
import type { Client } from '@corral/client';
import { expect, test } from 'vitest';
import type { Ensemble } from '../harness/ensemble.ts';
import { startEnsemble, step } from '../harness/fixtures.ts';
import type { Server } from '../harness/server.ts';
import { until } from '../harness/wait.ts';
import {
  clientOf,
  expectAllRunning,
  guideBytes,
  limitedTo,
  metric,
  outrunCommitLog,
  statusBytes,
} from './memory-limit.ts';

const trees = [
  // This size has the most padding.
  { kind: 'large values', mebibytes: 2048, nameBytes: 0, dataBytes: 2 ** 15 + 1, peakShare: 0.85 },
  { kind: 'large values', mebibytes: 768, nameBytes: 0, dataBytes: 2 ** 15 + 1, peakShare: 0.85 },
  // Paths and Stats exist twice in a SNAP.
  { kind: 'small nodes', mebibytes: 2048, nameBytes: 0, dataBytes: 100, peakShare: 0.95 },
  { kind: 'distinct ACLs', mebibytes: 2048, nameBytes: 0, dataBytes: 0, peakShare: 0.95, hasAcls: true },
  { kind: 'long names', mebibytes: 2048, nameBytes: 1000, dataBytes: 0, peakShare: 0.95 },
];
type Tree = (typeof trees)[number];

const batchBytes = 200_000;
const patiently = { timeoutMs: 300_000 };

const aclOf = (user: string) => [{ perms: 31, scheme: 'digest', id: `${user}:${'x'.repeat(28)}` }];

/** Creates nodes until that is refused, and returns their number. */
async function fill(zk: Client, pathOf: (n: number) => string, dataBytes: number, hasAcls = false): Promise<number> {
  const data = new Uint8Array(dataBytes);
  const batch = Math.ceil(batchBytes / (200 + pathOf(0).length + dataBytes));
  for (let count = 0; ; count += batch) {
    const tx = zk.multi();
    for (let n = count; n < count + batch; n++) tx.create(pathOf(n), data, hasAcls ? { acl: aclOf(pathOf(n)) } : {});
    try {
      await tx.commit();
    } catch (error) {
      expect(ZkError.is(error) ? error.code : error).toBe('BadArguments');
      return count;
    }
  }
}

/** Replaces a fifth of the nodes by larger ones, which cannot use their memory. */
async function fillWithHoles(zk: Client, { nameBytes, dataBytes, hasAcls }: Tree): Promise<void> {
  const first = (n: number): string => `/first${n}`.padEnd(nameBytes, 'x');
  const count = await fill(zk, first, dataBytes, hasAcls);
  for (let from = 0; from < count; from += 2000) {
    const tx = zk.multi();
    for (let n = from; n < Math.min(count, from + 2000); n += 5) tx.delete(first(n));
    await tx.commit();
  }
  await fill(zk, (n) => `/second${n}`.padEnd(2 * nameBytes, 'x'), 2 * dataBytes, hasAcls);
}

/** Returns a follower that has begun to receive a snapshot, and has made room for it. */
async function beginSnap(ensemble: Ensemble): Promise<{ leader: Server; follower: Server }> {
  const leader = await ensemble.whole();
  const [follower] = ensemble.others(leader);
  await follower.stop('SIGKILL');
  const zk = await clientOf(leader);
  await outrunCommitLog(zk);
  await zk.close();
  await follower.launch();
  await until(() => follower.logText().includes('drops its values') || !follower.running, patiently);
  return { leader, follower };
}

/** Restarts a leader with a write that no follower has. */
async function truncate(ensemble: Ensemble): Promise<Server> {
  const leader = await ensemble.whole();
  const followers = ensemble.others(leader);
  const zk = await clientOf(leader);
  const proposals = await metric(leader, 'proposal_count');
  await Promise.all(followers.map((follower) => follower.freeze()));
  const write = zk.set('/ballast', 'uncommitted').catch(() => undefined);
  await until(async () => (await metric(leader, 'proposal_count')) > proposals);
  await until(async () => (await leader.mode()) === null, patiently);
  await ensemble.stop('SIGKILL');
  await Promise.all([zk.close(), write]);
  await ensemble.start(...followers.map(({ sid }) => sid));
  await leader.start();
  return leader;
}

test.each(trees)(
  'members with $mebibytes MiB and a full tree of $kind survive a SNAP, its interruption, and a TRUNC',
  async (tree) => {
    const bytes = tree.mebibytes * 2 ** 20;
    const ensemble = await startEnsemble(3, { wrap: limitedTo(bytes) });
    const zk = await clientOf(await ensemble.whole());
    await zk.create('/ballast', new Uint8Array(500_000));
    await fillWithHoles(zk, tree);
    await zk.close();
    const expectRejoined = async (member: Server, stage: string): Promise<void> => {
      await until(async () => !member.running || (await member.mode()) !== null, patiently);
      expectAllRunning(ensemble, `${tree.kind}, ${tree.mebibytes} MiB, ${stage}`);
      expect(await metric(member, 'tree_size_bytes')).toBeGreaterThan(guideBytes(bytes) - 1e6);
      expect.soft(statusBytes(member, 'VmHWM')).toBeLessThan(tree.peakShare * bytes);
    };

    await step('a SNAP', async () => {
      const { follower } = await beginSnap(ensemble);
      await expectRejoined(follower, 'SNAP');
    });
    await step('a SNAP whose leader hangs', async () => {
      const { leader, follower } = await beginSnap(ensemble);
      await leader.freeze();
      await until(async () => !follower.running || (await follower.mode()) !== null, patiently);
      leader.thaw();
      expect(follower.logText()).toContain('reloading it from disk');
      await expectRejoined(follower, 'interrupted SNAP');
    });
    await step('a TRUNC', async () => {
      const member = await truncate(ensemble);
      await expectRejoined(member, 'TRUNC');
      expect(member.logText()).toMatch(/"kind":"TRUNC"[^]*drops its values/);
    });
  },
  1_200_000,
);
