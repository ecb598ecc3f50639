import { createServer } from 'node:net';
import type { Socket } from 'node:net';
import { describe, expect, it } from 'vitest';
import { listenOnPort } from '../../../harness/scoped.ts';
import { corralBesideServer } from '../corral.ts';

const corral = corralBesideServer();
const health = (port: number, ...args: string[]) =>
  corral(['health', ...args], { env: { ZOO_PORT_NUMBER: String(port), ZOO_CFG_clientPortAddress: '127.0.0.1' } });

/** A port on which a program answers as `answer` does. */
async function portOf(answer: (socket: Socket) => unknown): Promise<number> {
  const server = createServer((socket) => socket.on('error', () => undefined).once('data', () => answer(socket)));
  return await listenOnPort(server);
}

const notServing = 'This ZooKeeper instance is not currently serving requests\n';

describe('corral health', () => {
  it('finds the server by its configuration, and prints its role', async () => {
    expect(await health(corral.port)).toEqual({ code: 0, out: 'standalone\n', err: '' });
    expect(JSON.parse((await health(corral.port, '-o', 'json')).out)).toEqual({ mode: 'standalone' });
  });

  it('reports a member without a quorum as live, but not healthy', async () => {
    const port = await portOf((socket) => socket.end(notServing));
    expect(await health(port)).toMatchObject({ code: 1, err: expect.stringContaining('serves no clients') });
    expect(await health(port, '--live')).toMatchObject({ code: 0, out: 'not serving\n' });
  });

  it('waits until the server serves, up to --wait', async () => {
    let asked = 0;
    const late = await portOf((socket) => socket.end(++asked < 3 ? notServing : 'Mode: follower\n'));
    expect(await health(late, '--wait', '1m')).toMatchObject({ code: 0, out: 'follower\n' });
    expect((await health(await portOf((socket) => socket.end(notServing)), '--wait', '300ms')).code).toBe(1);
  });

  it('fails for a wrong response and for no response', async () => {
    const web = await portOf((socket) => socket.end('HTTP/1.1 400 Bad Request\r\n\r\n'));
    expect(await health(web, '--live')).toMatchObject({
      code: 1,
      err: expect.stringContaining('not a ZooKeeper server'),
    });
    expect((await health(await portOf(() => undefined), '--live', '--timeout', '100ms')).code).toBe(1);
  });

  it('refuses a missing configuration, and an address that it would not use', async () => {
    expect(await corral(['health', 'none.cfg'])).toMatchObject({
      code: 2,
      err: expect.stringContaining('no such file'),
    });
    expect(await corral(['health', '-s', 'zk1'])).toMatchObject({
      code: 2,
      err: expect.stringContaining('corral ping'),
    });
  });
});

it('corral sbom names the alternative outside of the single executable', async () => {
  expect(await corral(['sbom'])).toMatchObject({ code: 1, out: '', err: expect.stringContaining('npm sbom') });
});
