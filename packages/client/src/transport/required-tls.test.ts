import { inspect } from 'node:util';
import { describe, expect, it, vi } from 'vitest';
import { FakeEnsemble } from '../testing/fake-ensemble.ts';
import { start } from '../testing/setup.ts';

describe.each([
  ['the option', 'a', { tls: {} }],
  ['the address', 'zks://a', {}],
  ['an address provider', () => 'zk://a?tls=1', {}],
])('TLS that %s asks for', (_, address, options) => {
  it('sends nothing through a transport that may ignore it', async () => {
    const ensemble = new FakeEnsemble();
    const open = ensemble.open.bind(ensemble);
    const send = vi.fn();
    vi.spyOn(ensemble, 'open').mockImplementation((target, events) => Object.assign(open(target, events), { send }));
    const { client, clock } = start(ensemble, address, options);
    const failure = client.connect({ timeout: 1000 }).catch((error: unknown) => error);
    await clock.advance(1000);
    expect(inspect(await failure)).toContain('return a link with secure: true');
    expect(send).not.toHaveBeenCalled();
  });

  it('accepts a transport that confirms it', async () => {
    const ensemble = new FakeEnsemble();
    const open = ensemble.open.bind(ensemble);
    vi.spyOn(ensemble, 'open').mockImplementation((target, events) =>
      Object.assign(open(target, events), { secure: target.tls !== undefined }),
    );
    const { client, clock } = start(ensemble, address, options);
    await clock.settle();
    expect(client.state).toBe('connected');
  });
});
