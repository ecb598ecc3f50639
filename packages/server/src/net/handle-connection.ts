// A plaintext client connection on a raw TCP handle. It switches permanently to a `Socket` for a long reply, a partial
// write or a four-letter word.

import { JuteWriter } from '@corral/protocol';
import type { Link } from '@corral/core';
import type { Client, ClientEvents, Remote } from './client.ts';
import { ClientConnection, forwardEvents } from './client-connection.ts';
import { directBytesMax, writeNow } from './direct-write.ts';
import { bytesRead } from './handles.ts';
import type { Handle } from './handles.ts';
import { fastSocket, readInto } from './shared-reads.ts';
import { writeInSteps } from './write-in-steps.ts';
import { firstCapacity } from './grown-buffers.ts';

/** Output buffers of closed connections, kept for reuse. */
const spares: JuteWriter[] = [];
const sparesMax = 256;
/** Absorbs late writes to closed connections, whose own buffers may already belong to other clients. */
const discarded = new JuteWriter();

export class HandleConnection implements Link, Client {
  readonly id: number;
  readonly address: string;
  readonly port: number;
  readonly link = this;
  out = spares.pop() ?? new JuteWriter(firstCapacity);
  /** The raw TCP handle. Undefined after a close or a switch to `#stream`; `#descriptor` is then invalid too. */
  #handle: Handle | undefined;
  #stream: ClientConnection | undefined;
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
    return this.#stream?.backlog ?? 0;
  }

  flush(): void {
    const { out } = this;
    if (this.#stream !== undefined) return this.#stream.flush();
    if (this.#handle === undefined || out.length === 0) return out.clear();
    const sent = out.length > directBytesMax ? 0 : writeNow(this.#descriptor, out.bytes, out.length);
    if (sent === out.length) return out.clear();
    out.bytes.copyWithin(0, sent, out.length);
    out.length -= sent;
    this.#toStream(this.#handle).flush();
  }

  async sendText(pieces: Iterable<string>): Promise<void> {
    const stream = this.#handle === undefined ? this.#stream : this.#toStream(this.#handle);
    if (stream !== undefined) await writeInSteps(stream.socket, pieces);
  }

  #toStream(handle: Handle): ClientConnection {
    this.#handle = undefined;
    handle.readStop();
    const onread = readInto(this.#buffer, (bytes, count) => this.#events.received(bytes, 0, count));
    const socket = fastSocket({ handle, onread });
    forwardEvents(socket, this.#events);
    socket[this.#isPaused ? 'pause' : 'resume']();
    return (this.#stream = new ClientConnection(this.id, socket, this.out));
  }

  close(): void {
    this.flush();
    if (this.#stream === undefined) this.cut();
    else this.#stream.close();
  }

  cut(): void {
    this.#stream?.cut();
    this.#handle?.close(() => this.#closed());
    this.#handle = undefined;
  }

  #closed(): void {
    const { out } = this;
    this.#events.closed(false);
    this.out = discarded;
    discarded.clear();
    out.clear();
    if (spares.length < sparesMax && out.bytes.length === firstCapacity) spares.push(out);
  }

  pause(): void {
    this.#stream?.pause();
    if (!this.#isPaused) this.#handle?.readStop();
    this.#isPaused = true;
  }

  resume(): void {
    this.#stream?.resume();
    if (this.#isPaused && (this.#handle?.readStart() ?? 0) !== 0) this.cut();
    this.#isPaused = false;
  }
}
