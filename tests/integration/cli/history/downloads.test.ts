// Over a slow link, each request to the admin port costs a round trip.

import { expect, it, onTestFinished, vi } from 'vitest';
import { tunnelTo } from '../../../harness/scoped.ts';
import { scene } from './scene.ts';

const login = 'super:secret';
const superDigest = 'super:lK75jTNcA+U9vtVEw5vB51mj/w4=';

it.each(['restore /a', 'restore /a --at BEFORE', 'undo DELETE'])('%s repeats no download in a tunnel', async (line) => {
  const { zk, plain, zxid, admin } = await scene({ 'DigestAuthenticationProvider.superDigest': superDigest });
  await zk.multi().create('/a').create('/a/b', 'value').commit();
  const before = zxid();
  await zk.multi().delete('/a/b').delete('/a').commit();
  const tunnel = await tunnelTo(admin);
  // On a slow machine, the command would otherwise search for the admin socket again.
  vi.useFakeTimers({ toFake: ['performance'] });
  const fetched = vi.spyOn(globalThis, 'fetch');
  onTestFinished(() => {
    fetched.mockRestore();
    vi.useRealTimers();
  });
  const command = line.replace('BEFORE', before).replace('DELETE', zxid());
  expect(await plain(`${command} -y ${tunnel} --auth digest:${login}`)).toMatchObject({ code: 0 });
  expect(await zk.getText('/a/b')).toBe('value');
  const urls = fetched.mock.calls.map(([url]) => url as string);
  expect(urls.filter((url) => url.endsWith('/admin_socket'))).toHaveLength(1);
  expect(urls.filter((url) => url.includes('/stored_snapshots?'))).toHaveLength(1);
});
