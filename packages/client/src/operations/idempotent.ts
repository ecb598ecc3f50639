// Retries writes after a connection loss, and infers from the node's state whether the first attempt was committed.
// This is opt-in: a retry may overwrite another client's write, or delete a node that was created again.

import { anyVersion, isNextVersion } from '@corral/protocol';
import { makeCall } from '../calls/call.ts';
import type { CallSpec } from '../calls/call.ts';
import type { CallOptions, SubmitOptions } from '../connection/call-options.ts';
import { sameBytes, toBytes, toStat, copyOf } from '../data/results.ts';
import type { DataInput, Stat } from '../data/results.ts';
import { ZkError } from '../lib/errors.ts';
import { amended } from '../lib/util.ts';
import { isAmbiguousLoss, stillAmbiguous } from './ambiguous-write.ts';
import { announceDelete } from './delete-observers.ts';
import { conditionalSetCall } from './multi.ts';
import { setRequest, versionRequest } from './requests.ts';
import type { VersionOptions } from './requests.ts';
import { sharedTimeout } from './view.ts';
import type { View } from './view.ts';

/** Retry options of a write. */
export interface RepeatOptions {
  /**
   * If true, retries the write if the connection is lost before the reply arrives. The retry may overwrite or delete
   * what another client wrote in between.
   * @default false
   */
  readonly idempotent?: boolean | undefined;
}
type WriteOptions = VersionOptions & RepeatOptions & SubmitOptions;

export async function setData(view: View, path: string, data: DataInput, options: WriteOptions): Promise<Stat> {
  const request = setRequest(view.root, path, data, options);
  const call = makeCall('setData', { request, path, map: ({ stat }) => toStat(stat) });
  return await submitSet(view, { call, path, data, version: request.version }, options);
}

/** Like `setData` with a version that was read, which may be -1. */
export function setDataAt(
  view: View,
  path: string,
  data: DataInput,
  version: number,
  options: RepeatOptions & SubmitOptions,
): Promise<Stat> {
  if (version !== anyVersion) return setData(view, path, data, amended(options, { version }));
  return submitSet(view, { call: conditionalSetCall(view.root, path, data, version), path, data, version }, options);
}

interface EncodedSet {
  readonly call: CallSpec<Stat>;
  readonly path: string;
  readonly data: DataInput;
  readonly version: number;
}

async function submitSet(view: View, { call, path, data, version }: EncodedSet, options: WriteOptions): Promise<Stat> {
  if (options.idempotent !== true) return await view.connection.submit(call, options);
  const sent = copyOf(data);
  const wasOurs = async (error: unknown, limit: () => CallOptions): Promise<Stat | null> => {
    if (options.needsProof === true || !ZkError.is(error, 'BadVersion')) return null;
    const { data: found, stat } = await view.connection.submit(readCall(view.root.full(path), path), {
      ...limit(),
      alwaysQueue: true,
    });
    return isNextVersion(version, stat.version) && sameBytes(found, toBytes(sent)) ? stat : null;
  };
  return await repeated(view, call, options, wasOurs);
}

export async function deleteNode(view: View, path: string, options: WriteOptions): Promise<void> {
  const request = versionRequest(view.root, path, options.version ?? 'any');
  const call = makeCall('delete', { request, path, map: () => true });
  const wasOurs = (error: unknown): true | null => (ZkError.is(error, 'NoNode') ? true : null);
  const outcome =
    options.idempotent === true ? repeated(view, call, options, wasOurs) : view.connection.submit(call, options);
  await announceDelete([request.path], outcome);
}

const readCall = (full: string, path: string) =>
  makeCall('getData', {
    request: { path: full, watch: false },
    path,
    map: ({ data, stat }) => ({ data: data?.slice() ?? null, stat: toStat(stat) }),
  });

/** Retries a write after connection loss. If a retry fails, `wasOurs` returns the first attempt's result, or null. */
export async function repeated<T>(
  view: View,
  call: CallSpec<T>,
  options: CallOptions,
  wasOurs: (error: unknown, limit: () => CallOptions) => Promise<T | null> | T | null,
): Promise<T> {
  const generation = view.connection.generationOf(options);
  const limit = sharedTimeout(amended(options, { generation }), view.clock);
  let lossError: ZkError | null = null;
  for (;;) {
    try {
      return await view.connection.submit(call, lossError === null ? limit() : amended(limit(), { alwaysQueue: true }));
    } catch (error) {
      if (isAmbiguousLoss(error)) lossError = error;
      else if (lossError === null) throw error;
      else return await settled(error, lossError, () => wasOurs(error, limit));
    }
  }
}

async function settled<T>(refusal: unknown, lossError: ZkError, ask: () => Promise<T | null> | T | null): Promise<T> {
  let found: T | null;
  try {
    found = await ask();
  } catch (error) {
    throw stillAmbiguous(error, lossError);
  }
  if (found === null) throw stillAmbiguous(refusal, lossError);
  return found;
}
