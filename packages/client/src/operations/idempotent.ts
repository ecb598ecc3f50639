// Writes that are sent again when their answer was lost; the state of the node then tells whether they happened. This is
// opt-in: a repetition may overwrite what another client wrote in between, or delete a node that was created again.

import { makeCall } from '../calls/call.ts';
import type { CallSpec } from '../calls/call.ts';
import type { CallOptions } from '../connection/connection.ts';
import { sameBytes, toBytes, toStat } from '../data/results.ts';
import type { DataInput, Stat } from '../data/results.ts';
import { ZkError } from '../lib/errors.ts';
import { amended } from '../lib/util.ts';
import { isInDoubt, stillInDoubt } from './ambiguous-write.ts';
import { setRequest, versionRequest } from './requests.ts';
import type { VersionOptions } from './requests.ts';
import { sharedLimit } from './view.ts';
import type { View } from './view.ts';

/** Whether a write may be repeated. */
export interface RepeatOptions {
  /**
   * Whether to send the write again when the connection broke before its answer came. The repetition may overwrite or
   * delete what another client wrote in between.
   * @default false
   */
  readonly idempotent?: boolean | undefined;
}
type WriteOptions = VersionOptions & RepeatOptions & CallOptions;

export async function setData(view: View, path: string, data: DataInput, options: WriteOptions): Promise<Stat> {
  const request = setRequest(view.root, path, data, options);
  const call = makeCall('setData', { request, path, map: ({ stat }) => toStat(stat) });
  if (options.idempotent !== true) return await view.connection.submit(call, options);
  const wasOurs = async (error: unknown, limit: () => CallOptions): Promise<Stat | null> => {
    if (!ZkError.is(error, 'BadVersion')) return null;
    const { data: found, stat } = await view.connection.submit(readCall(request.path, path), {
      ...limit(),
      patient: true,
    });
    // Versions are 32 bits and wrap.
    const next = (request.version + 1) | 0;
    return stat.version === next && sameBytes(found, toBytes(data)) ? stat : null;
  };
  return await repeated(view, call, options, wasOurs);
}

export async function deleteNode(view: View, path: string, options: WriteOptions): Promise<void> {
  const request = versionRequest(view.root, path, options.version ?? 'any');
  const call = makeCall('delete', { request, path, map: () => true });
  const wasOurs = (error: unknown): true | null => (ZkError.is(error, 'NoNode') ? true : null);
  if (options.idempotent !== true) await view.connection.submit(call, options);
  else await repeated(view, call, options, wasOurs);
}

const readCall = (full: string, path: string) =>
  makeCall('getData', {
    request: { path: full, watch: false },
    path,
    map: ({ data, stat }) => ({ data: data?.slice() ?? null, stat: toStat(stat) }),
  });

/** `wasOurs` returns the result when a repetition fails only because the first attempt succeeded. */
async function repeated<T>(
  view: View,
  call: CallSpec<T>,
  options: CallOptions,
  wasOurs: (error: unknown, limit: () => CallOptions) => Promise<T | null> | T | null,
): Promise<T> {
  const generation = view.connection.generationOf(options);
  const limit = sharedLimit(amended(options, { generation }), view.clock);
  let doubt: ZkError | null = null;
  for (;;) {
    try {
      return await view.connection.submit(call, amended(limit(), { patient: doubt !== null }));
    } catch (error) {
      if (isInDoubt(error)) doubt = error;
      else if (doubt === null) throw error;
      else return await settled(error, doubt, () => wasOurs(error, limit));
    }
  }
}

async function settled<T>(refusal: unknown, doubt: ZkError, ask: () => Promise<T | null> | T | null): Promise<T> {
  let found: T | null;
  try {
    found = await ask();
  } catch (error) {
    throw stillInDoubt(error, doubt);
  }
  if (found === null) throw stillInDoubt(refusal, doubt);
  return found;
}
