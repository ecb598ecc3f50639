// One client's socket: the host's side of a connection (Link). Replies gather in one buffer and leave with one write;
// when the network took them at once, the buffer is used again.

import type { Socket } from 'node:net';
import { JuteWriter } from '@corral/protocol';
import type { Link } from '@corral/core';
import { descriptorOf, writeNow } from './direct-write.ts';
import { firstCapacity, reuse } from './grown-buffers.ts';

/** Unread bytes after which a client that does not read is cut off. */
const backlogBytesMax = 64 << 20;
/** How long a client may take to read the last bytes after the server has hung up. */
const lingerMs = 5000;

export class ClientConnection implements Link {
  readonly id: number;
  readonly socket: Socket;
  readonly out = new JuteWriter(firstCapacity);
  isHungUp = false;
  /** Whether the last write left bytes with the socket. The core asks before each request, and the socket is slow to ask. */
  #wasBehind = false;
  readonly #descriptor: number | undefined;

  constructor(id: number, socket: Socket) {
    this.id = id;
    this.socket = socket;
    this.#descriptor = descriptorOf(socket);
  }

  get backlog(): number {
    return this.#wasBehind ? this.socket.writableLength : 0;
  }

  flush(): void {
    const { out, socket } = this;
    if (out.length === 0) return;
    if (socket.destroyed) return out.clear();
    const sent = this.#wasBehind ? 0 : writeNow(this.#descriptor, out.bytes, out.length);
    if (sent < out.length) {
      socket.write(out.bytes.subarray(sent, out.length));
      this.#wasBehind = socket.writableLength > 0;
    }
    if (this.#wasBehind) {
      // The socket still needs these bytes. With TLS that is so after every write.
      out.split(firstCapacity);
      if (socket.writableLength > backlogBytesMax) socket.destroy();
    } else reuse(out);
  }

  close(): void {
    if (this.isHungUp) return;
    this.isHungUp = true;
    this.flush();
    this.socket.destroySoon();
    if (this.socket.destroyed || this.socket.writableLength === 0) return;
    const timer = setTimeout(() => this.socket.destroy(), lingerMs);
    this.socket.once('close', () => clearTimeout(timer));
  }

  cut(): void {
    this.isHungUp = true;
    this.out.clear();
    this.socket.destroy();
  }

  pause(): void {
    this.socket.pause();
  }

  resume(): void {
    this.socket.resume();
  }
}
