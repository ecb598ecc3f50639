// A connection whose received bytes wait in a buffer, for tests that read a protocol byte by byte.

import { once } from 'node:events';
import { connect } from 'node:net';
import type { Socket } from 'node:net';

/** Ends of a read other than data. */
export type NoBytes = 'timeout' | 'closed';

export class ByteStream {
  readonly socket: Socket;
  readonly closed: Promise<unknown>;
  isClosed = false;
  /** Number of buffered bytes. */
  size = 0;
  #chunks: Buffer[] = [];
  readonly #waiting: (() => void)[] = [];

  constructor(socket: Socket) {
    this.socket = socket.setNoDelay(true);
    this.closed = new Promise((resolve) => socket.once('close', resolve));
    // A reset is one way for a server to close; the bytes before it still count.
    socket.on('error', () => {});
    socket.on('data', (chunk: Buffer) => {
      this.#chunks.push(chunk);
      this.size += chunk.length;
      this.#wake();
    });
    socket.once('close', () => {
      this.isClosed = true;
      this.#wake();
    });
  }

  static async open<T>(this: new (socket: Socket) => T, port: number, host = '127.0.0.1'): Promise<T> {
    const socket = connect({ host, port });
    await once(socket, 'connect');
    return new this(socket);
  }

  /** Resolves once the bytes are written; false if the connection is closed. */
  send(...parts: readonly Uint8Array[]): Promise<boolean> {
    if (this.isClosed || !this.socket.writable) return Promise.resolve(false);
    return new Promise((resolve) => this.socket.write(Buffer.concat(parts), (error) => resolve(!error)));
  }

  get buffer(): Buffer {
    if (this.#chunks.length > 1) this.#chunks = [Buffer.concat(this.#chunks, this.size)];
    return this.#chunks[0] ?? Buffer.alloc(0);
  }

  /** Removes this many bytes from the buffer, and returns them. */
  shift(count: number): Buffer {
    const { buffer } = this;
    this.#chunks = buffer.length > count ? [buffer.subarray(count)] : [];
    this.size -= count;
    return buffer.subarray(0, count);
  }

  /** Waits until the condition holds, the connection ends or the timeout passes. */
  async wait(isReady: () => boolean, timeoutMs?: number): Promise<'ready' | NoBytes> {
    let end: NoBytes | undefined;
    const timeOut = (): void => {
      end = 'timeout';
      this.#wake();
    };
    const timer = timeoutMs === undefined ? undefined : setTimeout(timeOut, timeoutMs);
    try {
      while (!isReady()) {
        if (this.isClosed) end = 'closed';
        if (end !== undefined) return end;
        await new Promise<void>((resolve) => this.#waiting.push(resolve));
      }
      return 'ready';
    } finally {
      clearTimeout(timer);
    }
  }

  end(): void {
    this.socket.destroy();
  }

  #wake(): void {
    for (const resolve of this.#waiting.splice(0)) resolve();
  }
}
