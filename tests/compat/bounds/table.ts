// The size and range limits of a write. A write at the limit must reach all members; one above it must fail without
// effect.
//
// Each row gets its own connection and parent node. `below` must succeed, and `over` must return `code`. 'closed' means
// a disconnect, and 0 means that the server handles the excess another way.

import { Wire, body, op } from '../../harness/wire/wire.ts';
import type { Part, Reply } from '../../harness/wire/wire.ts';

/** A connection that knows the port of its server. */
export class BoundWire extends Wire {
  port = 0;

  static async to(port: number): Promise<BoundWire> {
    const wire = await BoundWire.open(port, { timeout: 40_000 });
    wire.port = port;
    return wire;
  }
}

type Ask = (wire: BoundWire, parent: string) => Promise<Reply>;

export interface Bound {
  readonly what: string;
  readonly below: Ask;
  readonly over: Ask;
  /** Answer to `over`. */
  readonly code: number | 'closed';
}

const badArguments = -8;
const authFailed = -115;
const worldAcl = { perms: 31, scheme: 'world', id: 'anyone' };

/** A request whose frame exceeds the limit by `more` bytes. `make` receives the number of padding bytes. */
function full(frameMax: number, make: (count: number) => Buffer, more: number): Buffer {
  const header = 8;
  return make(frameMax - header - make(0).length + more);
}
const created = (frameMax: number, path: string, more: number) =>
  full(frameMax, (count) => body.create(path, Buffer.alloc(count, 0x61)), more);
const longPath = (frameMax: number, parent: string, more: number) =>
  full(frameMax, (count) => body.create(`${parent}/${'a'.repeat(count)}`, null), more);
/** Two nodes in one transaction. */
const pair = (frameMax: number, parent: string, more: number) =>
  full(frameMax, (count) => body.multi([nodeOf(`${parent}/one`, 0), nodeOf(`${parent}/two`, count)]), more);
const nodeOf = (path: string, count: number): Part => [op.create, body.create(path, Buffer.alloc(count, 0x63))];

/** Adds identities with names of this many letters. Resolves with the last answer. */
export async function addIdentities(wire: Wire, count: number, letters: number): Promise<Reply> {
  const names = Array.from({ length: count }, (_, at) => String(at).padStart(letters, 'n'));
  const replies = await Promise.all(names.map((name) => wire.request(op.auth, body.auth('digest', `${name}:p`), -4)));
  return replies.at(-1)!;
}

/** A short setACL that expands to the log record limit: each `auth` entry becomes one per identity. The path pads it. */
export async function longList(recordMax: number, wire: Wire, parent: string, more: number): Promise<Reply> {
  const [identities, nameLength] = [50, 400];
  await addIdentities(wire, identities, nameLength);
  const entryBytes = (scheme: string, idLength: number) => 4 + 4 + scheme.length + 4 + idLength;
  // The id is the name, a colon, and a hash of 20 bytes in base64.
  const perEntry = identities * entryBytes('digest', nameLength + 1 + 28);
  const around = 32 + 12 + 4 + 4 + entryBytes('world', 6) + 4;
  const entries = Math.floor((recordMax - around - 1000) / perEntry);
  const path = `${parent}/`.padEnd(recordMax - around - entries * perEntry + more, 'p');
  await wire.call(op.create, body.create(path, null));
  // Duplicates count once, so the permissions differ.
  const list = Array.from({ length: entries }, (_, perms) => ({ perms, scheme: 'auth', id: '' }));
  return wire.request(op.setAcl, body.setAcl(path, [worldAcl, ...list]));
}

/** Closes a session whose list of ephemerals exceeds one log record by `more` bytes. */
async function endOfSession(recordMax: number, wire: BoundWire, parent: string, more: number): Promise<Reply> {
  const owner = await Wire.open(wire.port, { timeout: 40_000 });
  const pathBytes = 10_000;
  const room = recordMax - 32 - 12 - 4;
  const count = Math.floor(room / (4 + pathBytes));
  const lengths = [...new Array<number>(count).fill(pathBytes), room - count * (4 + pathBytes) - 4 + more];
  const paths = lengths.map((length, at) => `${parent}/${String(at).padStart(4, '0')}`.padEnd(length, 'e'));
  for (const path of paths) await owner.call(op.create, body.create(path, null, 1));
  const reply = await owner.request(op.close);
  owner.drop();
  await wire.call(op.sync, body.path(parent));
  const left = (await wire.call(op.getChildren, body.pathWatch(parent))).names();
  if (left.length > 0) throw new Error(`${left.length} ephemerals outlive their session`);
  return reply;
}

async function sameXid(wire: Wire, record: Buffer, xid: number): Promise<Reply> {
  const reply = await wire.request(op.create, record, xid);
  if (reply.xid !== xid) throw new Error(`the answer to ${xid} has the xid ${reply.xid}`);
  return reply;
}

/** A log record may be twice as large as a frame. */
const sizes = (frameMax: number, recordMax = 2 * frameMax): Bound[] => [
  {
    what: 'a create as long as a frame',
    below: (wire, parent) => wire.request(op.create, created(frameMax, `${parent}/n`, 0)),
    over: (wire, parent) => wire.request(op.create, created(frameMax, `${parent}/n`, 1)),
    code: 'closed',
  },
  {
    what: 'a path as long as a frame',
    below: (wire, parent) => wire.request(op.create, longPath(frameMax, parent, 0)),
    over: (wire, parent) => wire.request(op.create, longPath(frameMax, parent, 1)),
    code: 'closed',
  },
  {
    what: 'a multi as long as a frame',
    below: (wire, parent) => wire.request(op.multi, pair(frameMax, parent, 0)),
    over: (wire, parent) => wire.request(op.multi, pair(frameMax, parent, 1)),
    code: 'closed',
  },
  {
    what: 'a list of permissions as long as a record of the log',
    below: (wire, parent) => longList(recordMax, wire, parent, 0),
    over: (wire, parent) => longList(recordMax, wire, parent, 1),
    code: badArguments,
  },
  {
    what: 'the end of a session whose ephemerals fill a record of the log',
    below: (wire, parent) => endOfSession(recordMax, wire, parent, 0),
    over: (wire, parent) => endOfSession(recordMax, wire, parent, 1),
    code: 0,
  },
  {
    what: 'as many identities as a connection may have, with a request as long as a frame',
    // The IP address counts as one identity.
    below: async (wire, parent) => {
      const reply = await addIdentities(wire, 999, 50);
      return reply.err === 0 ? wire.request(op.create, created(frameMax, `${parent}/n`, 0)) : reply;
    },
    over: (wire) => addIdentities(wire, 1000, 50),
    code: authFailed,
  },
  {
    what: 'more bytes of requests in flight than a server takes at once',
    below: (wire, parent) => wire.request(op.create, created(frameMax, `${parent}/n`, 0)),
    over: async (wire, parent) => {
      const write = body.setData(`${parent}/n`, Buffer.alloc(1_000_000, 0x62));
      const replies = await Promise.all(Array.from({ length: 60 }, () => wire.request(op.setData, write)));
      return replies.find(({ err }) => err !== 0) ?? replies.at(-1)!;
    },
    code: 0,
  },
];

const numbers: readonly Bound[] = [
  {
    what: 'the longest time to live',
    below: (wire, parent) => wire.request(op.createTtl, body.createTtl(`${parent}/n`, null, 5, 0xffffffffff)),
    over: (wire, parent) => wire.request(op.createTtl, body.createTtl(`${parent}/n`, null, 5, 0x10000000000)),
    code: badArguments,
  },
  {
    what: 'the last xid',
    below: (wire, parent) => sameXid(wire, body.create(`${parent}/n`, null), 0x7fffffff),
    over: (wire, parent) => sameXid(wire, body.create(`${parent}/m`, null), -0x80000000),
    code: 0,
  },
];

/** `frameMax`: jute.maxbuffer of all members. */
export const boundsOf = (frameMax: number): Bound[] => [...sizes(frameMax), ...numbers];
