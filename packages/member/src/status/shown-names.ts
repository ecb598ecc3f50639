// The names of nodes in four-letter words, admin commands and metrics. Unless the operator has whitelisted the word, a
// caller gets only the names that it may list.

import { hiddenName } from '@corral/admin-client';
import type { Config } from '@corral/config';
import type { Identity } from '@corral/core';
import type { EngineHost } from '../host/host.ts';
import type { Names } from '../metrics/source.ts';
import { isAdmitted } from './authorization.ts';
import { LiveAccess, pathLengthMax } from './live-access.ts';

export const allNames: Names = { seesName: () => true, seesNamespace: () => true };
export const noNames: Names = { seesName: () => false, seesNamespace: () => false };

export const isWhitelisted = ({ fourLetterWhitelist: listed = [] }: Config, word: string): boolean =>
  listed.includes('*') || listed.includes(word);

/** The metrics count from the zxid `since`. */
export function namesOf(host: EngineHost, identities: readonly Identity[], since: number): Names {
  const view = host.engine.inspect();
  if (!isAdmitted(view, identities)) return noNames;
  const access = new LiveAccess(host, identities);
  return {
    seesName(path, zxid) {
      // The cost of a check grows with the square of the depth, and a watch may name any path.
      if (path.lastIndexOf('/') > pathLengthMax) return access.isAllOpenFrom(zxid ?? Infinity);
      return zxid === undefined ? access.mayFindNow(path) : access.seesName(path, zxid);
    },
    // A deleted node may have existed only while the root was closed.
    seesNamespace: (name) => access.seesName(`/${name}`, view.tree.find(`/${name}`) < 0 ? since : undefined),
  };
}

/** Returns a function for the paths of one response, which replaces the hidden ones. */
function masking({ seesName }: Names): (path: string) => string {
  let hidden = 0;
  return (path) => (seesName(path) ? path : hiddenName(++hidden));
}

type BySession = Iterable<readonly [bigint, Iterable<string>]>;

export function* maskedBySession(rows: BySession, names: Names): BySession {
  const shown = masking(names);
  function* masked(paths: Iterable<string>): Generator<string> {
    for (const path of paths) yield shown(path);
  }
  for (const [session, paths] of rows) yield [session, masked(paths)];
}

export function* maskedByPath<T>(rows: Iterable<readonly [string, T]>, names: Names): Iterable<readonly [string, T]> {
  const shown = masking(names);
  for (const [path, sessions] of rows) yield [shown(path), sessions];
}
