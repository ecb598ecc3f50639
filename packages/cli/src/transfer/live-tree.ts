// Gives the writer of subtrees access to an ensemble through a client.

import { ZkError, inWindows } from '@corral/client';
import type { Acl, Client } from '@corral/client';
import { unreadable } from '@corral/history';
import type { ErrorCode, LiveTree, NodeState } from '@corral/history';
import { errorCodes, isOpenAcl, openAcl, systemPaths } from '@corral/protocol';
import type { OpName, Stat } from '@corral/protocol';
import type { Task } from '../connection/with-client.ts';
import { hasCode } from '../lib/exit-codes.ts';
import { checkNodeCount } from '../nodes/capacity.ts';
import { describeNode, hasSameAcl, sendRecord } from '../nodes/node-details.ts';
import type { Described } from '../nodes/node-details.ts';
import { probeSize } from '../nodes/request-size.ts';
import { sequenceOf } from '../nodes/subtree.ts';
import { ifAllowed, ifExists, joined } from '../nodes/walk.ts';
import { errorOfSetAcl } from '../nodes/write.ts';
import { unthrottled } from './throttle.ts';

/** Sends a request whose record is encoded, with full paths. A write is not repeated after a connection loss. */
export const sendEncoded = (task: Task, op: OpName, path: string, body: Uint8Array) =>
  unthrottled(task, () => sendRecord(task.client, op, path, body, task.call));

/** Every server accepts a request of this size. */
const smallBytes = 3000;
const sizeProbes = new WeakMap<Client, LiveTree['accepts']>();

export function liveTree(task: Task): LiveTree {
  const { client, call } = task;
  /** Nodes found since the last sync, with which every walk begins. */
  let listed = 0;
  const send: LiveTree['send'] = (op, path, body) => sendEncoded(task, op, path, body).catch(codeOf);
  if (!sizeProbes.has(client)) sizeProbes.set(client, sizeProbe(task));
  return {
    fullPath: (path) => client.fullPath(path),
    sync() {
      listed = 0;
      return unthrottled(task, () => client.sync('/', call));
    },
    async read(paths) {
      const found = await inWindows(paths, (path) => lookUp(task, path));
      return inWindows(
        paths.keys(),
        (at) => withData(task, paths[at], found[at]),
        (at) => found[at]?.dataLength ?? 0,
      );
    },
    stat: (paths) => inWindows(paths, (path) => lookUp(task, path)),
    async children(paths) {
      const lists = await inWindows(paths, (path) => unthrottled(task, () => ifExists(client.children(path, call))));
      const children = lists.flatMap((list, at) => list?.children.map((name) => joined(paths[at], name)) ?? []);
      listed += children.length;
      checkNodeCount('tree', listed);
      return children.filter((path) => client.fullPath(path) !== systemPaths.zookeeper);
    },
    send,
    accepts: sizeProbes.get(client)!,
    identities: () => identities(task),
    withKey: ({ credential }) => client.addAuth('digest', credential).then(() => ({ send })),
    audiences: (paths) =>
      inWindows(paths, async (path) => {
        const found = await unthrottled(task, () => ifAllowed(describeNode(client, path, call)));
        return found?.details?.audience;
      }),
    error: (code, op, path, message, option) =>
      Object.assign(new ZkError(code, { op, path, ...(message !== undefined && { message }) }), option && { option }),
  };
}

type Found = NodeState & { readonly dataLength?: number };

/** Shares the open ACL, which nearly every node has. */
export function wireAcl(acl: readonly Acl[]): NodeState['acl'] {
  const entries = acl.map(({ perms, scheme, id }) => ({ perms, id: { scheme, id } }));
  return isOpenAcl(entries) ? openAcl : entries;
}

type About = Pick<NodeState, 'acl' | 'kind' | 'ttlMs' | 'audience'> & { readonly hidesKind?: boolean };
type Counts = Pick<Stat, 'dataLength' | 'version' | 'aversion' | 'czxid' | 'mzxid' | 'cversion' | 'numChildren'>;

/** Lists every field, because objects from a spread take much more memory. */
const stateOf = (about: About, stat: Counts, mtime: number, data: Uint8Array | null): Found => ({
  data,
  dataLength: stat.dataLength,
  acl: about.acl,
  audience: about.audience,
  kind: about.kind,
  hidesKind: about.hidesKind === true,
  ttlMs: about.ttlMs,
  version: stat.version,
  aversion: stat.aversion,
  czxid: Number(stat.czxid),
  mzxid: Number(stat.mzxid),
  mtime,
  children: stat.numChildren,
  sequence: sequenceOf(stat),
});

function foundOf({ acl, stat, details }: Described): Found | undefined {
  const { kind = stat.ephemeralOwner === 0n ? 'persistent' : 'ephemeral', ttlMs = 0, audience } = details ?? {};
  if (kind === 'missing') return undefined;
  const about = { acl: isOpenAcl(acl) ? openAcl : acl, kind, ttlMs, audience, hidesKind: details === undefined };
  return stateOf(about, stat, stat.mtime, null);
}

const lookUp = (task: Task, path: string): Promise<Found | undefined> =>
  orAbsent(task, async () => {
    const described = await describeNode(task.client, path, task.call);
    return described === null ? undefined : foundOf(described);
  });

async function orAbsent(task: Task, read: () => Promise<Found | undefined>): Promise<Found | undefined> {
  try {
    return await unthrottled(task, read);
  } catch (error) {
    if (hasCode(error, 'NoAuth')) return unreadable;
    if (hasCode(error, 'NoNode')) return undefined;
    throw error;
  }
}

async function withData(task: Task, path: string, found: Found | undefined): Promise<NodeState | undefined> {
  if (found === undefined || found === unreadable) return found;
  return await orAbsent(task, async () => {
    const { data, hasData, stat } = await task.client.get(path, task.call);
    if (!hasSameAcl(stat, found)) return withData(task, path, await lookUp(task, path));
    return stateOf(found, stat, stat.mtimeMs, hasData ? data : null);
  });
}

function codeOf(error: unknown): ErrorCode {
  if (!ZkError.is(error) || error.retryable || error.ambiguous || !Object.hasOwn(errorCodes, error.code)) throw error;
  return error.code as ErrorCode;
}

/** Remembers its results, because a refused size costs the connection. */
function sizeProbe(task: Task): LiveTree['accepts'] {
  let [accepted, refused] = [smallBytes, Infinity];
  return async (bytes) => {
    if (bytes <= accepted || bytes >= refused) return bytes <= accepted;
    try {
      await unthrottled(task, () => probeSize(task, { op: 'multi', path: '/' }, bytes));
      accepted = bytes;
    } catch (error) {
      if (!hasCode(error, 'TooLarge')) throw error;
      refused = bytes;
    }
    return bytes <= accepted;
  };
}

async function identities(task: Task): ReturnType<LiveTree['identities']> {
  const { client, call } = task;
  try {
    return (await unthrottled(task, () => client.whoAmI(call))).map(({ scheme, user }) => ({ scheme, id: user }));
  } catch (error) {
    if (!hasCode(error, 'Unimplemented')) throw error;
  }
  // ZooKeeper before 3.7 disconnects after whoAmI. This read waits for the new connection.
  await ifAllowed(client.exists('/', call));
  const login = { scheme: 'auth', id: '' };
  return (await errorOfSetAcl(task, '/', [{ ...login, perms: 0 }])) === 'InvalidAcl' ? [] : [login];
}
