// Writes short replies directly to the file descriptor. A stream write costs more than serving a read: a request
// object, a Buffer and a next-tick callback. Bytes that the kernel does not accept at once go through the stream.

import { writeSync } from 'node:fs';
import type { Socket } from 'node:net';
import { internalHandle } from './internals.ts';

/**
 * Largest direct write, below the high-water mark of Node's sockets. Longer writes use only the stream: a short
 * remainder would trigger no 'drain', and a client paused by backpressure would never resume.
 */
export const directBytesMax = 16_383;

/**
 * The socket's file descriptor. Undefined for TLS, where writing to it would bypass encryption, and on Windows.
 * Valid only until the socket is destroyed, because the kernel then reuses the number.
 */
export function descriptorOf(socket: Socket): number | undefined {
  if ('encrypted' in socket) return undefined;
  const fd = (internalHandle(socket) as { fd?: unknown } | undefined)?.fd;
  return typeof fd === 'number' && fd >= 0 ? fd : undefined;
}

/** Non-blocking write of bytes[start, end); returns the count written. The stream must have nothing queued. */
export function writeNow(descriptor: number | undefined, bytes: Uint8Array, end: number, start = 0): number {
  if (descriptor === undefined) return 0;
  try {
    return writeSync(descriptor, bytes, start, end - start);
  } catch {
    return 0; // the socket is full or broken: the caller falls back to socket.write, which handles both
  }
}
