// What corral certs revoke and corral users rm do to a running server, and what doctor says if they do nothing.

import { readFileSync } from 'node:fs';
import { connect } from '@corral/client';
import { expect, it, onTestFinished } from 'vitest';
import { until } from '../../../harness/wait.ts';
import { fileWith, started } from '../../server/security/fixtures.ts';
import { agedAuthority, serving } from '../certificates.ts';

const holders = { zk: 100, admin: 100, app: 100 };

it.each([0, 1])('certs revoke disconnects the holder and nobody else, with %i threads', async (threads) => {
  const { file, address, corral } = await serving(2000, holders, threads);
  const [spared, lost] = await Promise.all(
    ['admin', 'app'].map(async (name) => {
      const [ca, cert] = [readFileSync(file('ca.pem')), readFileSync(file(`${name}.pem`))];
      const client = await connect(address, { tls: { ca, cert, key: cert } });
      onTestFinished(() => client.close());
      const states: string[] = [];
      client.on('state', (state) => states.push(state));
      return { client, states };
    }),
  );
  expect(await corral(`certs revoke app -y --dir ${file('.')}`)).toMatchObject({ code: 0 });
  await until(() => lost.states.length > 0);
  await spared.client.set('/', 'x');
  expect(spared.states).toEqual([]);
});

it.each([
  ['beside its trust store', false, 'this server accepts a certificate'],
  ["on doctor's machine", true, 'it accepts a certificate'],
])('doctor fails if a server ignores a list %s', async (_, isCopy, text) => {
  const { file, corral } = await agedAuthority(2000, holders);
  const trusted = isCopy ? fileWith(readFileSync(file('ca.pem'))) : file('ca.pem');
  await corral(`certs revoke app -y --dir ${file('.')}`);
  const doctor = async (more: object) => {
    const stores = { 'ssl.keyStore.location': file('zk.pem'), 'ssl.trustStore.location': trusted };
    await using running = await started({
      secureClientPort: 0,
      secureClientPortAddress: '127.0.0.1',
      ...stores,
      ...more,
    });
    const tls = `--ca ${file('ca.pem')} --cert ${file('admin.pem')}`;
    await corral(`context add admin 127.0.0.1:${running.server.securePort} ${tls}`);
    return await corral(`doctor --context admin --timeout 5m`);
  };
  const ignoring = await doctor({});
  expect(ignoring).toMatchObject({ code: 1, out: expect.stringContaining(text) as string });
  expect(await doctor({ 'ssl.crl.location': file('crl.pem') })).toMatchObject({ code: 0 });
});

it('users rm leaves no empty file, which a server would take for an unfinished save', async () => {
  const { file, corral } = await agedAuthority(2000, {});
  for (const verb of ['add', 'rm']) await corral(`users ${verb} bob --file ${file('users')}`);
  expect(readFileSync(file('users'), 'utf8')).toMatch(/^#.*\n$/);
});
