// History, past reads, undo and restore against a model, from every kind of source.

import { readdirSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { logFilesIn } from '@corral/core';
import { expect, it } from 'vitest';
import { ages, passBoundaries, writeAged } from '../../../harness/aged.ts';
import { tempDir } from '../../../harness/fixtures.ts';
import { Random } from '../../../harness/random.ts';
import { seed, sized } from '../../../harness/tier.ts';
import { apiServer } from '../../server/api/http.ts';
import { HistoryModel, rowText } from './model.ts';

/** The aged histories meet their boundary at different points, from the first backup to the last. */
const variants = Array.from({ length: sized('HISTORIES', { ci: 2, full: 5, long: 15 }) }, (_, at) => {
  const all = ages(30 + new Random(seed + at).below(130));
  return { own: seed + at, ...all[at % all.length] };
});

it.each(variants)(
  'a server, its files, its backup and its API agree with the model: $age, seed $own',
  async (variant) => {
    const { own, agedTo } = variant;
    const [dataDir, backup] = [tempDir(), tempDir()];
    if (agedTo !== undefined) writeAged(dataDir, agedTo);
    await using server = await apiServer({ dataDir, snapCount: 40, 'admin.rateLimiterIntervalInMS': 0 });
    if (agedTo !== undefined) await passBoundaries(server.port);
    const model = new HistoryModel(`127.0.0.1:${server.port}`, new Random(own));
    const admin = ['--admin', server.adminUrls[0]];
    const ship = async (every: string): Promise<void> =>
      expect(await model.run('backup', 'run', backup, '--snapshot-every', every, ...admin)).toMatchObject({ code: 0 });
    for (const every of ['1d', '1d', '1ms']) {
      await ship(every);
      await model.write(40);
      await model.closeLargeSession();
    }
    await model.write(20);
    await ship('1d');
    const sources = [admin, ['--data-dir', dataDir], ['--backup', backup]];
    for (const source of sources) expect(await model.checkReads(source)).toBe(0);

    const rows: string[] = [];
    for (let cursor: string | null | undefined; cursor !== null;) {
      const page = await server.http.call('GET /history', {
        query: { path: '/h', recursive: true, limit: 33, cursor },
      });
      rows.push(...page.revisions.map(rowText));
      cursor = page.next;
    }
    expect(rows.sort()).toEqual(model.rows(() => true));

    // The first log may end before the model's first write, because the server draws its snapshot threshold.
    const logDir = join(dataDir, 'version-2');
    for (const { name, zxid } of logFilesIn(readdirSync(logDir)))
      if (zxid <= model.states[0].zxid) rmSync(join(logDir, name));
    // Segments sort by zxid. Their chains do not, if two begin within a second.
    const objects = readdirSync(backup, { recursive: true, encoding: 'utf8' });
    const segments = objects.filter((key) => basename(key).startsWith('log.'));
    const [firstSegment] = segments.sort((a, b) => (basename(a) < basename(b) ? -1 : 1));
    rmSync(join(backup, firstSegment));
    for (const source of sources) expect(await model.checkReads(source)).toBeGreaterThan(0);
    await model.checkReverts(admin, 60);
  },
);
