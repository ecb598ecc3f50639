// The client that the shell's commands call, over the HTTP API.

import type { Stat as StatJson } from '@corral/api';
import { ZkError } from '@corral/client/core';
import type { Acl, AclName, CallOptions, DataInput, Stat, Version, WatchOption } from '@corral/client/core';
import { permOfLetter, permText } from '@corral/protocol';
import { ShellError, textOf, toBase64 } from '@corral/shell';
import type { ShellClient } from '@corral/shell';
import { ApiError, api } from '../api/client.ts';
import { t } from '../strings/shell.ts';
import { bytesOf } from '../tree/formats.ts';

/** Maximum number of operations in a multi. */
const batchMax = 250;

/** Calls a route, and converts ZooKeeper error codes to the `ZkError` that the client would throw. */
const call = (async (...request: Parameters<typeof api>) => {
  try {
    return await api(...request);
  } catch (error) {
    if (!(error instanceof ApiError) || error.problem.zkCode === undefined) throw error;
    throw new ZkError(error.problem.code as ZkError['code'], { op: 'connect', cause: error });
  }
}) as typeof api;

const statOf = ({ czxid, mzxid, pzxid, ctime, mtime, ephemeralOwner, ...counts }: StatJson): Stat => ({
  ...counts,
  czxid: BigInt(czxid),
  mzxid: BigInt(mzxid),
  pzxid: BigInt(pzxid),
  ctime: new Date(ctime),
  mtime: new Date(mtime),
  ctimeMs: ctime,
  mtimeMs: mtime,
  ephemeralOwner: BigInt(ephemeralOwner ?? 0),
  ephemeral: ephemeralOwner !== null,
});

const bodyOf = (data: DataInput = '') =>
  data instanceof Uint8Array ? { data: toBase64(data), encoding: 'base64' as const } : { data };
const ifMatch = (version: Version = 'any'): number => (version === 'any' ? -1 : version);

/** The only named ACL that the shell uses is `open`. */
const aclOf = (acl: AclName | readonly Acl[] = 'open') =>
  typeof acl === 'string'
    ? [{ scheme: 'world', id: 'anyone', perms: 'cdrwa' }]
    : acl.map((entry) => ({ ...entry, perms: permText(entry.perms) }));

function needsSession(): never {
  throw new ShellError(t.needsSession);
}

/** Returns a read's abort signal. Throws if the read asks for a watch. */
const unwatched = ({ watch, signal }: CallOptions & WatchOption = {}) => (watch ? needsSession() : signal);

const get: ShellClient['get'] = async (path, options) => {
  const node = await call('GET /node', { query: { path } }, unwatched(options));
  if (node.masked) throw new ShellError(t.masked);
  return { data: bytesOf(node), hasData: node.data !== null, stat: statOf(node.stat) };
};

export const httpClient: ShellClient = {
  get,
  getText: async (path, options) => textOf((await get(path, options)).data),
  async getConfig(options) {
    const { data, stat } = await get('/zookeeper/config', options);
    return { config: textOf(data), stat };
  },
  async exists(path, options) {
    try {
      return statOf((await call('GET /node', { query: { path } }, unwatched(options))).stat);
    } catch (error) {
      if (ZkError.is(error, 'NoNode')) return null;
      throw error;
    }
  },
  async children(path, options) {
    const children: string[] = [];
    for (let cursor: string | undefined; ;) {
      const page = await call('GET /tree', { query: { path, cursor, limit: 1000 } }, unwatched(options));
      children.push(...page.children.map(({ name }) => name));
      if (page.next === null) return { children, stat: statOf(page.stat) };
      cursor = page.next;
    }
  },
  async getAcl(path, options) {
    const { acl, stat } = await call('GET /acl', { query: { path } }, options?.signal);
    const bits = (letters: string) =>
      [...permOfLetter].reduce((sum, [letter, bit]) => sum | (letters.includes(letter) ? bit : 0), 0);
    return { acl: acl.map((entry) => ({ ...entry, perms: bits(entry.perms) })), stat: statOf(stat) };
  },
  async countDescendants(path, options) {
    const { total, closed, oversized } = await call('GET /space', { query: { path, limit: 1 } }, options?.signal);
    // `closed` counts unreadable nodes. Fail instead of returning a total that omits their descendants.
    if (closed > 0) throw new ZkError('NoAuth', { op: 'getAllChildrenNumber', path });
    if (oversized) throw new ZkError('TooLarge', { op: 'getChildren', path: oversized[0] });
    return total.nodes - 1;
  },
  sync: async (_, options) => void (await call('POST /sync', {}, options?.signal)),
  whoAmI: async (options) =>
    (await call('GET /me', {}, options?.signal)).identities.map(({ scheme, id }) => ({ scheme, user: id })),

  async create(path, data, options = {}) {
    const { mode = 'persistent', acl, signal } = options;
    const ttl = 'ttl' in options ? options.ttl : undefined;
    if (mode === 'ephemeral' || mode === 'ephemeralSequential') needsSession();
    const made = await call(
      'POST /node',
      { query: { path }, body: { ...bodyOf(data), mode, ttlMs: ttl, acl: aclOf(acl) } },
      signal,
    );
    return { path: made.path, stat: statOf(made.stat) };
  },
  set: async (path, data, options) =>
    statOf(
      (
        await call(
          'PUT /node',
          { query: { path }, body: bodyOf(data), ifMatch: ifMatch(options?.version) },
          options?.signal,
        )
      ).stat,
    ),
  setAcl: async (path, acl, options) =>
    statOf(
      (
        await call(
          'PUT /acl',
          { query: { path }, body: { acl: aclOf(acl) }, ifMatch: ifMatch(options?.version) },
          options?.signal,
        )
      ).stat,
    ),
  delete: async (path, options) =>
    void (await call('DELETE /node', { query: { path }, ifMatch: ifMatch(options?.version) }, options?.signal)),
  multi() {
    const ops: { op: 'delete'; path: string }[] = [];
    return {
      delete: (path) => ops.push({ op: 'delete', path }),
      // The multi may be split into several requests: its only caller, deleteall, does not need atomicity.
      async commit(options) {
        while (ops.length > 0) await call('POST /multi', { body: { ops: ops.splice(0, batchMax) } }, options?.signal);
      },
    };
  },

  ephemerals: needsSession,
  addWatch: needsSession,
  removeWatches: needsSession,
  reconfig: () => Promise.reject(new ShellError(t.reconfig)),
};
