import { describe, expect, it, vi } from 'vitest';
import { FakeEnsemble } from './testing/fake-ensemble.ts';
import { rejection, start } from './testing/setup.ts';

describe.each([
  ['the option', 'a', { tls: {} }],
  ['the address', 'zks://a', {}],
  ['an address provider', () => 'zk://a?tls=1', {}],
])('TLS that %s asks for', (_, address, options) => {
  it('refuses a transport that ignores it', async () => {
    const { client, clock } = start(new FakeEnsemble(), address, options);
    const error = rejection(client.connect({ failFast: true }));
    await clock.advance(100);
    expect((await error).message).toContain('TLS is required');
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
