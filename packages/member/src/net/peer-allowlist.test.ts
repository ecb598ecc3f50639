import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { isAddressOrSubnet } from '@corral/platform';
import { NameResolver } from '@corral/protocol';
import { PeerAllowlist, isAddressOf } from './peer-allowlist.ts';

/** A fake DNS that can change and fail, and counts lookups. */
class Names {
  readonly known = new Map<string, readonly string[]>();
  asked = 0;
  now = 0;

  readonly resolver = new NameResolver({
    lookup: (host, done) => {
      this.asked++;
      if (host !== 'slow') queueMicrotask(() => done({ addresses: this.known.get(host) ?? [] }));
    },
    after: () => () => undefined,
  });

  peers(allowed: 'any' | readonly string[] | undefined, ...members: string[]): PeerAllowlist {
    const peers = new PeerAllowlist(allowed, this.resolver, () => this.now);
    peers.setMembers(members);
    return peers;
  }
}

const admitted = async (peers: PeerAllowlist, address: string): Promise<boolean> =>
  peers.admits(address) ?? (await peers.resolved(address));

describe('allowed peer addresses', () => {
  it('are those of the members, by number and by name', async () => {
    const names = new Names();
    names.known.set('zk2', ['10.0.0.2', 'fd00::2']);
    const peers = names.peers([], '10.0.0.1', 'zk2', 'fd00::3');
    for (const address of ['10.0.0.1', '10.0.0.2', 'fd00::2', 'fd00:0:0::3', '::ffff:10.0.0.1', '::FFFF:10.0.0.2'])
      expect([address, await admitted(peers, address)]).toEqual([address, true]);
    for (const address of ['10.0.0.3', '127.0.0.1', '::1', 'fd00::4', '::ffff:10.0.0.3', 'fe80::1%eth0', ''])
      expect([address, await admitted(peers, address)]).toEqual([address, false]);
  });

  it('include the hosts that voters announce, unless the setting is explicit', async () => {
    const names = new Names();
    names.known.set('zk4', ['10.0.0.4']);
    const announced = ['zk4'];
    const [byDefault, explicit] = [names.peers(undefined, '10.0.0.1'), names.peers([], '10.0.0.1')];
    for (const peers of [byDefault, explicit]) peers.setAnnounced(() => announced);
    expect(await admitted(byDefault, '10.0.0.4')).toBe(true);
    expect(await admitted(byDefault, '10.0.0.5')).toBe(false);
    expect(await admitted(explicit, '10.0.0.4')).toBe(false);
    expect([...byDefault.hosts], 'TLS and SASL trust only the local configuration').toEqual(['10.0.0.1']);
    announced.pop();
    expect(await admitted(byDefault, '10.0.0.4')).toBe(false);
  });

  it('are all of this machine when a member is reached over loopback', async () => {
    const names = new Names();
    names.known.set('localhost', ['127.0.0.1']);
    for (const member of ['127.0.0.3', '::1', 'localhost']) {
      const peers = names.peers([], member, '10.0.0.1');
      for (const address of ['127.0.0.1', '127.9.9.9', '::1', '::ffff:127.0.0.1'])
        expect([member, address, await admitted(peers, address)]).toEqual([member, address, true]);
      expect(await admitted(peers, '10.0.0.2')).toBe(false);
    }
  });

  it('include the configured extra addresses, or all', async () => {
    const peers = new Names().peers(['10.1.0.0/16', '192.0.2.7', 'fd01::/16'], '10.0.0.1');
    for (const address of ['10.0.0.1', '10.1.255.1', '192.0.2.7', 'fd01:ffff::1', '::ffff:10.1.0.1'])
      expect([address, await admitted(peers, address)]).toEqual([address, true]);
    for (const address of ['10.2.0.0', '192.0.2.8', 'fd02::1'])
      expect([address, await admitted(peers, address)]).toEqual([address, false]);
    expect(new Names().peers('any').admits('198.51.100.1')).toBe(true);
  });

  it('follow DNS changes, and survive a DNS outage', async () => {
    const names = new Names();
    names.known.set('pod-1', ['10.0.0.1']);
    const peers = names.peers([], 'pod-1');
    expect(await admitted(peers, '10.0.0.1')).toBe(true);
    names.known.delete('pod-1');
    names.now += 10_000;
    expect(await admitted(peers, '10.0.0.9')).toBe(false);
    expect(await admitted(peers, '10.0.0.1')).toBe(true);
    names.known.set('pod-1', ['10.0.0.9']);
    names.now += 10_000;
    expect(await admitted(peers, '10.0.0.9')).toBe(true);
    expect(peers.admits('10.0.0.1')).toBe(false);
  });

  it('include the address of a sidecar only if it is configured', async () => {
    const names = new Names();
    for (const address of ['127.0.0.6', '::ffff:127.0.0.6']) {
      expect(await admitted(names.peers([], '127.0.0.1', '10.0.0.2'), address)).toBe(false);
      expect(await isAddressOf(['127.0.0.1'], address, [])).toBe(false);
      expect(await admitted(names.peers([], '127.0.0.6'), address)).toBe(true);
      expect(await admitted(names.peers(['127.0.0.6'], '10.0.0.2'), address)).toBe(true);
    }
  });

  it('are found, also after a move, while the lookup of another name hangs', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    onTestFinished(() => void vi.useRealTimers());
    const names = new Names();
    const peers = names.peers([], 'slow', 'zk');
    for (const address of ['10.0.0.1', '10.0.0.2']) {
      names.known.set('zk', [address]);
      names.now += 10_000;
      expect(await admitted(peers, address)).toBe(true);
      expect(await isAddressOf(['slow', 'zk'], address, [], names.resolver)).toBe(true);
    }
    const untrusted = admitted(peers, '10.0.0.3');
    vi.runAllTimers();
    expect(await untrusted).toBe(false);
  });

  it('match the certificate of a member, but not of a client, after its name is gone', async () => {
    const { known, resolver } = new Names();
    known.set('zk', ['10.0.0.1']);
    expect(await isAddressOf(['zk'], '10.0.0.1', [], resolver)).toBe(true);
    known.clear();
    expect(await isAddressOf(['zk'], '10.0.0.1', ['zk'], resolver)).toBe(true);
    expect(await isAddressOf(['zk'], '10.0.0.1', [], resolver)).toBe(false);
  });

  it('follow the configuration', async () => {
    const names = new Names();
    const peers = names.peers([], '10.0.0.1', '10.0.0.2');
    expect(await admitted(peers, '10.0.0.3')).toBe(false);
    peers.setMembers(['10.0.0.1', '10.0.0.3']);
    expect(peers.admits('10.0.0.3')).toBe(true);
    expect(await admitted(peers, '10.0.0.2')).toBe(false);
  });

  it('are not resolved again for every unknown peer', async () => {
    const names = new Names();
    names.known.set('zk1', ['10.0.0.1']);
    const peers = names.peers([], 'zk1');
    const unknownPeers = Array.from({ length: 500 }, (_, at) => `192.0.2.${at % 250}`);
    expect(await Promise.all(unknownPeers.map((address) => admitted(peers, address)))).not.toContain(true);
    for (const address of unknownPeers) expect(peers.admits(address)).toBe(false);
    expect(names.asked).toBe(1);
  });
});

it('only addresses and subnets are valid entries', () => {
  for (const text of ['10.0.0.1', '10.0.0.0/8', '0.0.0.0/0', '::1', 'fd00::/8', '::/0', '10.0.0.1/32'])
    expect([text, isAddressOrSubnet(text)]).toEqual([text, true]);
  for (const text of [
    '',
    'zk1',
    '10.0.0',
    '10.0.0.0/33',
    '10.0.0.0/',
    '10.0.0.0/8/8',
    '::/129',
    '10.0.0.0/-1',
    '/8',
    '10.0.0.0/a',
  ])
    expect([text, isAddressOrSubnet(text)]).toEqual([text, false]);
});
