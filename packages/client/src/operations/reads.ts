// Read operations. They have no side effects, so they are retried after a connection loss.

import { records } from '@corral/protocol';
import type { JuteReader, Stat as WireStat } from '@corral/protocol';
import { makeCall } from '../calls/call.ts';
import type { CallSpec } from '../calls/call.ts';
import type { OneShotKind, WatchEvent, WatchListener, Watcher } from '../calls/watch-registry.ts';
import type { CallOptions } from '../connection/call-options.ts';
import type { Codec } from '../data/codec.ts';
import { readNames } from '../data/names.ts';
import { fromWireAcl, toData, toNames, toStat } from '../data/results.ts';
import type { AclResult, Children, Data, Identity, Stat } from '../data/results.ts';
import { onAbort } from '../lib/abort.ts';
import { InvalidDataError, makeError } from '../lib/errors.ts';
import { recheck } from '../watches/rechecks.ts';
import type { WatchedRead } from './polling.ts';
import type { View } from './view.ts';
import { submitRead } from './consistency.ts';
import type { ReadOptions } from './consistency.ts';

/** Sets a watch together with a read. */
export interface WatchOption {
  /** Called once, for the first change after this read. Aborting `signal` removes the watch. */
  readonly watch?: WatchListener | undefined;
}
type WatchedOptions = ReadOptions & WatchedRead;

export function getData(view: View, path: string, options: WatchedOptions): Promise<Data> {
  const watcher = watcherOf(view, path, 'data', options);
  const request = { path: view.root.full(path), watch: watcher !== null && view.watchManager.needsOwnWatch(watcher) };
  const call = makeCall('getData', { request, path, watcher, map: ({ data, stat }) => toData(data, stat) });
  return watched(view, call, options);
}

/** Reads data and decodes it. */
export async function getValue<T>(
  view: View,
  path: string,
  codec: Codec<T>,
  options: WatchedOptions,
): Promise<Data<T>> {
  const found = await getData(view, path, options);
  return { ...found, data: await decodeData(codec, found.data, path) };
}

/**
 * Decodes the data of a node, for authors of recipes.
 * @param path for the error message
 * @throws InvalidDataError when the codec rejects the data
 */
export async function decodeData<T>(codec: Pick<Codec<T>, 'decode'>, data: Uint8Array, path: string): Promise<T> {
  try {
    return await codec.decode(data);
  } catch (cause) {
    const message = cause instanceof Error ? cause.message : undefined;
    throw new InvalidDataError('InvalidData', { op: 'getData', path, cause, ...(message && { message }) });
  }
}

export async function exists(view: View, path: string, options: WatchedOptions): Promise<Stat | null> {
  const watcher = watcherOf(view, path, 'exists', options);
  const request = { path: view.root.full(path), watch: watcher !== null && view.watchManager.needsOwnWatch(watcher) };
  const map = ({ stat }: { readonly stat: WireStat }): Stat | null => toStat(stat);
  const call = makeCall('exists', { request, path, watcher, map, acceptsMissing: true });
  try {
    const stat = await submitRead(view, call, options);
    if (watcher !== null && options.isRechecked === true) recheck(view, watcher, stat);
    return stat;
  } catch (error) {
    watcher?.release?.();
    throw error;
  }
}

export function getChildren(
  view: View,
  path: string,
  options: WatchedOptions,
  acceptsAnyReply = false,
): Promise<Children> {
  const watcher = watcherOf(view, path, 'children', options);
  const request = { path: view.root.full(path), watch: watcher !== null };
  const call = makeCall('getChildren2', { request, path, watcher, map: () => undefined });
  const decode = (from: JuteReader): Children => ({
    children: readNames(from),
    stat: toStat(records.statRecord.read(from)),
  });
  return watched(view, { ...call, decode, acceptsAnyReply }, options);
}

export async function getAcl(view: View, path: string, options: ReadOptions): Promise<AclResult> {
  const request = { path: view.root.full(path) };
  const call = makeCall('getACL', {
    request,
    path,
    map: ({ acl, stat }): AclResult => ({ acl: fromWireAcl(acl), stat: toStat(stat) }),
  });
  return await submitRead(view, call, options);
}

export async function sync(view: View, path: string, options: CallOptions): Promise<void> {
  const request = { path: view.root.full(path) };
  return await view.connection.submit(makeCall('sync', { request, path, map: () => undefined }), options);
}

export async function ephemerals(view: View, prefix: string, options: ReadOptions): Promise<string[]> {
  const request = { prefixPath: view.root.full(prefix) };
  const call = makeCall('getEphemerals', {
    request,
    path: prefix,
    // getEphemerals matches by string prefix, so filter out `/ab` when the client's root is `/a`.
    map: ({ ephemerals }) =>
      toNames(ephemerals)
        .filter((path) => view.root.holds(path))
        .map((path) => view.root.local(path)),
  });
  return await submitRead(view, call, options);
}

export async function countDescendants(view: View, path: string, options: ReadOptions): Promise<number> {
  const request = { path: view.root.full(path) };
  const call = makeCall('getAllChildrenNumber', { request, path, map: ({ totalNumber }) => totalNumber });
  return await submitRead(view, call, options);
}

export async function whoAmI(view: View, options: CallOptions): Promise<Identity[]> {
  const call = makeCall('whoAmI', {
    request: {},
    path: null,
    map: ({ clientInfo }) =>
      (clientInfo ?? []).map(({ authScheme, user }) => ({ scheme: authScheme ?? '', user: user ?? '' })),
  });
  return await submitRead(view, call, options);
}

/** Waits for the next creation, change or deletion of a node. */
export async function changed(view: View, path: string, { signal, timeout }: CallOptions): Promise<WatchEvent> {
  signal?.throwIfAborted();
  const over = new AbortController();
  const forget = onAbort(signal, () => over.abort(signal?.reason));
  const details = { op: 'exists', path } as const;
  const cancel =
    timeout === undefined
      ? undefined
      : view.clock.after(timeout, () => over.abort(makeError('OperationTimeout', details)));
  const stop = view.onState((state) => {
    if (state === 'closed') over.abort(makeError('Closing', details));
  });
  try {
    return await new Promise<WatchEvent>((resolve, reject) => {
      over.signal.addEventListener('abort', () => reject(over.signal.reason), { once: true });
      exists(view, path, { watch: resolve, signal: over.signal }).catch(reject);
    });
  } finally {
    stop();
    forget();
    cancel?.();
  }
}

function watcherOf(
  { watchManager, root }: View,
  path: string,
  kind: OneShotKind,
  options: WatchedOptions,
): Watcher | null {
  if (options.watch === undefined) return null;
  return watchManager.oneShot(root, path, kind, options.watch, options.signal);
}

/** Submits a read that may set a watch. If the read fails, no watch is set, so its abort listener is removed. */
function watched<T extends { readonly stat: Stat }>(
  view: View,
  call: CallSpec<T>,
  options: WatchedOptions,
): Promise<T> {
  const answer = submitRead(view, call, options);
  const { watcher } = call;
  if (watcher === null) return answer;
  return answer.then(
    (found) => {
      if (options.isRechecked === true) recheck(view, watcher, found.stat);
      return found;
    },
    (error: unknown) => {
      watcher.release?.();
      throw error;
    },
  );
}
