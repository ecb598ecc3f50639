// A pause is worth something only if sockets are read during it.

import { stat } from 'node:fs/promises';
import { expect, it } from 'vitest';
import { pauseIfLarge } from './large-buffers.ts';

it('a pause that begins in an I/O callback lasts into the next turn of the event loop', async () => {
  await stat('.');
  let hasTurned = false;
  setImmediate(() => setImmediate(() => (hasTurned = true)));
  await pauseIfLarge(1 << 20);
  expect(hasTurned).toBe(true);
});

it('small data does not pause', () => {
  expect(pauseIfLarge(1000)).toBeUndefined();
});
