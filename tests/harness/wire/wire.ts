// A bare connection to a server: handshake, pipelined requests answered in order, nothing retried and nothing hidden.
// All tests that need to know what a server really answers speak through it.

import { connect as tcpConnect } from 'node:net';
import type { Socket } from 'node:net';
import type { Acl } from './jute.ts';
import { Reader, acl, bool, bytes, int, long, openAcl, text } from './jute.ts';

export const op = {
  create: 1,
  delete: 2,
  exists: 3,
  getData: 4,
  setData: 5,
  getAcl: 6,
  setAcl: 7,
  getChildren: 8,
  sync: 9,
  ping: 11,
  getChildren2: 12,
  check: 13,
  multi: 14,
  create2: 15,
  reconfig: 16,
  checkWatches: 17,
  removeWatches: 18,
  createContainer: 19,
  deleteContainer: 20,
  createTtl: 21,
  multiRead: 22,
  auth: 100,
  setWatches: 101,
  sasl: 102,
  getEphemerals: 103,
  getAllChildrenNumber: 104,
  setWatches2: 105,
  addWatch: 106,
  whoAmI: 107,
  createSession: -10,
  close: -11,
};

/** ClickHouse Keeper's operations, which need keeper.extensions=true. */
export const keeperOp = {
  filteredList: 500,
  checkNotExists: 501,
  createIfNotExists: 502,
  removeRecursive: 503,
  checkStat: 504,
  tryRemove: 505,
  listWithData: 506,
};

/** A session to take over. */
export interface SessionRef {
  readonly sessionId?: bigint | undefined;
  readonly password?: Buffer | undefined;
}

export interface Greeting extends SessionRef {
  readonly lastZxid?: bigint | undefined;
  /** Session timeout in milliseconds. */
  readonly timeout?: number | undefined;
  /** The client accepts a read-only server. */
  readonly readOnly?: boolean | undefined;
}

export interface OpenOptions extends Greeting {
  readonly host?: string | undefined;
  /** Handshake timeout in milliseconds. */
  readonly openMs?: number;
  /** Replaces the TCP connection, for example by one with TLS. */
  readonly socket?: Socket | undefined;
}

export interface Reply {
  readonly xid: number;
  readonly zxid: bigint;
  readonly err: number;
  readonly body: Buffer;
}

export interface WatchEvent {
  readonly type: number;
  readonly state: number;
  readonly path: string | null;
}

/** An operation of a multi: its type and its record. */
export type Part = readonly [type: number, record: Buffer];

interface Waiting<Kind, Answer> {
  /** Opcode of the request. */
  readonly kind: Kind;
  readonly resolve: (answer: Answer) => void;
  readonly reject: (error: Error) => void;
}
type Pending = Waiting<'handshake', Buffer> | Waiting<number, Reply>;

export class WireError extends Error {
  readonly code: number;

  constructor(code: number, what: string) {
    super(`${what} answered ${code}`);
    this.code = code;
  }
}

export function frame(...parts: readonly Buffer[]): Buffer {
  const length = parts.reduce((sum, part) => sum + part.length, 0);
  return Buffer.concat([int(length), ...parts], length + 4);
}

export function connectRequest(greeting: Greeting = {}): Buffer {
  const { lastZxid = 0n, timeout = 20_000, sessionId = 0n, password = Buffer.alloc(16) } = greeting;
  return frame(
    int(0),
    long(lastZxid),
    int(timeout),
    long(sessionId),
    bytes(password),
    bool(greeting.readOnly ?? false),
  );
}

/** Request bodies, one function per operation that the tests use. */
export const body = {
  create: (path: string, data: Buffer | null, flags = 0, acls: readonly Acl[] = openAcl): Buffer =>
    Buffer.concat([text(path), bytes(data), acl(acls), int(flags)]),
  createTtl: (
    path: string,
    data: Buffer | null,
    flags: number,
    ttl: number | bigint,
    acls: readonly Acl[] = openAcl,
  ): Buffer => Buffer.concat([text(path), bytes(data), acl(acls), int(flags), long(ttl)]),
  path: (path: string): Buffer => text(path),
  pathWatch: (path: string, watch = false): Buffer => Buffer.concat([text(path), bool(watch)]),
  pathVersion: (path: string, version = -1): Buffer => Buffer.concat([text(path), int(version)]),
  setData: (path: string, data: Buffer | null, version = -1): Buffer =>
    Buffer.concat([text(path), bytes(data), int(version)]),
  setAcl: (path: string, acls: readonly Acl[], version = -1): Buffer =>
    Buffer.concat([text(path), acl(acls), int(version)]),
  auth: (scheme: string, credential: string): Buffer =>
    Buffer.concat([int(0), text(scheme), bytes(Buffer.from(credential))]),
  multi: (operations: readonly Part[]): Buffer =>
    Buffer.concat([
      ...operations.flatMap(([type, record]) => [int(type), bool(false), int(-1), record]),
      int(-1),
      bool(true),
      int(-1),
    ]),
};

export class Wire {
  readonly socket: Socket;
  readonly closed: Promise<unknown>;
  pending: Pending[] = [];
  at = 0;
  dead = false;
  events: WatchEvent[] = [];
  xid = 0;
  lastZxid = 0n;
  /** The timeout that the server has granted, in milliseconds. */
  timeout = 0;
  isReadOnly = false;
  sessionId = 0n;
  password: Buffer = Buffer.alloc(0);
  chunks: Buffer[] = [];
  size = 0;

  constructor(socket: Socket) {
    this.socket = socket;
    this.closed = new Promise((resolve) => socket.once('close', resolve));
    socket.on('data', (chunk: Buffer) => this.receive(chunk));
    socket.on('error', () => {});
    socket.once('close', () => this.fail(new Error('connection closed')));
  }

  /** Opens a connection and a session, or takes a session over; rejects when the server says it has expired. */
  static async open<T extends Wire>(
    this: new (socket: Socket) => T,
    port: number,
    options: OpenOptions = {},
  ): Promise<T> {
    const socket = options.socket ?? tcpConnect({ port, host: options.host ?? '127.0.0.1', noDelay: true });
    const wire = new this(socket);
    const timer = options.openMs === undefined ? undefined : setTimeout(() => socket.destroy(), options.openMs);
    const answer = await new Promise<Buffer>((resolve, reject) => {
      wire.send(connectRequest(options), { kind: 'handshake', resolve, reject });
    }).finally(() => clearTimeout(timer));
    const reader = new Reader(answer);
    reader.int();
    wire.timeout = reader.int();
    wire.sessionId = reader.long();
    wire.password = Buffer.from(reader.bytes()!);
    wire.isReadOnly = answer[reader.at] === 1;
    if (wire.timeout <= 0) {
      socket.destroy();
      throw new WireError(-112, 'handshake');
    }
    return wire;
  }

  send(bytesToSend: Buffer, entry: Pending): void {
    if (this.dead) return entry.reject(new Error('connection closed'));
    this.pending.push(entry);
    this.socket.write(bytesToSend);
  }

  /** Sends one request; resolves with the reply, whatever its error code says. */
  request(type: number, record: Buffer = Buffer.alloc(0), xid = ++this.xid): Promise<Reply> {
    return new Promise((resolve, reject) => {
      this.send(frame(int(xid), int(type), record), { kind: type, resolve, reject });
    });
  }

  /** As request, but an error code throws. Returns a reader over the body. */
  async call(type: number, record?: Buffer, what = `op ${type}`): Promise<Reader> {
    const reply = await this.request(type, record);
    if (reply.err !== 0) throw new WireError(reply.err, what);
    return new Reader(reply.body);
  }

  receive(chunk: Buffer): void {
    this.chunks.push(chunk);
    this.size += chunk.length;
    if (this.size < 4 || this.size < this.wanted()) return;
    let buffer = this.chunks.length === 1 ? this.chunks[0] : Buffer.concat(this.chunks, this.size);
    let at = 0;
    while (buffer.length - at >= 4) {
      const end = at + 4 + buffer.readInt32BE(at);
      if (end > buffer.length) break;
      this.message(buffer.subarray(at + 4, end));
      at = end;
    }
    buffer = buffer.subarray(at);
    this.chunks = buffer.length > 0 ? [buffer] : [];
    this.size = buffer.length;
  }

  wanted(): number {
    if (this.chunks[0].length < 4) this.chunks = [Buffer.concat(this.chunks, this.size)];
    return 4 + this.chunks[0].readInt32BE(0);
  }

  message(payload: Buffer): void {
    const first = this.pending[this.at];
    if (first?.kind === 'handshake') {
      this.next();
      first.resolve(payload);
      return;
    }
    const xid = payload.readInt32BE(0);
    if (xid === -1) {
      const reader = new Reader(payload, 16);
      this.events.push({ type: reader.int(), state: reader.int(), path: reader.text() });
      return;
    }
    const zxid = payload.readBigInt64BE(4);
    if (zxid > this.lastZxid) this.lastZxid = zxid;
    if (first === undefined) return;
    this.next();
    first.resolve({ xid, zxid, err: payload.readInt32BE(12), body: payload.subarray(16) });
  }

  next(): void {
    this.at += 1;
    if (this.at > 1024) {
      this.pending.splice(0, this.at);
      this.at = 0;
    }
  }

  fail(error: Error): void {
    this.dead = true;
    for (const entry of this.pending.splice(0).slice(this.at)) entry.reject(error);
    this.at = 0;
  }

  /** Ends the session properly. */
  async close(): Promise<void> {
    await this.request(op.close).catch(() => {});
    this.socket.destroy();
  }

  /** Drops the TCP connection and leaves the session behind. */
  drop(): void {
    this.socket.destroy();
  }
}

/** Sends a four-letter word and returns all the text. */
export function fourLetter(port: number, word: string, timeoutMs = 60_000, host = '127.0.0.1'): Promise<string> {
  return new Promise((resolve, reject) => {
    const socket = tcpConnect({ port, host });
    let answer = '';
    socket.setTimeout(timeoutMs, () => socket.destroy(new Error(`${word}: no answer`)));
    socket.on('data', (chunk: Buffer) => (answer += chunk.toString()));
    socket.once('error', reject);
    socket.once('close', () => resolve(answer));
    socket.once('connect', () => socket.write(word));
  });
}
