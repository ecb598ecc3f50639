import dns from 'node:dns/promises';
import { syncBuiltinESMExports } from 'node:module';
import { connect } from 'node:tls';
import type { FlatSettings } from '@corral/config';
import { authPacket, authStatus } from '@corral/protocol';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { until } from '../../../harness/wait.ts';
import { mockLookup } from '../net/mock-lookup.ts';
import * as f from './fixtures.ts';
import { Peer, call, greeting, memberLogin, memberSasl, memberTls } from './peers.ts';

const holding = ({ file }: f.Holder): FlatSettings => ({ ...memberTls, 'ssl.quorum.keyStore.location': file });
const checking = { ...memberTls, 'ssl.quorum.crl.location': f.crlFile };
const optionalSasl = { ...memberSasl, 'quorum.auth.serverRequireSasl': false };

const upgrades: Record<string, readonly FlatSettings[]> = {
  TLS: [
    {},
    { ...memberTls, sslQuorum: false, portUnification: true },
    { ...memberTls, portUnification: true },
    memberTls,
  ],
  SASL: [{}, { ...optionalSasl, 'quorum.auth.learnerRequireSasl': false }, optionalSasl, memberSasl],
};

describe.each(['election', 'quorum'] as const)('on the %s port', (port) => {
  it.each(Object.entries(upgrades))(
    'members at most one step apart in the upgrade to %s can connect',
    async (_, steps) => {
      for (const [a, from] of steps.entries())
        for (const [b, to] of steps.entries()) {
          const isRefused = (a >= 2 && b === 0) || (a < 2 && b === 3);
          expect(await call(from, to, port), `step ${a} calls step ${b}`).toMatch(
            isRefused ? /the peer (uses|does not use) (TLS|SASL)/ : /^received$/,
          );
        }
    },
  );

  it.each([{}, memberTls])('a duplicate connection that the caller closes is no failed handshake (%#)', async (tls) => {
    using caller = new Peer({ ...memberSasl, ...tls }, (connection) => connection.close());
    using listener = new Peer({ ...memberSasl, ...tls });
    caller.network.dial(1, port, [{ host: '127.0.0.1', port: await listener.listen(port) }]);
    await until(() => caller.ended > 0 && listener.network.handshakes.size === 0);
    expect([...caller.failures, ...listener.failures]).toEqual([]);
  });

  it('SASL runs inside TLS', async () => {
    const both = { ...memberTls, ...memberSasl };
    expect([await call(both, both, port), await call(memberTls, both, port)]).toEqual([
      'received',
      'the peer does not use SASL',
    ]);
  });

  it.each([
    ['another authority', f.untrusted, 'no CA in the trust store has signed'],
    ['another host', f.elsewhere, "the peer's certificate is for 192.0.2.1, not for"],
    ['a revoked holder', f.revoked, 'certificate revoked'],
  ])('a certificate of %s is refused in both directions (CVE-2026-59969)', async (_, holder, reason) => {
    expect(await call(holding(holder), checking, port)).toContain(reason);
    using caller = new Peer(checking);
    using listener = new Peer(holding(holder));
    caller.network.dial(1, port, [{ host: '127.0.0.1', port: await listener.listen(port) }]);
    await until(() => caller.ended > 0);
    expect([caller.opened, caller.failures]).toEqual([0, [expect.stringContaining(reason)]]);
  });

  it.each([memberTls, memberSasl])(
    'CVE-2018-8012: an unauthenticated peer gets no byte, and none reaches the core (%#)',
    async (settings) => {
      using member = new Peer(settings);
      const socket = await f.idle(await member.listen(port), Buffer.concat([greeting, Buffer.alloc(100)]));
      await until(() => socket.destroyed);
      expect([socket.bytesRead, member.opened, member.received.length]).toEqual([0, 0, 0]);
    },
  );

  it.each(['zk@R', 'zk/', 'zk/evil@R', 'ZK', 'zk ', 'ｚk', ''])(
    'CVE-2023-44981: the name "%s" is not zk',
    async (name) => {
      expect(await call({ ...memberSasl, ...memberLogin(name) }, memberSasl, port)).toContain(
        'user or password is wrong',
      );
    },
  );

  it.each(['', 'rspauth=00'])(
    'a listener that only claims success ("%s") can neither send nor receive',
    async (token) => {
      const challenge = authPacket(authStatus.inProgress, Buffer.from('nonce="n"'));
      using impostor = new Peer({}, (connection) =>
        connection.send(
          Buffer.concat([challenge, authPacket(authStatus.success, Buffer.from(token)), Buffer.from('a vote')]),
        ),
      );
      using member = new Peer(memberSasl, (connection) =>
        [greeting, Buffer.from('private')].forEach((bytes) => connection.send(bytes)),
      );
      member.network.dial(1, port, [{ host: '127.0.0.1', port: await impostor.listen(port) }]);
      await until(() => member.ended > 0 && impostor.ended > 0);
      expect([member.received.length, impostor.received.includes('private')]).toEqual([0, false]);
    },
  );

  it('idle unauthenticated connections cannot lock out a member', async () => {
    using listener = new Peer(memberTls);
    const number = await listener.listen(port);
    for (let count = 0; count < 300; count++) await f.idle(number);
    using caller = new Peer(memberTls);
    caller.network.dial(1, port, [{ host: '127.0.0.1', port: number }]);
    await until(() => listener.opened + caller.ended > 0);
    expect(listener.opened).toBe(1);
  });
});

it.each([
  [memberTls, memberTls],
  [memberSasl, memberSasl],
  [{}, optionalSasl],
  [{}, upgrades['TLS'][1]],
  [memberTls, { ...memberTls, ...optionalSasl }],
])('the initial message of a member that disconnects right away is delivered (%#)', async (from, to) => {
  using listener = new Peer(to);
  using caller = new Peer(from, (connection) => {
    connection.send(greeting);
    connection.close();
  });
  caller.network.dial(1, 'election', [{ host: '127.0.0.1', port: await listener.listen('election') }]);
  await until(() => listener.ended + listener.failures.length > 0);
  expect([listener.received, listener.failures]).toEqual([greeting, []]);
});

it('CVE-2026-24281: the names of a certificate are looked up, and never the address of its holder', async () => {
  const addresses: Record<string, string> = { 'here.test': '127.0.0.1', 'there.test': '192.0.2.1' };
  mockLookup((host) => addresses[host]);
  const reverse = vi.spyOn(dns, 'reverse').mockResolvedValue(['there.test']);
  const service = vi.spyOn(dns, 'lookupService').mockResolvedValue({ hostname: 'there.test', service: '' });
  syncBuiltinESMExports();
  onTestFinished(() => {
    vi.restoreAllMocks();
    syncBuiltinESMExports();
  });
  const lenient = { ...memberTls, 'ssl.quorum.allowReverseDnsLookup': true };
  const callAs = async (host: string): Promise<string> =>
    call(holding(await f.holder('a', { hosts: [host] })), lenient);
  expect([await callAs('here.test'), await callAs('there.test')]).toEqual([
    'received',
    expect.stringContaining('not for the address'),
  ]);
  expect([reverse.mock.calls, service.mock.calls]).toEqual([[], []]);
});

// Corral refuses to start with such a key store, so the caller is a plain TLS client.
it.each(['localhost', '127.0.0.1'])('the certificate of the client %s is not that of a member', async (name) => {
  using listener = new Peer(memberTls);
  const { ca, cert, key } = await f.holder(name, { hosts: [] });
  const socket = connect({ host: '127.0.0.1', port: await listener.listen('quorum'), ca, cert, key });
  socket.on('error', () => socket.destroy()).end('a message');
  await until(() => listener.failures.length + listener.opened > 0);
  expect(listener.failures.join()).toContain("the peer's certificate is for no host");
});
