// A disk with a volatile write cache, served to QEMU over NBD. With a plain image file, every write would survive the end of
// QEMU in the host's page cache, and a missing flush would go unnoticed.

import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:net';
import type { Server, Socket } from 'node:net';
import type { Random } from '../../harness/random.ts';
import { int, long } from '../../harness/wire/jute.ts';

const command = { read: 0, write: 1, flush: 3 };
const requestBytes = 28;
const replyMagic = 0x67446698;
const oldStyleMagic = 0x420281861253n;
/** NBD_FLAG_HAS_FLAGS and NBD_FLAG_SEND_FLUSH. */
const flags = 0b101;

export class Disk {
  readonly sectorBytes: number;
  readonly #bytes: Buffer;
  /** The writes since the last flush, oldest first. */
  #cached: { readonly at: number; readonly before: Buffer; readonly after: Buffer }[] = [];
  #onFlush: (() => void) | undefined;

  constructor(image: string, sectorBytes: number) {
    this.#bytes = readFileSync(image);
    this.sectorBytes = sectorBytes;
  }

  async listen(path: string): Promise<Server> {
    const server = createServer((socket) => this.#serve(socket)).listen(path);
    await once(server, 'listening');
    return server;
  }

  /** Stops answering at the next flush, when the cache holds the most. */
  stall(): Promise<void> {
    return new Promise((resolve) => (this.#onFlush = resolve));
  }

  /** Each sector of each cached write reaches the medium with the probability `survival`. */
  losePower(random: Random, survival: number): void {
    for (const { at, before } of this.#cached.toReversed()) before.copy(this.#bytes, at);
    for (const { at, after } of this.#cached)
      for (let from = 0; from < after.length; from += this.sectorBytes)
        if (random.chance(survival)) after.copy(this.#bytes, at + from, from, from + this.sectorBytes);
    this.#cached = [];
    this.#onFlush = undefined;
  }

  #serve(socket: Socket): void {
    let input = Buffer.alloc(0);
    socket.on('error', () => {});
    const greeting = [Buffer.from('NBDMAGIC'), long(oldStyleMagic), long(this.#bytes.length), int(flags)];
    socket.write(Buffer.concat([...greeting, Buffer.alloc(124)]));
    socket.on('data', (chunk: Buffer) => {
      input = Buffer.concat([input, chunk]);
      while (input.length >= requestBytes) {
        const [type, at, length] = [input.readUInt16BE(6), Number(input.readBigUInt64BE(16)), input.readUInt32BE(24)];
        const end = requestBytes + (type === command.write ? length : 0);
        if (input.length < end) return;
        if (type === command.flush && this.#onFlush !== undefined) {
          socket.removeAllListeners('data');
          return this.#onFlush();
        }
        const range = this.#bytes.subarray(at, at + length);
        if (type === command.flush) this.#cached = [];
        if (type === command.write) {
          const after = input.subarray(requestBytes, end);
          this.#cached.push({ at, before: Buffer.from(range), after });
          range.set(after);
        }
        const header = [int(replyMagic), int(0), input.subarray(8, 16)];
        socket.write(Buffer.concat(type === command.read ? [...header, range] : header));
        input = input.subarray(end);
      }
    });
  }
}
