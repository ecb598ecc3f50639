// This server's tree, for the handlers. The client protocol has no paging, so scans read the tree directly, after an
// exists request has passed the ACL check and the throttles.

import { ProblemError } from '@corral/api';
import type { NodeAcl } from '@corral/api';
import type { Steps } from '@corral/member';
import { placeOf } from '../common/chroot.ts';
import type { Call } from '../context/call.ts';
import type { TreeAccess } from '../context/tree-access.ts';
import { childrenPage } from '../tree/children.ts';
import type { Listings } from '../tree/listings.ts';
import { TreeReader } from '../tree/reader.ts';
import { searchOf } from '../tree/search.ts';
import { space } from '../tree/space.ts';
import { sessionTree } from './session-tree.ts';

export function localTree(call: Call, listings: Listings): TreeAccess {
  const { host, scans, signal } = call;
  return {
    chroot: '',
    requestBytesMax: host.options.frameBytesMax,
    refusesTtl: !host.options.extendedTypes,
    call: (name, request, czxid) => call.session.call(name, request, czxid),
    send: (opcode, write, options) => call.session.send(opcode, write, options),
    lastZxid: () => host.engine.inspect().tree.lastZxid,
    restoredAt: () => host.restoredAt,
    kindOf(path, stat) {
      const { tree } = host.engine.inspect();
      const node = tree.find(path);
      const kind = node >= 0 ? tree.kind(node) : stat.ephemeralOwner === 0n ? 'persistent' : 'ephemeral';
      return { kind, ...(kind === 'ttl' && { ttlMs: tree.ttlMs(node) }) };
    },
    peek(path) {
      const reader = new TreeReader(call);
      const node = reader.tree.find(path);
      return Promise.resolve(node < 0 ? undefined : reader.stat(node));
    },
    acl: (path) => readAcl(call, path),
    async children(query) {
      const reader = await readerAt(query.path, call);
      const listing = await listings.of(reader.tree, reader.open(query.path), query, scans);
      return scans.run((pace) => childrenPage(reader, listing, query, pace), signal);
    },
    async search(query) {
      const search = await scans.run(() => compiled(query, call.facts.config.consoleMask.length > 0), signal);
      const reader = await readerAt(placeOf(query).top, call);
      return scans.run((pace) => search(reader, pace), signal);
    },
    async space(query) {
      const reader = await readerAt(placeOf(query).top, call);
      const watches = call.caller.can().inspect ? host.engine.inspect().watches.all() : [];
      return scans.run((pace) => space(reader, watches, query, pace), signal);
    },
    live: (bytesMax) => sessionTree(call, bytesMax),
  };
}

async function readerAt(path: string, call: Call): Promise<TreeReader> {
  await call.session.call('exists', { path, watch: false });
  return new TreeReader(call);
}

/** Compiles search patterns as a scheduled scan, so that concurrent compilations run in separate event loop turns. */
function* compiled(...given: Parameters<typeof searchOf>): Steps<ReturnType<typeof searchOf>> {
  const search = searchOf(...given);
  yield;
  return search;
}

/** Reads an ACL from the tree in time slices: getACL would encode tens of thousands of entries without yielding. */
async function readAcl(call: Call, path: string): Promise<NodeAcl> {
  // Call exists for session ordering and throttling. Ignore NoAuth: ADMIN suffices for reading an ACL, but not for
  // exists.
  await call.session.call('exists', { path, watch: false }).catch((error: unknown) => {
    if (!(error instanceof ProblemError && ['NoAuth', 'NoNode'].includes(error.problem.code))) throw error;
  });
  return call.scans.run((pace) => new TreeReader(call).acl(path, pace), call.signal);
}
