// Records test-data/crossings-0.3.0.tar.gz from a built checkout of that release: record-crossings.js CHECKOUT

import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { writeAged } from '../../harness/aged.ts';
import { asset } from '../../harness/places.ts';
import { run } from '../../harness/process.ts';
import { Server } from '../../harness/server.ts';
import { until } from '../../harness/wait.ts';
import { corral, serverOf } from '../releases/checkout.ts';
import { cross, crossingOptions, layouts } from './crossing.ts';
import type { Layout } from './crossing.ts';

const checkout = resolve(process.argv[2]);
const work = mkdtempSync(join(tmpdir(), 'corral-crossings-'));

for (const layout of Object.keys(layouts) as Layout[]) {
  const server = await Server.start({ ...crossingOptions, ...serverOf(checkout), dir: join(work, layout) });
  const admin = ['--admin', `127.0.0.1:${server.adminPort}`];
  const backup = ['backup', 'run', join(server.dir, 'backup'), ...admin];
  const attempt = async (argv: string[]): Promise<void> => console.log(layout, argv[0], await corral(checkout, argv));
  try {
    await attempt(backup);
    // The backup has replaced the snapshot by one on which the release cannot restart.
    if (layout === 'log-from-counter-0') writeAged(server.dataDir, crossingOptions.agedTo);
    await cross(server, layout);
    // These fail at the boundary. Whatever they leave behind belongs to the record.
    await attempt(['history', '/step', ...admin]);
    await attempt(backup);
    await until(() => readdirSync(join(server.dataDir, 'version-2')).some((name) => name.startsWith('index.')));
  } finally {
    await server.stop();
  }
}

// The index of a finished log counts only while that has the same time, which this format keeps exactly.
const archive = asset('tests/compat/disk/test-data/crossings-0.3.0.tar.gz');
const options = ['--format=posix', '--numeric-owner', '--exclude=zoo.cfg', '--exclude=server.log'];
await run('tar', ['-czf', archive, ...options, '-C', work, '.']);
rmSync(work, { recursive: true });
