// Kerberos between members, on the quorum and election ports.

import { hostname } from 'node:os';
import { expect, onTestFinished, test } from 'vitest';
import { loadSettings } from '@corral/config';
import { Kerberos } from '@corral/security';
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

test('as in ZooKeeper, the host must match in case, and a bind address admits nobody', async () => {
  const kdc = await startKdc();
  const key = await kdc.add('zkquorum/localhost');
  const kerberos = new Kerberos(loadSettings({ dataDir: kdc.dir, clientPort: 1, ...kdc.jaas({}) }));
  onTestFinished(() => kerberos.close());
  const outcomes: string[] = [];
  for (const host of ['zk1', 'ZK2', 'ZK1', 'zk2', hostname()]) {
    const initiator = kerberos.initiator(await kdc.add(`learner/${host}`), key.principal);
    const accept = kerberos.memberAcceptor(key, ['zk1', 'ZK2', '0.0.0.0']);
    let step = await accept((await initiator.step(new Uint8Array(0)))!);
    while (step.kind === 'challenge') step = await accept((await initiator.step(step.token))!);
    outcomes.push(step.kind);
  }
  expect(outcomes).toEqual(['proven', 'proven', 'failed', 'failed', 'failed']);
});
