import { expect, test } from 'vitest';
import { PeerConnection } from '../../../../packages/member/src/net/peer-connection.ts';
import { socketPair } from '../../../harness/scoped.ts';

/** Both ends of a connection. The other member reads nothing until it is asked to. */
async function pair(): Promise<{ link: PeerConnection; readAll: () => Promise<Buffer> }> {
  const [socket, other] = await socketPair();
  const readAll = async (): Promise<Buffer> => Buffer.concat((await other.toArray()) as Buffer[]);
  return { link: new PeerConnection(1, socket), readAll };
}

const nextTurn = (): Promise<unknown> => new Promise(setImmediate);

test('the first write of a step is sent immediately, and the rest together after the step', async () => {
  const { link, readAll } = await pair();
  for (const first of [1, 4]) {
    const backlogs = [first, first + 1, first + 2].map(
      (byte) => (link.send(Uint8Array.of(byte)), link.socket.writableLength),
    );
    expect(backlogs).toEqual([0, 1, 2]);
    await nextTurn();
    expect(link.socket.writableLength).toBe(0);
  }
  link.close();
  expect([...(await readAll())]).toEqual([1, 2, 3, 4, 5, 6]);
});

test('packets arrive whole and in order at a member that falls behind and catches up', async () => {
  const { link, readAll } = await pair();
  const sent: Buffer[] = [];
  const step = async (): Promise<void> => {
    sent.push(Buffer.alloc([15_001, 40_000, 150_000][sent.length % 3], sent.length % 251));
    const borrowed = Buffer.from(sent.at(-1)!);
    link.send(borrowed);
    borrowed.fill(255);
    await nextTurn();
  };
  while (link.backlog < 100_000) await step();
  const received = readAll();
  for (let i = 0; i < 300; i++) await step();
  link.close();
  expect((await received).equals(Buffer.concat(sent))).toBe(true);
});
