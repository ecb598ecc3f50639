// Writes that depend on a version that a recipe has read. Unlike the option `version`, they also work at -1. A `check`
// cannot: a recipe that needs one must first move its node past -1.

import type { CallOptions, Client, DataInput, Multi, RepeatOptions, Stat } from '@corral/client/core';
import { internalsOf } from './client-internals.ts';

/** The version that no `check` can require, because in a request it means any version. */
export const uncheckableVersion = -1;

/** Internal members of a transaction, which the client's declarations omit. */
interface VersionedMulti<R extends unknown[]> {
  setAt(path: string, data: DataInput, version: number): Multi<[...R, Stat]>;
  deleteAt(path: string, version: number): Multi<[...R, null]>;
}

export function setAt(
  zk: Client,
  path: string,
  data: DataInput,
  { version, ...options }: { readonly version: number } & RepeatOptions & CallOptions,
): Promise<Stat> {
  return internalsOf(zk).setAt(path, data, version, options);
}

export function addSetAt<R extends unknown[]>(
  tx: Multi<R>,
  path: string,
  data: DataInput,
  version: number,
): Multi<[...R, Stat]> {
  return (tx as unknown as VersionedMulti<R>).setAt(path, data, version);
}

export function addDeleteAt<R extends unknown[]>(tx: Multi<R>, path: string, version: number): Multi<[...R, null]> {
  return (tx as unknown as VersionedMulti<R>).deleteAt(path, version);
}
