// The core's `Link` over a client socket. Replies are buffered and sent with one write. The buffer is reused if the
// kernel accepted all of it.

import type { Socket } from 'node:net';
import { limits } from '@corral/protocol';
import type { JuteWriter } from '@corral/protocol';
import type { Link } from '@corral/core';
import type { ClientEvents } from './client.ts';
import { descriptorOf, directBytesMax, writeNow } from './direct-write.ts';
import { outputBuffers } from './output-buffers.ts';
import { batchedBytesMax, sendBatch, sendLater } from './send-batch.ts';
import type { BatchedSender } from './send-batch.ts';

/** Time a client gets to read the remaining bytes after the server closes the connection. */
const lingerMs = 5000;
/** Each queued write from Node's buffer pool keeps a whole slab in memory, so a slow reader gets only this many. */
const pooledWritesMax = 4;

class CutOff extends Error {}

/** True for a socket that was closed for its unread bytes. */
export const wasCutOff = (socket: Socket): boolean => socket.errored instanceof CutOff;

export function forwardEvents(socket: Socket, events: ClientEvents): void {
  socket.on('error', () => socket.destroy()); // the 'close' event follows and reports the disconnect
  socket.on('drain', () => events.drained(true));
  socket.on('close', () => events.closed(wasCutOff(socket)));
}

export class ClientConnection implements Link, BatchedSender {
  readonly id: number;
  readonly socket: Socket;
  readonly out: JuteWriter;
  isHungUp = false;
  /** True if the last write left bytes queued. Cached because the core reads `backlog` before each request. */
  #hasQueuedBytes: boolean;
  /** True while the send batch holds output of this connection. */
  #isBatched = false;
  /** Writes from Node's buffer pool since the socket's queue was last empty. */
  #pooledWrites = 0;
  #isEndHeld = false;
  readonly #descriptor: number | undefined;

  constructor(id: number, socket: Socket, out: JuteWriter = outputBuffers.create()) {
    this.out = out;
    this.id = id;
    this.socket = socket;
    this.#descriptor = descriptorOf(socket);
    this.#hasQueuedBytes = socket.writableLength > 0;
    socket.on('end', sendBatch); // Node ends the output right after the input
  }

  get backlog(): number {
    return this.#hasQueuedBytes ? this.socket.writableLength : 0;
  }

  flush(): void {
    if (this.out.length > 0) this.#send();
    outputBuffers.reuse(this.out);
  }

  #send(): void {
    const { out, socket } = this;
    if (this.#isBatched) sendBatch();
    if (socket.destroyed) return;
    if (socket.writableLength === 0) this.#pooledWrites = 0;
    this.#isBatched = out.length <= batchedBytesMax && this.#pooledWrites < pooledWritesMax;
    if (this.#isBatched) return sendLater(this, out);
    const sent =
      this.#hasQueuedBytes || out.length > directBytesMax ? 0 : writeNow(this.#descriptor, out.bytes, out.length);
    if (sent < out.length) {
      socket.write(out.bytes.subarray(sent, out.length));
      this.#hasQueuedBytes = socket.writableLength > 0;
    }
    if (!this.#hasQueuedBytes) return;
    // The socket still references the buffer, so it cannot be reused. With TLS this is true after every write.
    outputBuffers.giveAway(out);
    if (socket.writableLength > limits.unreadBytesMax) socket.destroy(new CutOff());
  }

  sendBatched(bytes: Uint8Array, start: number, end: number): void {
    const { socket } = this;
    this.#isBatched = false;
    if (socket.destroyed) return;
    const rest = start + (this.#hasQueuedBytes ? 0 : writeNow(this.#descriptor, bytes, end, start));
    if (rest === end) return;
    const copy = Buffer.allocUnsafe(end - rest);
    copy.set(bytes.subarray(rest, end));
    socket.write(copy);
    this.#pooledWrites++;
    this.#hasQueuedBytes = socket.writableLength > 0;
  }

  close(): void {
    if (this.isHungUp) return;
    this.isHungUp = true;
    this.flush();
    if (this.#isBatched) sendBatch();
    this.socket.destroySoon();
    if (this.socket.destroyed || this.socket.writableLength === 0) return;
    const timer = setTimeout(() => this.socket.destroy(), lingerMs);
    this.socket.once('close', () => clearTimeout(timer));
  }

  cut(): void {
    this.isHungUp = true;
    this.out.clear();
    if (this.#isBatched) sendBatch();
    this.socket.destroy();
  }

  pause(): void {
    this.socket.pause();
  }

  resume(): void {
    this.socket.resume();
  }

  holdEnd(isHeld: boolean): void {
    if (isHeld === this.#isEndHeld) return;
    const { socket } = this;
    this.#isEndHeld = isHeld;
    socket.allowHalfOpen = isHeld;
    if (isHeld || !socket.readableEnded) return;
    if (this.#isBatched) sendBatch();
    socket.end();
  }
}
