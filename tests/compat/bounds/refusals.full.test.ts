// With default settings, Corral refuses these requests and logs why, while ZooKeeper serves them. Each has a row on the
// page of differences. The requests that are merely large get the same answer from both.

import { beforeAll, describe, expect, test } from 'vitest';
import { messageOf } from '../../harness/errors.ts';
import { Server } from '../../harness/server.ts';
import { until } from '../../harness/wait.ts';
import { body, op } from '../../harness/wire/wire.ts';
import type { Part, Reply } from '../../harness/wire/wire.ts';
import { closeAfterSuite, noAdmin } from '../suite.ts';
import { BoundWire, addIdentities, longList } from './table.ts';

interface Row {
  readonly what: string;
  /** `parent` exists, and has a megabyte of data. */
  readonly ask: (wire: BoundWire, parent: string) => Promise<Reply>;
  /** Corral's answer and log line, where it refuses. */
  readonly refusal?: readonly [answer: number | 'closed', line: RegExp];
}

const [badArguments, authFailed] = [-8, -115];
const megabyteName = (at: number): string => String(at).padEnd(1_000_000, 'n');

/** Sends the requests one by one, and resolves with the first that fails, or else the last. */
async function each(count: number, ask: (at: number) => Promise<Reply>): Promise<Reply> {
  for (let at = 0; ; at++) {
    const reply = await ask(at);
    if (reply.err !== 0 || at === count - 1) return reply;
  }
}

const many = (count: number, make: (at: number) => Part): Buffer =>
  body.multi(Array.from({ length: count }, (_, at) => make(at)));

const watch = (wire: BoundWire, path: string): Promise<Reply> =>
  wire.request(op.addWatch, Buffer.concat([body.path(path), Buffer.alloc(4)]));

const rows: readonly Row[] = [
  {
    what: 'a multiRead of 68 MB',
    ask: (wire, parent) =>
      wire.request(
        op.multiRead,
        many(68, () => [op.getData, body.pathWatch(parent)]),
      ),
    refusal: [badArguments, /68 reads return 68000000 bytes, and multiRead.maxResponseBytes allows 67108864/],
  },
  {
    what: 'a list of children of 51 MB',
    async ask(wire, parent) {
      await each(51, (at) => wire.request(op.create, body.create(`${parent}/${megabyteName(at)}`, null, 0)));
      return wire.request(op.getChildren, body.pathWatch(parent));
    },
  },
  {
    what: 'watches of 70 MB',
    ask: (wire, parent) => each(70, (at) => watch(wire, `${parent}/${megabyteName(at)}`)),
    refusal: [badArguments, /"bytes":\d+.*watches have reached watchBytesMax, 67108864 bytes/],
  },
  {
    what: 'unread watch events of 90 MB',
    async ask(wire, parent) {
      const path = `${parent}/${megabyteName(0)}`;
      const writer = await BoundWire.to(wire.port);
      await writer.call(op.create, body.create(path, null));
      await watch(wire, path);
      wire.socket.pause();
      await each(90, () => writer.request(op.setData, body.setData(path, null)));
      await writer.close();
      wire.socket.resume();
      return wire.request(op.exists, body.pathWatch(parent));
    },
    refusal: ['closed', /"address":"127.0.0.1".*the unread replies of the client exceed 67108864 bytes/],
  },
  {
    what: '1,001 identities',
    ask: (wire) => addIdentities(wire, 1000, 10),
    refusal: [authFailed, /would have 1001 identities of \d+ bytes, and the limits are 1000 and 262144/],
  },
  {
    what: 'a multiRead of 20,000 reads',
    ask: (wire, parent) =>
      wire.request(
        op.multiRead,
        many(20_000, () => [op.getChildren, body.pathWatch(parent)]),
      ),
  },
  {
    what: 'a multi of 15,000 ephemeral nodes',
    ask: (wire, parent) =>
      wire.request(
        op.multi,
        many(15_000, (at) => [op.create, body.create(`${parent}/${at}`, null, 1)]),
      ),
  },
  {
    what: 'a path of 1,000 levels',
    async ask(wire, parent) {
      const create = (at: number) => wire.request(op.create, body.create(parent + '/a'.repeat(at + 1), null));
      await Promise.all(Array.from({ length: 999 }, (_, at) => create(at)));
      return create(999);
    },
  },
  {
    what: 'an ACL of 10,000 entries',
    ask(wire, parent) {
      const acl = Array.from({ length: 10_000 }, (_, at) => ({ perms: 31, scheme: 'digest', id: `user${at}:hash` }));
      return wire.request(op.setAcl, body.setAcl(parent, acl));
    },
  },
  {
    // It is last, because ZooKeeper cannot read its log afterwards.
    what: 'a transaction above twice jute.maxbuffer',
    ask: (wire, parent) => longList(2 * 0xfffff, wire, parent, 1),
    refusal: [badArguments, /"session":"0x\w+".*its transaction takes 2097151 bytes, and .* allows 2097150 bytes/],
  },
];

describe.each(['corral', 'apache'])('%s', (kind) => {
  let server: Server;
  closeAfterSuite(() => server);
  beforeAll(async () => {
    const jvmFlags = ['-Xmx2g', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1'];
    server = await Server.start({ kind, jvmFlags, settings: noAdmin });
  });

  test.each(rows)('$what', async (row) => {
    const parent = `/r${rows.indexOf(row)}`;
    const wire = await BoundWire.to(server.port);
    await wire.call(op.create, body.create(parent, Buffer.alloc(1_000_000)));
    const answer = await row.ask(wire, parent).then(
      ({ err }) => err,
      (error: unknown) => (messageOf(error) === 'connection closed' ? 'closed' : error),
    );
    await wire.close();
    const refusal = kind === 'corral' ? row.refusal : undefined;
    expect(answer).toBe(refusal?.[0] ?? 0);
    if (refusal !== undefined) await until(() => refusal[1].test(server.logText()));
  });
});
