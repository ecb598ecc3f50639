// Kerberos between members, on the quorum and election ports.

import { expect, test } from 'vitest';
import type { KeytabLogin } from '../../harness/kdc.ts';
import { call, memberSasl } from '../server/security/peers.ts';
import { startKdc } from './fixtures.ts';

test('only the principal of a member host is admitted', async () => {
  const kdc = await startKdc();
  const [service, member] = [await kdc.add('zkquorum/localhost'), await kdc.add('learner/127.0.0.1')];
  const as = (login: KeytabLogin) => ({
    ...memberSasl,
    dataDir: kdc.dir,
    ...kdc.jaas({ QuorumServer: service, QuorumLearner: login }),
  });
  for (const port of ['quorum', 'election'] as const) expect(await call(as(member), as(member), port)).toBe('received');
  for (const name of ['alice', 'learner/elsewhere'])
    expect(await call(as(await kdc.add(name)), as(member))).toMatch(/is not a member.*refused the Kerberos ticket/);
  expect(await call(memberSasl, as(member))).toContain('another SASL mechanism');
  expect(await call(as(member), memberSasl)).toContain('the peer uses Kerberos');
  expect(await call(as(member), {})).toContain('needs quorum.auth.enableSasl');
});
