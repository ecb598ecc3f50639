// Handlers that scan many nodes. The client protocol has no paging, so they read the tree directly, after an exists
// request has passed the ACL check and the throttles.

import type { Call, Handlers } from '../context/call.ts';
import type { Steps } from '../../../util/scans.ts';
import { childrenPage } from '../tree/children.ts';
import { Listings } from '../tree/listings.ts';
import { TreeReader } from '../tree/reader.ts';
import { searchOf } from '../tree/search.ts';
import { space } from '../tree/space.ts';

async function readerAt(path: string, call: Call): Promise<TreeReader> {
  await call.session.call('exists', { path, watch: false });
  return new TreeReader(call);
}

/** Compiles search patterns as a scheduled scan, so that concurrent compilations run in separate event loop turns. */
function* compiled(query: Parameters<typeof searchOf>[0]): Steps<ReturnType<typeof searchOf>> {
  const search = searchOf(query);
  yield;
  return search;
}

export function treeHandlers() {
  const listings = new Listings();
  return {
    'GET /tree': async ({ query }, call) => {
      const reader = await readerAt(query.path, call);
      const listing = await listings.of(reader.tree, reader.open(query.path), query, call.scans);
      return call.scans.run((pace) => childrenPage(reader, listing, query, pace), call.signal);
    },
    'GET /search': async ({ query }, call) => {
      const search = await call.scans.run(() => compiled(query), call.signal);
      const reader = await readerAt(query.path, call);
      return call.scans.run((pace) => search(reader, pace), call.signal);
    },
    'GET /space': async ({ query }, call) => {
      const reader = await readerAt(query.path, call);
      const watches = call.caller.can().inspect ? call.host.engine.inspect().watches.all() : [];
      return call.scans.run((pace) => space(reader, watches, query, pace), call.signal);
    },
  } satisfies Partial<Handlers>;
}
