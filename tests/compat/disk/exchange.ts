// Fills a server with every kind of node and transaction, for tests of its files.

import { show } from '../../harness/checks.ts';
import type { Acl, Stat } from '../../harness/wire/jute.ts';
import { Wire, body, op } from '../../harness/wire/wire.ts';
import type { Part } from '../../harness/wire/wire.ts';

const digestAcl = [{ perms: 31, scheme: 'digest', id: 'ann:7RJfAeIvrl4zdj6sS2fXrQHDvHM=' }];
const mixedAcl = [
  { perms: 1, scheme: 'world', id: 'anyone' },
  { perms: 31, scheme: 'ip', id: '127.0.0.1' },
];

/** Path, data in base64, ACL and Stat. */
type Node = readonly [string, string | null, Acl[] | null, Stat];

interface Session {
  readonly sessionId: bigint;
  readonly password: Buffer;
  readonly timeout: number;
}

export async function fill(port: number): Promise<Session> {
  const wire = await Wire.open(port, { timeout: 40_000 });
  const make = (path: string, data: Buffer | null, flags = 0, acls?: Acl[]) =>
    wire.call(op.create, body.create(path, data, flags, acls), path);
  const utf8 = (word: string) => Buffer.from(word);
  await wire.call(op.auth, body.auth('digest', 'ann:secret'));
  for (const path of ['/eph', '/seq', '/many', '/deep', '/acl', '/kinds']) await make(path, utf8(path));
  await make('/kinds/null', null);
  await make('/kinds/empty', Buffer.alloc(0));
  await make('/kinds/binary', Buffer.from(Array.from({ length: 256 }, (_, at) => at)));
  await make('/kinds/large', Buffer.alloc(900_000, 0xa5));
  await make('/kinds/日本-ü-€', utf8('データ'));
  await wire.call(op.createContainer, body.create('/kinds/container', utf8('c'), 4));
  await wire.call(op.createTtl, body.createTtl('/kinds/ttl', utf8('t'), 5, 86_400_000));
  await wire.call(op.createTtl, body.createTtl('/kinds/ttl-', null, 6, 0xffffffffffn));
  await make('/kinds/container/child', utf8('x'));
  await make('/acl/digest', utf8('d'), 0, digestAcl);
  await make('/acl/mixed', utf8('m'), 0, mixedAcl);
  await make('/acl/changed', utf8('m'));
  await wire.call(op.setAcl, body.setAcl('/acl/changed', mixedAcl, 0));
  for (let at = 0; at < 5; at += 1) await make('/eph/e-', utf8(`${at}`), 3);
  for (let at = 0; at < 40; at += 1) await make('/seq/s-', utf8(`${at}`), 2);
  await wire.call(op.delete, body.pathVersion('/seq/s-0000000039'));
  await quota(wire, '/many');
  await bulk(wire);
  await gone(port);
  const session = { sessionId: wire.sessionId, password: wire.password, timeout: 40_000 };
  wire.drop();
  return session;
}

async function quota(wire: Wire, path: string) {
  const quotaPath = `/zookeeper/quota${path}`;
  await wire.call(op.create, body.create(quotaPath, null));
  await wire.call(op.create, body.create(`${quotaPath}/zookeeper_limits`, Buffer.from('count=100000,bytes=-1')));
  await wire.call(op.create, body.create(`${quotaPath}/zookeeper_stats`, Buffer.from('count=0,bytes=0')));
}

/** Enough transactions of every kind to pass several snapshots, failed ones among them. */
async function bulk(wire: Wire) {
  const jobs: Promise<unknown>[] = [];
  let deep = '/deep';
  for (let at = 0; at < 500; at += 1) {
    const path = `/many/n${at}`;
    jobs.push(wire.call(op.create, body.create(path, Buffer.from(`${at}`))));
    if (at % 3 === 0) jobs.push(wire.call(op.setData, body.setData(path, Buffer.from('changed'), 0)));
    if (at % 10 === 9) jobs.push(wire.call(op.delete, body.pathVersion(path)));
    if (at % 20 === 0) jobs.push(wire.call(op.create, body.create((deep += '/d'), null)));
    if (at % 25 === 0) jobs.push(wire.request(op.create, body.create('/many/n0', null)));
    if (at % 25 === 1) jobs.push(wire.request(op.multi, body.multi(batch(at, at % 50 === 1))));
    if (jobs.length > 60) await Promise.all(jobs.splice(0));
  }
  await Promise.all(jobs);
}

function batch(at: number, good: boolean): Part[] {
  return [
    [op.create, body.create(`/many/multi${at}`, Buffer.from('m'))],
    [op.setData, body.setData(`/many/multi${at}`, Buffer.from('mm'), good ? 0 : 9)],
    [op.create2, body.create(`/many/multi${at}/kid-`, null, 2)],
  ];
}

/** A session that ended properly and left nothing, so that closeSession transactions are in the log too. */
async function gone(port: number) {
  const wire = await Wire.open(port);
  await wire.call(op.create, body.create('/eph/short', null, 1));
  await wire.close();
}

export async function addMore(port: number, kind: string) {
  const wire = await Wire.open(port);
  const jobs: Promise<unknown>[] = [];
  const parent = (await wire.call(op.create, body.create(`/many/${kind}-`, Buffer.from(kind), 2))).text()!;
  for (let at = 0; at < 300; at += 1) {
    jobs.push(wire.call(op.create, body.create(`${parent}/n`, Buffer.from(`${at}`), 2)));
  }
  await Promise.all(jobs);
  await wire.call(op.setData, body.setData('/kinds/null', Buffer.from(kind)));
  await wire.close();
}

/** The whole tree as [path, data, acl, stat], sorted; /zookeeper/config is rewritten at every boot and left out. */
export async function dump(port: number): Promise<Node[]> {
  const wire = await Wire.open(port);
  await wire.call(op.auth, body.auth('digest', 'ann:secret'));
  const nodes: Node[] = [];
  const queue = ['/'];
  while (queue.length > 0) {
    const paths = queue.splice(0, 200);
    await Promise.all(
      paths.map(async (path) => {
        const data = await wire.call(op.getData, body.pathWatch(path), path);
        const bytes = data.bytes();
        const stat = data.stat();
        const acls = (await wire.call(op.getAcl, body.path(path), path)).acl();
        const kids = (await wire.call(op.getChildren, body.pathWatch(path), path)).names();
        for (const kid of kids) queue.push(path === '/' ? `/${kid}` : `${path}/${kid}`);
        if (path !== '/zookeeper/config') nodes.push([path, bytes?.toString('base64') ?? null, acls, stat]);
      }),
    );
  }
  await wire.close();
  return nodes.sort(([a], [b]) => (a < b ? -1 : 1));
}

export function compare(expected: readonly Node[], actual: readonly Node[]): void {
  const found = new Map(actual.map((node) => [node[0], show(node)]));
  const wrong: string[] = [];
  for (const node of expected) {
    const got = found.get(node[0]);
    if (got !== show(node)) wrong.push(`${node[0]}: expected ${show(node).slice(0, 400)}, got ${got?.slice(0, 400)}`);
    found.delete(node[0]);
  }
  for (const path of found.keys()) wrong.push(`${path}: should not be there`);
  if (wrong.length > 0) throw new Error(`${wrong.length} nodes differ; ${wrong.slice(0, 4).join('; ')}`);
}
