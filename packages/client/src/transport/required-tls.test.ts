import { beforeEach, describe, expect, it, vi } from 'vitest';
import { FakeEnsemble } from '../testing/fake-ensemble.ts';
import { start } from '../testing/setup.ts';

beforeEach(() => {
  const warn = vi.spyOn(console, 'warn').mockReturnValue();
  return () => warn.mockRestore();
});

describe.each([
  ['the option', 'a', { tls: {} }],
  ['the address', 'zks://a', {}],
  ['an address provider', () => 'zk://a?tls=1', {}],
])('TLS that %s asks for', (_, address, options) => {
  it('warns of a transport that may ignore it', async () => {
    const { client, clock } = start(new FakeEnsemble(), address, options);
    await clock.settle();
    expect(client.state).toBe('connected');
    expect(console.warn).toHaveBeenCalledExactlyOnceWith(expect.stringContaining('may send plain text'));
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
    expect(console.warn).not.toHaveBeenCalled();
  });
});
