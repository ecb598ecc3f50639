// The whole tree as one server of an ensemble shows it after a sync, and the comparison of several servers' trees.

import { equal, show } from './checks.ts';
import type { Server } from './server.ts';
import type { Acl, Stat } from './wire/jute.ts';
import { Wire, body, op } from './wire/wire.ts';

const batch = 200;

/** Texts by path. */
export type Tree = ReadonlyMap<string, string>;

/** Path -> text of path, data, ACL and every Stat field. /zookeeper/config carries the time of the boot: its text only. */
export async function readTree(server: Server, root = '/'): Promise<Tree> {
  if (server.kind === 'corral') return readOnce(server, root);
  // Apache's follower sometimes leaves a sync unanswered until the session expires, which is not the subject of this
  // test.
  return readOnce(server, root).catch(() => readOnce(server, root));
}

async function readOnce({ port, address, credential }: Server, root: string): Promise<Tree> {
  const wire = await Wire.open(port, { host: address, timeout: 10_000 });
  try {
    if (credential !== undefined) await wire.call(op.auth, body.auth('digest', credential));
    await wire.call(op.sync, body.path('/'));
    const nodes = new Map<string, string>();
    const queue = [root];
    while (queue.length > 0) {
      await Promise.all(queue.splice(0, batch).map((path) => readNode(wire, path, nodes, queue)));
    }
    return nodes;
  } finally {
    await wire.close();
  }
}

async function readNode(wire: Wire, path: string, nodes: Map<string, string>, queue: string[]) {
  const got = await wire.call(op.getData, body.pathWatch(path), path);
  const data = got.bytes();
  const stat = got.stat();
  const acls = (await wire.call(op.getAcl, body.path(path), path)).acl();
  if (path === '/zookeeper/config') nodes.set(path, String(data).split('\n').sort().join(' '));
  else nodes.set(path, show([path, data?.toString('base64') ?? null, acls, stat]));
  if (stat.numChildren === 0) return;
  const kids = (await wire.call(op.getChildren, body.pathWatch(path), path)).names();
  for (const kid of kids) queue.push(path === '/' ? `/${kid}` : `${path}/${kid}`);
}

export interface TreeNode {
  readonly data: string;
  readonly acls: readonly Acl[];
  readonly stat: Stat;
}

/** Parses a value of a `Tree`. */
export function parsedNode(text: string): TreeNode {
  const [, data, acls, shown] = JSON.parse(text) as [string, string | null, Acl[], Record<keyof Stat, string | number>];
  // 64-bit numbers are shown as hexadecimal texts.
  const fields = Object.entries(shown).map(([key, value]) => [key, typeof value === 'string' ? BigInt(value) : value]);
  return { data: Buffer.from(data ?? '', 'base64').toString(), acls, stat: Object.fromEntries(fields) as Stat };
}

export function compareTrees(expected: Tree, actual: Tree, what: string): void {
  const wrong: string[] = [];
  for (const [path, text] of expected) {
    const got = actual.get(path);
    if (got !== text) wrong.push(`${path}: ${text.slice(0, 300)} against ${got?.slice(0, 300)}`);
  }
  for (const path of actual.keys()) if (!expected.has(path)) wrong.push(`${path}: should not be there`);
  if (wrong.length > 0) throw new Error(`${what}: ${wrong.length} nodes differ; ${wrong.slice(0, 3).join('; ')}`);
}

/**
 * Checks that the nodes below `root` and the digests of the whole tree are equal on these servers; returns the tree.
 */
export async function sameTree(members: readonly Server[], root = '/'): Promise<Tree> {
  const [first, ...others] = members;
  const tree = await readTree(first, root);
  for (const member of others) {
    compareTrees(tree, await readTree(member, root), `server ${member.sid} against server ${first.sid}`);
  }
  await sameDigests(members);
  return tree;
}

/** Servers note their digest at every 128th zxid; where two have noted the same zxid they must agree. */
async function sameDigests(members: readonly Server[]) {
  const noted = new Map<string, { digest: string; sid: number }>();
  for (const member of members) {
    for (const [zxid, digest] of await digests(member)) {
      const other = noted.get(zxid);
      if (other === undefined) noted.set(zxid, { digest, sid: member.sid });
      else equal(digest, other.digest, `digest at ${zxid} of server ${member.sid} against ${other.sid}`);
    }
    if (member.kind === 'corral') continue;
    // Read the log, because Apache's mntr stops replying once a quota has non-numeric limits.
    const mismatches = member.logText().match(/^.*digests are not matching.*$/gim) ?? [];
    equal(mismatches, [], `digest mismatches in the log of server ${member.sid}`);
  }
}

/** Lines "zxid: digest" of the four-letter word; what the server did before this start is not in it. */
async function digests(member: Server) {
  const text = await member.word('hash');
  return [...text.matchAll(/^(\S+): (-?\d+)\s*$/gm)].map(([, zxid, digest]) => [zxid, digest]);
}
