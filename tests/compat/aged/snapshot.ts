// The data of an installation that has run for years, written directly as a snapshot.

import { createHash } from 'node:crypto';
import { sequenceSuffix } from '@corral/protocol';
import type { Snapshot } from '../../harness/snapshot.ts';
import { openAcl } from '../../harness/wire/jute.ts';

export const credential = 'ops:secret';

const owner = { perms: 31, scheme: 'digest', id: `ops:${createHash('sha1').update(credential).digest('base64')}` };
const acls = [openAcl, [owner], [owner, { ...openAcl[0], perms: 1 }], [{ perms: 31, scheme: 'ip', id: '127.0.0.0/8' }]];

type Row = [path: string, counter?: number, aclIndex?: number];

/** `/queue` has `width` children, and `/tables` twice as many descendants. */
function* rows(width: number): Generator<Row> {
  yield ['/busy'];
  yield ['/queue', 5_000_000];
  for (let n = 1; n <= width; n++) yield [`/queue/job-${sequenceSuffix(5_000_000 - n)}`];
  yield ['/tables', width / 50];
  for (let table = 0; table < width / 50; table++) {
    yield [`/tables/${table}`, table % 10 === 0 ? 2_000_000 : 99 + (table % 3), table % acls.length];
    for (let n = 0; n < 99; n++) yield [`/tables/${table}/${n}`, 0, n % acls.length];
  }
  // Each scenario has its own application.
  for (const name of ['cli', 'remote', 'member', 'SIGINT', 'SIGKILL']) {
    yield [`/${name}`, 3];
    yield [`/${name}/lock`, 3_000_000];
    yield [`/${name}/accounts`, 1, 1];
    yield [`/${name}/accounts/0123456789`, 0, 2];
    yield [`/${name}/jobs`, 5000, 2];
    yield [`/${name}/jobs/job-0000004999`];
  }
  yield ['/ids', 100_000];
}

export const agedSnapshot = (width: number): Snapshot => ({
  zxid: 0x1_0100_0000,
  acls: new Map(acls.map((entries, at) => [at + 1, entries])),
  nodes: Array.from(rows(width), ([path, cversion = 0, aclIndex = 0]) => ({
    path,
    data: `value of ${path}`,
    cversion,
    aclId: aclIndex + 1,
  })),
});
