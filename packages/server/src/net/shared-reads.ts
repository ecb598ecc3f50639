// Sockets that read into one shared buffer instead of into new memory each time: what a socket delivers is handled before
// the next one delivers.

import { Socket } from 'node:net';
import type { OnReadOpts, SocketConstructorOpts } from 'node:net';

/** Size of the buffer that all client sockets of a thread share. */
export const readBufferBytes = 65536;

/** The first `count` of these bytes have arrived. They are only borrowed. */
export type Received = (bytes: Uint8Array, count: number) => void;

/** For the options of a socket that is about to connect. */
export const readInto = (buffer: Uint8Array, received: Received): OnReadOpts => ({
  buffer,
  callback: (count, bytes) => {
    received(bytes, count);
    return true;
  },
});

/**
 * Socket's constructor copies its options and adds to the copy, for which Node 20 makes new hidden classes every time. Once it has
 * seen options without a prototype it stops doing so, and every socket of the thread is made ten times as fast.
 */
export const fastSocket = (options: SocketConstructorOpts & { handle?: unknown; onread?: OnReadOpts }): Socket =>
  new Socket(Object.assign(Object.create(null) as object, options));

/**
 * Reads into `buffer` from a socket that was accepted, with `pauseOnConnect`; reading begins with `resume`. Node offers this for
 * sockets one opens, not for accepted ones, so the accepted handle moves into a new socket; should that ever fail to
 * work, ordinary 'data' events do the same.
 */
export function readAcceptedInto(buffer: Uint8Array, accepted: Socket, received: Received): Socket {
  const { _handle: handle } = accepted as Socket & { _handle?: unknown };
  if (handle === undefined || handle === null) return readEvents(accepted, received);
  const socket = fastSocket({ handle, onread: readInto(buffer, received) });
  (accepted as { _handle?: unknown })._handle = null;
  return socket;
}

/** For a socket that has been through a handshake, and so cannot move any more. The core gets no Buffer, as elsewhere. */
export const readEvents = (socket: Socket, received: Received): Socket =>
  socket.on('data', ({ buffer, byteOffset, length }: Buffer) =>
    received(new Uint8Array(buffer, byteOffset, length), length),
  );
