// Writes a long response in chunks, with backpressure. A million watches take a second and 100 MB as text.

import type { Socket } from 'node:net';
import { timeShare } from '@corral/platform';

/** Limits of one chunk. The event loop runs between chunks. */
const piecesPerStep = 2000;
const bytesPerStep = 65536;

/** Joins short strings into larger chunks, to reduce the number of socket writes. */
function* steps(pieces: Iterable<string>): Generator<string> {
  let text = '';
  let count = 0;
  for (const piece of pieces) {
    text += piece;
    if (++count < piecesPerStep && text.length < bytesPerStep) continue;
    yield text;
    text = '';
    count = 0;
  }
  yield text;
}

/** Produces the chunks as bulk work. */
export async function* inSteps(pieces: Iterable<string>): AsyncGenerator<string> {
  for (const text of steps(pieces)) {
    if (text !== '') yield text;
    await timeShare.slice('scans');
  }
}

/**
 * Waits for 'drain' or 'close'. Unlike `events.once` it never rejects, so a connection reset cannot crash the server.
 */
const drainedOrClosed = (socket: Socket): Promise<void> =>
  new Promise((resolve) => {
    const done = (): void => {
      socket.off('drain', done).off('close', done);
      resolve();
    };
    socket.on('drain', done).on('close', done);
  });

/** Writes all pieces and ends the connection; stops when it breaks. A short answer is written before this returns. */
export async function writeInSteps(socket: Socket, pieces: Iterable<string>): Promise<void> {
  let before = '';
  for (const text of steps(pieces)) {
    if (before !== '') {
      if (socket.write(before)) await timeShare.slice('scans');
      else await drainedOrClosed(socket);
      if (socket.destroyed) return;
    }
    before = text;
  }
  socket.write(before);
  socket.destroySoon();
}
