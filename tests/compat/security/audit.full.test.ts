// The same commands leave the same audit lines at both kinds of server, so that parsers of Apache's format keep working.

import { connect } from '@corral/client';
import { expect, test } from 'vitest';
import { startEnsemble } from '../../harness/fixtures.ts';
import { kindUnderTest } from '../../harness/tier.ts';
import { noAdmin } from '../suite.ts';

test("audit lines about nodes are Apache's", async () => {
  const expected = await auditOf('apache');
  expect(expected.length).toBeGreaterThanOrEqual(10);
  expect(await auditOf(kindUnderTest)).toEqual(expected);
});

async function auditOf(kind: string): Promise<string[]> {
  const settings = { ...noAdmin, 'audit.enable': true, standaloneEnabled: false };
  const [server] = (await startEnsemble([kind], { settings })).members;
  await work(server.connectString);
  await server.stop();
  const lines = server.logText().match(/(session=0x\w+\t)?user=.*(znode=|=multiOperation|=serverStart).*/g) ?? [];
  return lines.map(comparable);
}

/** Apache lists users in no order. */
const comparable = (line: string): string =>
  line.replace(/^session=\w+/, '').replace(/user=([^\t]*)/, (_, users: string) => users.split(',').sort().join());

async function work(address: string): Promise<void> {
  const zk = await connect(address, { auth: [{ scheme: 'digest', id: 'ann:secret' }] });
  await zk.create('/a', 'value');
  await zk.create('/a/e-', '', { mode: 'ephemeralSequential' });
  await zk.set('/a', 'other');
  await zk.setAcl('/a', 'open');
  await zk.multi().create('/m', '').set('/m', 'x').delete('/m').commit();
  await Promise.allSettled([zk.create('/a'), zk.set('/none', ''), zk.delete('/a')]);
  await expect(zk.multi().delete('/none').commit()).rejects.toThrow();
  await zk.close();
}
