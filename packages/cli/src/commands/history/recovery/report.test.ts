import { expect, it } from 'vitest';
import type { Recovery } from '@corral/history';
import type { History } from '../source.ts';
import type { Restoring } from './choices.ts';
import { RecoveryReport } from './report.ts';

it('--dry-run lists every item that a busy worker has consumed, and counts them as missing', async () => {
  const paths = Array.from({ length: 600_000 }, (_, at) => `/q/${at}`);
  const txn = { zxid: 1, time: 0, session: 1n };
  const entry = { first: txn, last: txn, nodes: paths.length, paths, tops: paths, seemsConsumed: true, rank: 0 };
  const report = await RecoveryReport.of(
    { flags: { dryRun: true }, globals: { target: { server: 'zk.invalid' } } } as Restoring,
    { labels: { labelAt: () => Promise.resolve(undefined) } } as unknown as History,
    { top: '/q', deleters: [], leftOut: [entry], missing: paths.length, consumed: paths.length } as unknown as Recovery,
  );
  expect(report.timeline(false).filter((row) => row.startsWith('  /q/')).length).toBe(paths.length);
  expect(report.result).toMatch(/^600,?000 nodes are still missing .* seems to have consumed all$/);
});
