import { once } from 'node:events';
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { expect, onTestFinished, test } from 'vitest';
import { ClientConnection } from '../../../../packages/member/src/net/client-connection.ts';
import { descriptorOf, directBytesMax } from '../../../../packages/member/src/net/direct-write.ts';
import { socketPair } from '../../../harness/scoped.ts';

/** Both ends of a connection. The client reads nothing until it is asked to. */
async function pair(): Promise<{ link: ClientConnection; client: Socket }> {
  const [socket, client] = await socketPair();
  socket.on('error', () => undefined);
  return { link: new ClientConnection(0, socket), client };
}

const readAll = async (client: Socket): Promise<Buffer> => Buffer.concat((await client.toArray()) as Buffer[]);

test.each([4, 1000, directBytesMax - 3, directBytesMax + 1])(
  'writes of %i bytes arrive in order at a client that falls behind',
  async (bytes) => {
    const { link, client } = await pair();
    let count = 0;
    const send = (): void => {
      for (let i = 0; i < bytes / 4; i++) link.out.int(count++);
      link.flush();
    };
    // Fills most of the system's buffers at once, so that the shortest writes need not come by the million.
    while (link.backlog === 0 && bytes === 4 && count < 500_000) {
      for (let i = 0; i < 4000; i++) link.out.int(count++);
      link.flush();
    }
    while (link.backlog === 0) send();
    const all = readAll(client);
    for (let i = 0; i < 200; i++) {
      send();
      await new Promise(setImmediate);
    }
    link.close();
    const received = await all;
    expect(received.length).toBe(4 * count);
    let inOrder = 0;
    while (inOrder < count && received.readInt32BE(4 * inOrder) === inOrder) inOrder++;
    expect(inOrder).toBe(count);
  },
);

test('a connection that has ended writes nothing to the next owner of its descriptor', async () => {
  const old = await pair();
  const descriptor = descriptorOf(old.link.socket);
  expect(descriptor).toBeTypeOf('number');
  old.link.cut();
  const later: Awaited<ReturnType<typeof pair>>[] = [];
  const ends = (): Socket[] => later.flatMap(({ link, client }) => [link.socket, client]);
  while (!ends().some((end) => descriptorOf(end) === descriptor) && later.length < 20) later.push(await pair());
  expect(ends().map(descriptorOf)).toContain(descriptor);
  old.link.out.int(1);
  old.link.flush();
  const received = Promise.all(ends().map(readAll));
  for (const end of ends()) end.end();
  expect(Buffer.concat(await received).length).toBe(0);
});

test('a write to a client that has reset the connection ends it and throws nothing', async () => {
  const { link, client } = await pair();
  const closed = new Promise((resolve) => link.socket.once('close', resolve));
  client.resetAndDestroy();
  for (let i = 0; i < 3; i++) {
    link.out.int(i);
    link.flush();
  }
  await closed;
  expect(link.out.length).toBe(0);
});

test('the output stays open after a half-close for as long as the end is held', async () => {
  const { link, client } = await pair();
  link.holdEnd(true);
  link.resume();
  client.end();
  await once(link.socket, 'end');
  await new Promise(setImmediate);
  link.out.int(7);
  link.flush();
  link.holdEnd(false);
  expect([...(await readAll(client))]).toEqual([0, 0, 0, 7]);
});

test('nothing bypasses TLS', async () => {
  const { link } = await pair();
  const secure = new TLSSocket(link.socket, { isServer: true });
  onTestFinished(() => void secure.destroy());
  expect(descriptorOf(secure)).toBeUndefined();
});
