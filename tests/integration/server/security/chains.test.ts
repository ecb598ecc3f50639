// Certificates with more than one issuer: CAs that have signed each other, and intermediate CAs.

import { writeFileSync } from 'node:fs';
import { connect as connectTcp } from 'node:net';
import { TLSSocket, createSecureContext } from 'node:tls';
import type { DetailedPeerCertificate, PeerCertificate } from 'node:tls';
import { expect, onTestFinished, test, vi } from 'vitest';
import { fetchWith, fourLetterWord } from '@corral/admin-client';
import { revocationList } from '@corral/authority';
import type { Credentials } from '@corral/authority';
import { connect } from '@corral/client';
import { dialTls } from '@corral/member';
import type { Tls } from '@corral/security';
import { until } from '../../../harness/wait.ts';
import * as f from './fixtures.ts';
import { authority, pemOf } from './pki.ts';
import type { Authority } from './pki.ts';
import { opened, send } from './remote-admin.ts';

const old = await authority('old');
const next = await authority('new');
const crossed = [await authority('new', { same: next, by: old }), await authority('old', { same: old, by: next })];
const cycle = [...crossed, old, next];
const own = await f.holder('server', { by: old });

/** The lists of all CAs. With `revoked`, that of its issuer names it. */
async function lists(all: readonly Authority[], issuer?: Authority, revoked?: Credentials): Promise<string> {
  const texts = all.map((one) => revocationList(one, one === issuer ? [revoked!.cert] : []));
  return (await Promise.all(texts)).join('');
}

const started = (trusted: readonly Authority[], crl?: string): Promise<f.Started> =>
  f.started({
    ...Object.fromEntries(Object.entries(opened).filter(([key]) => key !== 'ssl.crl.location')),
    'ssl.keyStore.location': own.file,
    'ssl.trustStore.location': f.fileWith(pemOf(trusted)),
    ...(crl !== undefined && { 'ssl.crl.location': crl }),
  });

/** Counts the requests for a whole chain. It passes none on, because the test would hang. */
function countWalks(): () => number {
  const read = Reflect.get(TLSSocket.prototype, 'getPeerCertificate') as (this: TLSSocket) => PeerCertificate;
  const spy = vi.spyOn(TLSSocket.prototype, 'getPeerCertificate').mockImplementation(function (this: TLSSocket) {
    return read.call(this);
  });
  onTestFinished(() => spy.mockRestore());
  return () => spy.mock.calls.filter(([detailed]) => detailed === true).length;
}

test('neither end of any connection lets Node follow CAs that have signed each other', async () => {
  await using running = await started(cycle);
  const { key, cert } = await f.holder('admin', { by: next });
  const tls = { key, cert, ca: pemOf(cycle), allowPartialTrustChain: true };
  const [host, port] = ['127.0.0.1', running.server.securePort!];
  const asMember = { context: () => createSecureContext(tls), verifiesHosts: true } as Partial<Tls> as Tls;
  const metrics = `${running.adminUrl.replace('http:', 'https:')}/metrics`;
  const ways = {
    'the client': async () => (await connect(`${host}:${port}`, { tls, timeout: 60_000 })).close(),
    'a four-letter word': async () => expect(await fourLetterWord('srvr', { host, port, tls }, 60_000)).toMatch('Mode'),
    'an admin request': async () => expect(await (await fetchWith(tls)(metrics, {})).text()).toMatch('znode_count'),
    'a member': async () => (await dialTls(connectTcp({ host, port }), asMember, host)).destroy(),
  };
  const walks = countWalks();
  for (const [way, use] of Object.entries(ways)) {
    await use();
    expect(walks(), way).toBe(0);
  }
});

test("a client's checkServerIdentity can still read the issuers", async () => {
  await using running = await started([old]);
  const issuers: unknown[] = [];
  const checkServerIdentity = (_: string, shown: PeerCertificate): undefined =>
    void issuers.push((shown as DetailedPeerCertificate).issuerCertificate.subject.CN);
  const tls = { key: own.key, cert: own.cert, ca: old.cert, checkServerIdentity };
  await (await connect(`127.0.0.1:${running.server.securePort}`, { tls, timeout: 60_000 })).close();
  expect(issuers).toContain('old');
});

const lasting = await authority('middle', { by: next });
const middle = await authority('middle', { by: next, same: lasting, days: 10 });
const below = await f.holder('admin', { by: lasting });
const bystander = await f.holder('admin', { by: old });

async function openStream(server: f.Started, { key, cert }: Credentials, sent: readonly Authority[] = []) {
  const caller = { key, cert: cert + pemOf(sent), ca: old.cert, localAddress: '127.0.0.1' };
  const answer = await send(server, caller, 'GET /api/v1/events?topics=metrics');
  expect(answer.statusCode).toBe(200);
  return answer.on('error', () => undefined).resume();
}

const placements = [
  ['the caller sends', [old, next], [middle]],
  ['the trust store has', [old, next, middle], []],
  ['the caller sends, below CAs that have signed each other', cycle, [middle]],
] as const;

test.each(placements)('a connection ends with the expiry of an issuer that %s', async (_, trusted, sent) => {
  await using server = await started(trusted);
  const [lost, spared] = [await openStream(server, below, sent), await openStream(server, bystander)];
  const now = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 11 * f.dayMs);
  await until(() => lost.destroyed).finally(() => now.mockRestore());
  expect(spared.destroyed).toBe(false);
});

test.each(placements)('a connection ends with the revocation of an issuer that %s', async (_, trusted, sent) => {
  const crl = f.fileWith(await lists([old, next, lasting]));
  await using server = await started(trusted, crl);
  const [lost, spared] = [await openStream(server, below, sent), await openStream(server, bystander)];
  writeFileSync(crl, await lists([old, next, lasting], next, middle));
  await until(() => lost.destroyed);
  expect(spared.destroyed).toBe(false);
});

test('the issuers that a caller sends are read once, because Node 20 leaks them', async () => {
  await using server = await started([old, next]);
  const read = vi.spyOn(TLSSocket.prototype, 'getPeerX509Certificate');
  onTestFinished(() => read.mockRestore());
  for (let count = 0; count < 3; count++) (await openStream(server, below, [middle])).destroy();
  await openStream(server, bystander);
  expect(read).toHaveBeenCalledTimes(1);
});
