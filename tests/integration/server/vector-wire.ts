// A buffered connection to a server under test.

import { connect } from 'node:net';
import type { Socket } from 'node:net';

const frameBytesMax = 64 << 20;

/** The server sent unexpected bytes. */
export class Mismatch extends Error {}

/** Ends of a read other than data. */
export type NoBytes = 'timeout' | 'closed';

export class Wire {
  readonly #socket: Socket;
  #buffer: Buffer = Buffer.alloc(0);
  #ended = false;
  #notify: () => void = () => undefined;

  private constructor(socket: Socket) {
    this.#socket = socket;
    socket.setNoDelay(true);
    socket.on('data', (chunk: Buffer) => {
      this.#buffer = Buffer.concat([this.#buffer, chunk]);
      this.#notify();
    });
    // A reset is one way for a server to close; the bytes before it still count.
    socket.on('error', () => this.#end());
    socket.on('end', () => this.#end());
    socket.on('close', () => this.#end());
  }

  static open(host: string, port: number): Promise<Wire> {
    return new Promise((resolve, reject) => {
      const socket = connect({ host, port });
      socket.once('error', reject);
      socket.once('connect', () => {
        socket.off('error', reject);
        resolve(new Wire(socket));
      });
    });
  }

  get buffered(): Buffer {
    return this.#buffer;
  }
  get ended(): boolean {
    return this.#ended;
  }

  #end(): void {
    this.#ended = true;
    this.#notify();
  }

  send(bytes: Uint8Array): void {
    if (!this.#ended) this.#socket.write(bytes);
  }

  close(): void {
    this.#socket.destroy();
  }

  /** Waits until `ready` holds, the connection ends or the deadline passes. */
  async until(ready: () => boolean, timeoutMs: number): Promise<'ready' | NoBytes> {
    const deadline = performance.now() + timeoutMs;
    for (;;) {
      if (ready()) return 'ready';
      if (this.#ended) return 'closed';
      const left = deadline - performance.now();
      if (left <= 0) return 'timeout';
      await new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, Math.ceil(left));
        this.#notify = () => {
          clearTimeout(timer);
          resolve();
        };
      });
    }
  }

  /** The next frame with its length prefix. */
  async frame(timeoutMs: number): Promise<Buffer | NoBytes> {
    const size = (): number => (this.#buffer.length < 4 ? -1 : this.#buffer.readInt32BE(0));
    const bad = (): boolean => this.#buffer.length >= 4 && (size() < 0 || size() > frameBytesMax);
    const whole = (): boolean => bad() || (this.#buffer.length >= 4 && this.#buffer.length >= 4 + size());
    const outcome = await this.until(whole, timeoutMs);
    if (outcome !== 'ready') return outcome;
    if (bad()) throw new Mismatch(`frame with length ${size()}`);
    const end = 4 + size();
    const frame = this.#buffer.subarray(0, end);
    this.#buffer = this.#buffer.subarray(end);
    return frame;
  }
}
