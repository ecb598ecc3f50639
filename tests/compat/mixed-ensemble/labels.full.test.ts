// Client names and label files must be harmless to Apache, and the change stream must read its transactions.

import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from '@corral/client';
import { labelsInDirectory } from '@corral/storage';
import { expect, test } from 'vitest';
import { startEnsemble, startServer } from '../../harness/fixtures.ts';
import { eventually } from '../../harness/wait.ts';
import { changeLines } from '../../integration/server/api/change-lines.ts';

test.each(['apache', 'apache34'])('%s starts beside label files, and serves a named client', async (kind) => {
  const server = await startServer();
  for (const next of [kind, undefined]) {
    const zk = await connect(server.connectString, { name: '账单/1' });
    await zk.set('/', server.kind);
    expect([await zk.getText('/', { consistency: 'linearizable' }), zk.stats().connections]).toEqual([server.kind, 1]);
    await zk.close();
    await server.stop();
    expect(readdirSync(join(server.dataDir, 'version-2'))).toContain('clients.0');
    if (next !== undefined) await server.become(next);
  }
});

test.each([
  ['corral', 'apache'],
  ['apache', 'corral'],
])('%s follows %s with named clients and a change stream', async (...kinds) => {
  const ensemble = await startEnsemble(kinds);
  const [corral, apache] = ['corral', 'apache'].map((kind) => ensemble.members[kinds.indexOf(kind)]);
  for (const { connectString, kind } of [corral, apache]) {
    await using zk = await connect(connectString, { name: `at-${kind}` });
    const { stat } = await zk.create('/a', kind, { mode: 'ephemeral' });
    await expect(zk.multi().set('/a', 'no').delete('/missing').commit()).rejects.toMatchObject({ code: 'NoNode' });
    await eventually(async () => {
      const label = await labelsInDirectory(join(corral.dataDir, 'version-2')).labelAt(
        zk.session!.id,
        Number(stat.czxid),
      );
      expect(label?.name).toBe(kind === 'corral' ? 'at-corral' : undefined);
    });
  }
  const lines = await changeLines([`http://127.0.0.1:${corral.adminPort}`], '/a', { after: '1h' });
  expect(lines).toEqual(['create /a corral', 'delete /a', 'create /a apache', 'delete /a']);
  expect(apache.logText()).not.toMatch(/unexpected quorum packet|Unknown packet type: UNKNOWN ?71/i);
});
