// Accepted input that may not do what the caller meant causes one warning.

import { afterEach, expect, it, vi } from 'vitest';
import { setUp } from '../testing/setup.ts';
import { connect } from './node.ts';

const { signal } = new AbortController();
const spyOnWarnings = () => vi.spyOn(process, 'emitWarning').mockReturnValue();
afterEach(() => vi.restoreAllMocks());

it('warns once for each function that ignores a signal', async () => {
  const warn = spyOnWarnings();
  const { client, clock, ensemble } = await setUp();
  await connect('a:1', { signal, clock, transport: ensemble });
  await client.get('/a', { signal });
  expect(warn).not.toHaveBeenCalled();

  const options = { signal } as never;
  for (let round = 0; round < 2; round++) {
    await setUp(options);
    client.scope('/a', options).multi().create('/b', '', options).set('/b', '', options).delete('/b', options);
  }
  const names = ['createClient', 'scope', 'multi.create', 'multi.set', 'multi.delete'];
  expect(warn.mock.calls.map(([text]) => /(\S+) ignores the option "signal"/.exec(String(text))?.[1])).toEqual(names);
});

it("refuses another method's option, which would have no effect", async () => {
  const { client } = await setUp();
  await expect(client.set('/a', '', { acl: 'creator' } as never)).rejects.toThrow('set has no option "acl"');
  await expect(client.create('/a', '', { version: 1 } as never)).rejects.toThrow('create has no option "version"');
  expect(() => client.multi().delete('/a', { recursive: true } as never)).toThrow('has no option "recursive"');
});

it('keeps a chroot with a comma, and warns once if it is part of the address', async () => {
  const warn = spyOnWarnings();
  await setUp({ chroot: '/a,b' });
  for (let round = 0; round < 2; round++)
    expect((await setUp({ address: 'alpha/app,beta' })).client.fullPath('/')).toBe('/app,beta');
  expect(warn.mock.calls).toEqual([[expect.stringContaining('"/app,beta" is read as one chroot')]]);
});
