// Plain client connections behave the same on bare handles and on the sockets that they fall back to.

import { once } from 'node:events';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { ClientListener, MainSockets, chooseInternals } from '@corral/member';
import type { Client } from '@corral/member';
import { until } from '../../../harness/wait.ts';

const ignore = (): void => undefined;
const turns = async (): Promise<void> => {
  for (let i = 0; i < 10; i++) await new Promise(setImmediate);
};

describe.each(['on', 'missing', 'off'])('with internals %s', (state) => {
  const kind = state === 'on' ? 'HandleConnection' : 'ClientConnection';
  async function listening() {
    chooseInternals(state === 'off' ? 'false' : 'true');
    onTestFinished(() => chooseInternals('true'));
    if (state === 'missing') {
      const hidden = vi.spyOn(process as unknown as { binding(): object }, 'binding').mockReturnValue({});
      onTestFinished(() => hidden.mockRestore());
    }
    const seen = { opened: [] as Client[], received: '', closed: 0, drained: 0 };
    const limits = { backlog: -1, perAddressMax: 0, totalMax: 0, keepAlive: true };
    const handshakes = { max: 0, timeoutMs: 60_000, failed: ignore };
    const listener = new ClientListener(
      { host: '127.0.0.1', port: 0, handshakes, sockets: new MainSockets(undefined), ...limits },
      {
        opened: (client) => seen.opened.push(client),
        received: (_, bytes, start, end) => (seen.received += Buffer.from(bytes.subarray(start, end)).toString()),
        drained: () => seen.drained++,
        closed: () => seen.closed++,
        answered: ignore,
        refused: ignore,
        word: () => false,
      },
    );
    const port = await listener.listen();
    onTestFinished(() => {
      listener.stopAccepting();
      listener.destroyAll();
    });
    const pair = async () => {
      const socket = connect(port, '127.0.0.1').on('error', ignore);
      await once(socket, 'connect');
      await until(() => seen.opened.length > 0);
      const { link, ...remote } = seen.opened.pop()!;
      expect([link.constructor.name, remote.address, remote.port]).toEqual([kind, '127.0.0.1', socket.localPort]);
      return { socket, link };
    };
    return { seen, pair };
  }

  test.each(['close', 'cut'] as const)('batched replies reach their own clients, in order, before %s', async (end) => {
    const { pair } = await listening();
    const pairs = [await pair(), await pair(), await pair()];
    const replyOf = (client: number, length: number) => `${client}:${length}`.padEnd(length, '.');
    const lengths = [10, 20, 3000, 30, 20_000, 40];
    for (const length of lengths)
      pairs.forEach(({ link }, client) => {
        link.out.raw(Buffer.from(replyOf(client, length)));
        link.flush(0);
      });
    for (const { link } of pairs) link[end]();
    for (const [client, { socket }] of pairs.entries())
      expect(await text(socket)).toBe(lengths.map((length) => replyOf(client, length)).join(''));
  });

  test.each([997, 9973])('a paused, slow client stays paused and loses no reply of %i bytes', async (length) => {
    const { seen, pair } = await listening();
    const { socket, link } = await pair();
    link.pause();
    socket.write('held back');
    let sent = '';
    for (let i = 0; link.backlog < 200_000; i++) {
      const reply = String(i).padEnd(length, '.');
      sent += reply;
      link.out.raw(Buffer.from(reply));
      link.flush(0);
    }
    const all = text(socket);
    await until(() => seen.drained > 0);
    expect(seen.received).toBe('');
    link.resume();
    await until(() => seen.received === 'held back');
    link.close();
    expect((await all) === sent).toBe(true);
  });

  test.each(['end', 'resetAndDestroy'] as const)('after %s, nothing reaches the next client', async (leave) => {
    const { seen, pair } = await listening();
    const old = await pair();
    old.link.out.raw(Buffer.from('batched'));
    old.link.flush(0);
    old.socket.resume()[leave]();
    await until(() => seen.closed > 0);
    const next = await pair();
    next.link.out.raw(Buffer.from('own'));
    old.link.out.raw(Buffer.from('secret'));
    old.link.flush(0);
    old.link.cut();
    await turns();
    expect(seen.closed).toBe(1);
    next.link.close();
    expect(await text(next.socket)).toBe('own');
  });
});
