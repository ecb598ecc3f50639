// A member that receives a snapshot keeps its history, and copies the missing part from the others.

import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '@corral/client';
import type { FlatSettings } from '@corral/config';
import { measureDisk } from '@corral/storage';
import { expect, it, vi } from 'vitest';
import { supply } from '../../../../packages/member/src/backfill/supply.ts';
import { Transfer } from '../../../../packages/member/src/backfill/transfer.ts';
import { eventually } from '../../../harness/wait.ts';
import { changeLines } from './change-lines.ts';
import type { ApiServer } from './http.ts';
import { apiMembers } from './members.ts';
import { isFull, sampled } from '../../../harness/tier.ts';

const patience = { timeout: 180_000, interval: 100 };
const serving = (...members: ApiServer[]) =>
  vi.waitUntil(() => members.every(({ server }) => server.host.engine.isServing), patience);

async function ensemble(settings: FlatSettings) {
  const start = await apiMembers();
  const members = await Promise.all([1, 2, 3].map((sid) => start(sid, settings)));
  await serving(...members);
  const lines: string[] = [];
  const write = async (at: number, count: number, data = ''): Promise<void> => {
    await using zk = await connect(`127.0.0.1:${members.at(at)!.port}`, { timeout: 60_000 });
    for (let left = count; left > 0; left--) {
      const path = `/n${lines.length / 2}`;
      await zk.create(path, data);
      await zk.delete(path);
      lines.push(`create ${path} ${data}`.trim(), `delete ${path}`);
    }
  };
  const restart = async (at: number, meanwhile: (dir: string) => Promise<void>, own: FlatSettings = {}) => {
    const { dataDir } = members[at].server.config;
    await members[at].stop();
    await serving(...members.filter((_, other) => other !== at));
    await meanwhile(join(dataDir, 'version-2'));
    members[at] = await start(at + 1, { ...settings, ...own, dataDir });
    await serving(...members);
  };
  const isComplete = ({ adminUrls, http }: ApiServer) =>
    vi.waitFor(async () => {
      expect(await changeLines(adminUrls, '/')).toEqual(lines);
      expect(await http.call('GET /history', { query: { path: '/n0' } })).toMatchObject({
        revisions: [{}, {}],
        gaps: [],
      });
    }, patience);
  return { members, write, restart, isComplete };
}

it.each(sampled(['keeps', 'loses']))(
  'has the whole history everywhere after each member in turn %s its disk',
  async (disk) => {
    const settings = { forceSnapshotSync: true, snapCount: 20, 'snapshot.compression.method': 'gz' };
    const { members, write, restart, isComplete } = await ensemble(settings);
    await write(0, 5);
    for (const at of [2, 1, 0]) {
      await restart(at, async (dir) => {
        if (disk === 'loses') rmSync(dir, { recursive: true });
        await write(at - 1, 30);
      });
      if (disk === 'loses') await isComplete(members[at]);
    }
    for (const member of members) {
      await isComplete(member);
      expect(readdirSync(join(member.server.host.disk.dirs.snapDir, 'history'))).toContain('snapshot.0');
    }
  },
);

it.runIf(isFull)(
  'copies only the newest part of a gap that exceeds its size limit, even if the purge keeps up',
  async () => {
    const { members, write, restart } = await ensemble({ forceSnapshotSync: true, snapCount: 20 });
    await write(0, 1);
    using fill = vi.spyOn(Transfer.prototype, 'fill');
    const { offer } = supply;
    using _slow = vi.spyOn(supply, 'offer').mockImplementation((...args) => sleep(500).then(() => offer(...args)));
    await restart(0, () => write(1, 180, 'x'.repeat(200_000)), { 'history.maxSizeInMb': 12 });
    const { server, http } = members[0];
    const revisionsOf = async (path: string) => (await http.call('GET /history', { query: { path } })).revisions;
    const copied = () => [...new Set(fill.mock.contexts as Transfer[])].reduce((sum, { bytes }) => sum + bytes, 0);
    await eventually(async () => {
      expect(fill.mock.settledResults.map(({ type }) => type)).not.toContain('incomplete');
      expect(await revisionsOf('/n165')).toHaveLength(2);
      expect(await revisionsOf('/n10')).toEqual([]);
      const { logs } = await measureDisk(server.host.disk.dirs);
      expect(logs.reduce((sum, { bytes }) => sum + bytes, 0)).toBeLessThan(13 << 20);
    });
    expect(copied()).toBeGreaterThan(0);
    expect(copied()).toBeLessThan(20 << 20);
  },
);
