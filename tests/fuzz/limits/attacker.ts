// A client for the resource limit tests. It pipelines many requests, and discards the replies or never reads them.

import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { bool, int, long, text, vector } from '../../harness/wire/jute.ts';
import type { Acl } from '../../harness/wire/jute.ts';
import { Wire, body, connectRequest, frame, op } from '../../harness/wire/wire.ts';
import type { Reply } from '../../harness/wire/wire.ts';

/** Most bytes of one frame, with room for its header. */
export const frameBytes = 1_000_000;

/** A record, or one for each request. */
type Records = Buffer | ((at: number) => Buffer);

export class Attacker extends Wire {
  /** Sends all requests with one write; resolves with the last answer when all have arrived. */
  async burst(count: number, type: number, record: Records): Promise<Reply> {
    const answers: Promise<Reply>[] = [];
    const frames: Buffer[] = [];
    for (let at = 0; at < count; at++) {
      const xid = type === op.ping ? -2 : type === op.auth ? -4 : ++this.xid;
      frames.push(frame(int(xid), int(type), typeof record === 'function' ? record(at) : record));
      answers.push(new Promise((resolve, reject) => this.pending.push({ resolve, reject, kind: type })));
    }
    this.socket.write(Buffer.concat(frames));
    return (await Promise.all(answers)).at(-1)!;
  }

  /** A multi with this many parts. */
  multi(count: number, type: number, record: (at: number) => Buffer): Promise<Reply> {
    return this.request(op.multi, body.multi(Array.from({ length: count }, (_, at) => [type, record(at)])));
  }

  /** Creates this many nodes below an existing parent. */
  async plant(count: number, path: (at: number) => string, flags = 0): Promise<void> {
    const perMulti = 5000;
    for (let from = 0; from < count; from += perMulti) {
      const size = Math.min(perMulti, count - from);
      const reply = await this.multi(size, op.create, (at) => body.create(path(from + at), null, flags));
      if (reply.err !== 0) throw new Error(`planting ${path(from)}: ${reply.err}`);
    }
  }

  /** Restores watches: paths by kind, in the order of the wire. */
  restore(lists: readonly (readonly string[])[]): Promise<Reply> {
    const since = 1n << 40n;
    const type = lists.length > 3 ? op.setWatches2 : op.setWatches;
    return this.request(type, Buffer.concat([long(since), ...lists.map((list) => vector(list.map(text)))]), -8);
  }

  /** A multiRead with this many parts. */
  multiRead(count: number, type: number, path: string): Promise<Reply> {
    const part = Buffer.concat([int(type), bool(false), int(-1), body.pathWatch(path)]);
    const parts = Array.from({ length: count }, () => part);
    return this.request(op.multiRead, Buffer.concat([...parts, int(-1), bool(true), int(-1)]));
  }

  async prove(count: number): Promise<Reply> {
    return this.burst(count, op.auth, (at) => body.auth('digest', `user${at}:secret`));
  }
}

/** An ACL with `count` entries that match no client. */
export const unmatchedAcl = (count: number): Acl[] =>
  Array.from({ length: count }, (_, at) => ({ perms: 31, scheme: 'digest', id: `u${at}:hhhhhh` }));

export const worldAcl: Acl = { perms: 31, scheme: 'world', id: 'anyone' };

const largeRead = frame(int(1), int(op.getData), body.pathWatch('/megabyte'));
export const unreadRequests = Buffer.alloc(500 * largeRead.length, largeRead);

/** A connection that sends these bytes and reads nothing. */
export function silent(port: number, bytes: Buffer): Socket {
  const socket = connect({ port, host: '127.0.0.1' }).on('error', () => {});
  socket.pause().write(bytes);
  return socket;
}

/** Keeps `count` silent sessions open for a while. */
export async function hold(port: number, count: number, bytes: Buffer, holdMs: number): Promise<void> {
  const all = Buffer.concat([connectRequest({ timeout: 4000 }), bytes]);
  const sockets = Array.from({ length: count }, () => silent(port, all));
  await sleep(holdMs);
  for (const socket of sockets) socket.destroy();
}
