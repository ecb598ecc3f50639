// A plaintext client connection on a raw TCP handle. It switches permanently to a `Socket` for a long reply, a partial
// write or a four-letter word, and can move to a client thread.

import type { JuteWriter } from '@corral/protocol';
import type { Link } from '@corral/core';
import type { Client, ClientEvents, Remote } from './client.ts';
import { ClientConnection, forwardEvents } from './client-connection.ts';
import { directBytesMax, writeNow } from './direct-write.ts';
import { bytesRead } from './handles.ts';
import type { Handle } from './handles.ts';
import { outputBuffers } from './output-buffers.ts';
import { batchedBytesMax, sendBatch, sendLater } from './send-batch.ts';
import type { BatchedSender } from './send-batch.ts';
import { fastSocket, readInto } from './shared-reads.ts';
import { writeInSteps } from './write-in-steps.ts';

/** Output buffers of closed connections, kept for reuse. */
const spares: JuteWriter[] = [];
const sparesMax = 256;
/** Absorbs late writes to closed connections, whose own buffers may already belong to other clients. */
const discarded = outputBuffers.create();

export class HandleConnection implements Link, Client, BatchedSender {
  readonly id: number;
  readonly address: string;
  readonly port: number;
  readonly link = this;
  out = spares.pop() ?? outputBuffers.create();
  /** The raw TCP handle. Undefined after a close or a switch to `#successor`; `#descriptor` is then invalid. */
  #handle: Handle | undefined;
  /** The link that has taken over the socket: a stream, or a client thread's. It shares `out`. */
  #successor: Link | undefined;
  /** True while the send batch holds output of this connection. `#handle` is then defined. */
  #isBatched = false;
  #isPaused = false;
  readonly #descriptor: number;
  readonly #buffer: Uint8Array;
  readonly #events: ClientEvents;

  constructor(id: number, handle: Handle, remote: Remote, buffer: Uint8Array, events: ClientEvents) {
    this.id = id;
    this.address = remote.address;
    this.port = remote.port;
    this.#handle = handle;
    this.#descriptor = handle.fd;
    this.#buffer = buffer;
    this.#events = events;
    handle.useUserBuffer(buffer);
    handle.onread = () => {
      const count = bytesRead();
      if (count > 0) events.received(buffer, 0, count);
      else if (count < 0) this.cut();
    };
    if (handle.readStart() !== 0) this.cut();
  }

  get backlog(): number {
    return this.#successor?.backlog ?? 0;
  }

  get isRelayed(): boolean {
    return this.#successor?.isRelayed === true;
  }

  flush(): void {
    if (this.out.length > 0) this.#send();
    outputBuffers.reuse(this.out);
  }

  #send(): void {
    const { out } = this;
    if (this.#isBatched) sendBatch();
    if (this.#successor !== undefined) return this.#successor.flush(0);
    if (this.#handle === undefined) return;
    if (out.length > directBytesMax) return this.#toStream().flush();
    this.#isBatched = out.length <= batchedBytesMax;
    if (this.#isBatched) sendLater(this, out);
    else this.sendBatched(out.bytes, 0, out.length);
  }

  sendBatched(bytes: Uint8Array, start: number, end: number): void {
    this.#isBatched = false;
    const rest = start + writeNow(this.#descriptor, bytes, end, start);
    if (rest < end) this.#toStream(bytes.slice(rest, end));
  }

  async sendText(pieces: Iterable<string>): Promise<void> {
    if (this.#isBatched) sendBatch();
    const stream = this.#handle === undefined ? this.#successor : this.#toStream();
    if (stream instanceof ClientConnection) await writeInSteps(stream.socket, pieces);
  }

  /** Gives the socket to the link that `open` returns. Does nothing if it is paused, closed or already given away. */
  moveTo(open: () => Link): void {
    if (this.#handle === undefined || this.#isPaused || this.out.length > 0) return;
    if (this.#isBatched) sendBatch();
    if (this.#successor !== undefined) return;
    this.#release();
    this.#successor = open();
    this.out = this.#successor.out;
  }

  #release(): Handle {
    const handle = this.#handle!;
    this.#handle = undefined;
    handle.readStop();
    return handle;
  }

  #toStream(unsent?: Uint8Array): ClientConnection {
    const onread = readInto(this.#buffer, (bytes, count) => this.#events.received(bytes, 0, count));
    const socket = fastSocket({ handle: this.#release(), onread });
    forwardEvents(socket, this.#events);
    socket[this.#isPaused ? 'pause' : 'resume']();
    if (unsent !== undefined) socket.write(unsent);
    return (this.#successor = new ClientConnection(this.id, socket, this.out));
  }

  close(): void {
    this.flush();
    if (this.#isBatched) sendBatch();
    if (this.#successor === undefined) this.cut();
    else this.#successor.close();
  }

  cut(): void {
    if (this.#isBatched) sendBatch();
    this.#successor?.cut();
    this.#handle?.close(() => this.#closed());
    this.#handle = undefined;
  }

  #closed(): void {
    const { out } = this;
    this.#events.closed(false);
    this.out = discarded;
    outputBuffers.reuse(discarded);
    outputBuffers.reuse(out);
    if (spares.length < sparesMax) spares.push(out);
  }

  pause(): void {
    this.#successor?.pause();
    if (!this.#isPaused) this.#handle?.readStop();
    this.#isPaused = true;
  }

  resume(): void {
    this.#successor?.resume();
    if (this.#isPaused && (this.#handle?.readStart() ?? 0) !== 0) this.cut();
    this.#isPaused = false;
  }

  holdEnd(isHeld: boolean): void {
    if (isHeld && this.#isBatched) sendBatch();
    if (isHeld && this.#handle !== undefined) this.#toStream(); // a raw handle is closed at the end of its input
    this.#successor?.holdEnd?.(isHeld);
  }
}
