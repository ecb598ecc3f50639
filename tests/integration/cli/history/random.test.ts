// History, past reads, undo and restore against a model, from every kind of source.

import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { tempDir } from '../../../harness/fixtures.ts';
import { Random } from '../../../harness/random.ts';
import { seed, sized } from '../../../harness/tier.ts';
import { apiServer } from '../../server/api/http.ts';
import { HistoryModel, rowText } from './model.ts';

const seeds = Array.from({ length: sized('HISTORIES', { ci: 1, full: 10 }) }, (_, at) => seed + at);

it.each(seeds)('a server, its data directory, its backup and its API agree with the model (seed %i)', async (own) => {
  const [dataDir, backup] = [tempDir(), tempDir()];
  await using server = await apiServer({ dataDir, snapCount: 40, 'admin.rateLimiterIntervalInMS': 0 });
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
    const page = await server.http.call('GET /history', { query: { path: '/h', recursive: true, limit: 33, cursor } });
    rows.push(...page.revisions.map(rowText));
    cursor = page.next;
  }
  expect(rows.sort()).toEqual(model.rows(() => true));

  rmSync(join(dataDir, 'version-2/log.1'));
  const objects = readdirSync(backup, { recursive: true, encoding: 'utf8' });
  rmSync(
    join(
      backup,
      objects.find((name) => name.includes('/log.0000000000000000'))!,
    ),
  );
  for (const source of sources) expect(await model.checkReads(source)).toBeGreaterThan(0);
  await model.checkReverts(admin, 60);
});
