import { PacketReader, limits, packetTypes, readTouches } from '@corral/protocol';
import type { SessionId, Zxid } from '@corral/protocol';
import { expect, test } from 'vitest';
import { LeaderChannel } from './leader-channel.ts';

test('a long session list is split into ping packets that every leader can read', () => {
  const sent: Uint8Array[] = [];
  const link = new LeaderChannel();
  const nothing = (): void => undefined;
  const send = (bytes: Uint8Array): void => void sent.push(bytes);
  link.open({ address: '', backlog: 0, send, close: nothing, pause: nothing, resume: nothing });
  const touched = Array.from({ length: 200_000 }, (_, i) => [BigInt(i) as SessionId, 4000] as const);
  link.pong(1 as Zxid, touched);
  link.pong(2 as Zxid, []);
  link.flush(0);
  const reader = new PacketReader(limits.frameBytesMax);
  const received: bigint[] = [];
  let packets = 0;
  for (const bytes of sent) {
    reader.push(bytes);
    for (let packet = reader.next(); packet !== undefined; packet = reader.next()) {
      expect(packet.type).toBe(packetTypes.ping);
      for (const { session } of readTouches(packet.data)) received.push(session);
      packets++;
    }
  }
  expect(received).toEqual(touched.map(([session]) => session));
  expect(packets).toBe(4);
});
