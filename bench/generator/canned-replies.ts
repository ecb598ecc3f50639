// A fake server: it answers the benchmark's requests with prepared replies of the right size, and stores only watches.
// Runs against it measure the load generator's own maximum throughput and added latency.

import type { Socket } from 'node:net';
import { opcodes } from '@corral/protocol';
import { replyBytes } from './requests.ts';
import { childNameBytes, sizeInPath } from './workloads.ts';

const { header, stat, multiHeader } = replyBytes;
const connectReply = Buffer.alloc(4 + 37);
connectReply.writeInt32BE(37, 0);
connectReply.writeInt32BE(30_000, 8);
connectReply.writeInt32BE(16, 20);

/** Replies that are always the same, by opcode. Only their sizes are right: the generator decodes no body. */
const replies = new Map<number, Buffer>([
  [opcodes.setData, reply(stat)],
  [opcodes.multi, reply(10 * (multiHeader + stat) + multiHeader)],
  [opcodes.closeSession, reply(0)],
]);

function reply(bodyBytes: number, fill?: (body: Buffer) => void): Buffer {
  const frame = Buffer.allocUnsafe(4 + header + bodyBytes).fill(0);
  frame.writeInt32BE(header + bodyBytes, 0);
  fill?.(frame.subarray(4 + header));
  return frame;
}

const watches = new Map<string, Set<Connection>>();
/** Watchers that got events during the current read; each gets one write for all of them. */
const notified = new Set<Connection>();

class Connection {
  readonly #socket: Socket;
  #pending = Buffer.alloc(0);
  #out: Buffer[] = [];
  #open = false;

  constructor(socket: Socket) {
    this.#socket = socket;
    socket.on('data', (bytes: Buffer) => this.#data(bytes));
    // The generator may reset a connection at any time.
    socket.on('error', () => socket.destroy());
  }

  push(frame: Buffer): void {
    this.#out.push(frame);
  }

  flush(): void {
    if (this.#out.length === 0) return;
    this.#socket.write(this.#out.length === 1 ? this.#out[0] : Buffer.concat(this.#out));
    this.#out = [];
  }

  #data(bytes: Buffer): void {
    const all = this.#pending.length > 0 ? Buffer.concat([this.#pending, bytes]) : bytes;
    let at = 0;
    while (all.length - at >= 4) {
      const end = at + 4 + all.readInt32BE(at);
      if (end > all.length) break;
      this.#frame(all, at + 4, end);
      at = end;
    }
    this.#pending = at < all.length ? Buffer.from(all.subarray(at)) : Buffer.alloc(0);
    this.flush();
    if (notified.size === 0) return;
    for (const watcher of notified) watcher.flush();
    notified.clear();
  }

  #frame(bytes: Buffer, at: number, end: number): void {
    if (!this.#open) {
      this.#open = true;
      return this.push(connectReply);
    }
    const opcode = bytes.readInt32BE(at + 4);
    const answer = replyTo(opcode, bytes, at);
    bytes.copy(answer, 4, at, at + 4);
    if (opcode === opcodes.getData && bytes[end - 1] === 1) this.#watch(pathOf(bytes, at));
    if (opcode === opcodes.setData && watches.size > 0) changed(pathOf(bytes, at));
    this.push(answer);
    if (opcode === opcodes.closeSession) {
      this.flush();
      this.#socket.end();
    }
  }

  #watch(path: string): void {
    const set = watches.get(path) ?? new Set();
    watches.set(path, set.add(this));
  }
}

const pathOf = (bytes: Buffer, at: number): string =>
  bytes.toString('latin1', at + 12, at + 12 + bytes.readInt32BE(at + 8));

/** The number in the name of the parent; 0 for a path without one, as that of a probe. */
function sizeOf(bytes: Buffer, at: number): number {
  if (bytes.readInt32BE(at + 8) < sizeInPath.at + sizeInPath.digits) return 0;
  let size = 0;
  for (let i = 0; i < sizeInPath.digits; i++) size = size * 10 + bytes[at + 12 + sizeInPath.at + i] - 0x30;
  return size;
}

function replyTo(opcode: number, bytes: Buffer, at: number): Buffer {
  if (opcode === opcodes.getData) return reply(4 + sizeOf(bytes, at) + stat);
  if (opcode === opcodes.getChildren) return reply(4 + sizeOf(bytes, at) * (4 + childNameBytes));
  const ready = replies.get(opcode);
  if (ready !== undefined) return Buffer.from(ready);
  // The replies to create and sync repeat the path.
  const pathBytes = bytes.readInt32BE(at + 8);
  return reply(4 + pathBytes, (body) => bytes.copy(body, 0, at + 8, at + 12 + pathBytes));
}

function changed(path: string): void {
  const watchers = watches.get(path);
  if (watchers === undefined) return;
  watches.delete(path);
  const event = reply(12 + path.length, (body) => {
    body.writeInt32BE(3, 0);
    body.writeInt32BE(3, 4);
    body.writeInt32BE(path.length, 8);
    body.write(path, 12, 'latin1');
  });
  event.writeInt32BE(-1, 4);
  for (const watcher of watchers) {
    watcher.push(event);
    notified.add(watcher);
  }
}

/** Answers the requests of one connection until it ends. */
export const serveCanned = (socket: Socket): void => void new Connection(socket);
