// Lets sockets read into one shared buffer, to avoid an allocation per read. This is safe because each read is
// processed before the next one starts.

import { Socket } from 'node:net';
import type { OnReadOpts, SocketConstructorOpts } from 'node:net';
import { internalHandle } from './internals.ts';
import { bytesRead, handleOf } from './handles.ts';

/** Size of the buffer that all client sockets of a thread share. */
export const readBufferBytes = 65536;

/** Receives bytes[0, count), which are valid only during the call. */
export type Received = (bytes: Uint8Array, count: number) => void;

/** The `onread` option for a new socket. */
export const readInto = (buffer: Uint8Array, received: Received): OnReadOpts => ({
  buffer,
  callback: (count, bytes) => {
    received(bytes, count);
    return true;
  },
});

/**
 * Socket's constructor copies and extends its options, for which Node 20 creates new hidden classes on every call.
 * Passing options without a prototype stops that, and makes all socket construction on the thread ten times faster.
 */
export const fastSocket = (options: SocketConstructorOpts & { handle?: unknown; onread?: OnReadOpts }): Socket =>
  new Socket(Object.assign(Object.create(null) as object, options));

/**
 * Reads into `buffer` from a socket accepted with `pauseOnConnect`; `resume` starts reading. Node supports `onread`
 * only in the constructor, so the handle is moved to a new socket. Falls back to 'data' events without such a
 * handle, as on Bun.
 */
export function readAcceptedInto(buffer: Uint8Array, accepted: Socket, received: Received): Socket {
  const handle = internalHandle(accepted) as { useUserBuffer?: unknown } | undefined;
  if (handle?.useUserBuffer === undefined) return readEvents(accepted, received);
  const socket = fastSocket({ handle, onread: readInto(buffer, received) });
  (accepted as { _handle?: unknown })._handle = null;
  return socket;
}

/**
 * Reads into `buffer` from a socket that has finished a handshake. Bytes bypass the stream unless it is paused or still
 * holds earlier ones; it also keeps handling errors and the end of the input.
 */
export function readSecuredInto(buffer: Uint8Array, socket: Socket, received: Received): Socket {
  const handle = handleOf(socket);
  if (handle === undefined) return readEvents(socket, received);
  const reportEnd = handle.onread.bind(handle);
  handle.useUserBuffer(buffer);
  handle.onread = () => {
    const count = bytesRead();
    if (count <= 0) return reportEnd();
    if (socket.destroyed) return;
    if (socket.readableFlowing === true && socket.readableLength === 0) return void received(buffer, count);
    if (socket.push(buffer.slice(0, count))) return;
    handle.reading = false;
    handle.readStop();
  };
  return readEvents(socket, received);
}

/**
 * Reads through 'data' events, for sockets that cannot use the shared buffer. Passes a plain
 * Uint8Array rather than a Buffer, as shared-buffer reads do.
 */
export const readEvents = (socket: Socket, received: Received): Socket =>
  socket.on('data', ({ buffer, byteOffset, length }: Buffer) =>
    received(new Uint8Array(buffer, byteOffset, length), length),
  );
