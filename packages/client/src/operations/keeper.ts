// Operations that take one request on a server with ClickHouse Keeper's extensions. Each returns undefined if the
// caller has to use ordinary requests instead, which then also determine the error.

import { keeper } from '@corral/protocol';
import { makeCall } from '../calls/call.ts';
import type { CallOptions } from '../connection/call-options.ts';
import type { Connection } from '../connection/connection.ts';
import { present, toData, toNames } from '../data/results.ts';
import type { Data } from '../data/results.ts';
import { ZkError } from '../lib/errors.ts';
import type { ZkErrorCode } from '../lib/errors.ts';
import { announceDelete } from './delete-observers.ts';
import { repeated } from './idempotent.ts';
import { removeRecursiveCall } from './multi.ts';
import type { View } from './view.ts';

const refusals: readonly ZkErrorCode[] = [
  'NoNode',
  'NoAuth',
  'NotEmpty',
  'BadArguments',
  'TooLarge',
  'MarshallingError',
  'Unimplemented',
];

function ignoreRefusal(error: unknown): undefined {
  if (!ZkError.is(error) || !refusals.includes(error.code)) throw error;
  return undefined;
}

/** The ClickHouse Keeper feature flags of each client's current server. They are read on first use. */
const knownFlags = new WeakMap<Connection, Uint8Array>();

async function offers(view: View, feature: keeper.Feature, path: string, options: CallOptions): Promise<boolean> {
  const { connection } = view;
  const flags = knownFlags.get(connection) ?? (await readFlags(view, path, options));
  if (!knownFlags.has(connection)) {
    knownFlags.set(connection, flags);
    const stop = view.onState(() => {
      knownFlags.delete(connection);
      stop();
    });
  }
  return keeper.hasFeature(flags, feature);
}

/** Reads the server's /keeper/feature_flags. `path`, the node of the user's operation, only appears in errors. */
async function readFlags({ connection }: View, path: string, options: CallOptions): Promise<Uint8Array> {
  const request = { path: keeper.paths.featureFlags, watch: false };
  // Ignore a feature_flags node that has a czxid: a client created it, for example by copying Keeper's tree.
  const call = makeCall('getData', {
    request,
    path,
    map: ({ data, stat }) => (stat.czxid === 0n ? data?.slice() : undefined),
  });
  return (await connection.submit(call, options).catch(ignoreRefusal)) ?? new Uint8Array(0);
}

/** Deletes a subtree in one transaction, unless it is gone or has grown beyond `nodes`. Returns their number. */
export async function deleteAtomically(
  view: View,
  path: string,
  nodes: readonly string[],
  options: CallOptions,
): Promise<number | undefined> {
  if (!(await offers(view, 'removeRecursive', path, options))) return undefined;
  const wasOurs = (error: unknown): unknown[] | null => (ZkError.is(error, 'NoNode') ? [] : null);
  const paths = nodes.map((node) => view.root.full(node));
  const outcome = repeated(view, removeRecursiveCall(view.root, path, nodes.length), options, wasOurs);
  return await announceDelete(paths, outcome).then(() => nodes.length, ignoreRefusal);
}

export async function listWithData(
  view: View,
  path: string,
  options: CallOptions,
): Promise<[string, Data][] | undefined> {
  const call = makeCall('listWithData', {
    request: {
      path: view.root.full(path),
      watch: false,
      filter: keeper.listFilters.all,
      withStat: true,
      withData: true,
    },
    path,
    map: ({ children, data, stats }) =>
      toNames(children).map((name, at): [string, Data] => [
        name,
        toData(present(data, 'the data')[at], present(stats, 'the Stats')[at]),
      ]),
  });
  if (!(await offers(view, 'listWithData', path, options))) return undefined;
  return await view.connection.submit(call, options).catch(ignoreRefusal);
}
