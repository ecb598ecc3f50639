import { originOf } from '@corral/core';
import { JuteWriter } from '@corral/protocol';
import { expect, it } from 'vitest';
import { LocalConnection } from './local-connection.ts';
import type { ConnectionParts } from './local-connection.ts';

const parts = {
  host: { options: { frameBytesMax: 100 }, opened: () => undefined, received: () => undefined },
  listener: { adopt: () => ({ id: 1, release: () => undefined }) },
} as unknown as ConnectionParts;

it.each([3, 1000, 100_000, 1_000_000])('replies may arrive in slices of %i bytes', async (sliceBytes) => {
  const connection = new LocalConnection(parts, originOf('127.0.0.1'), () => undefined);
  const texts = ['a', 'b'.repeat(200_000), 'c'.repeat(2000), 'd'];
  const replies = texts.map(() => connection.exchange((to) => to.int(1)));
  const stream = new JuteWriter();
  for (const text of texts) {
    const frame = stream.beginFrame();
    stream.text(text);
    stream.endFrame(frame);
  }
  for (let at = 0; at < stream.length; at += sliceBytes) {
    connection.out.raw(stream.view().subarray(at, at + sliceBytes));
    connection.flush();
  }
  expect((await Promise.all(replies)).map((reply) => reply.text())).toEqual(texts);
});
