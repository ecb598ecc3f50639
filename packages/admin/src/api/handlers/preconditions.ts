// ETags and conditional requests (RFC 9110, section 13). A tag includes czxid, because the version of a node starts
// at 0 again when it is deleted and created again.

import { ProblemError } from '@corral/api';
import type { Preconditions, ProblemExtras, Stat } from '@corral/api';
import { anyVersion, errorCodes, farVersion, systemPaths, unmatchableAclText } from '@corral/protocol';
import { fullPath } from '../common/chroot.ts';
import { statJson } from '../common/values.ts';
import type { TreeCall } from '../context/call.ts';
import { problemOfCode } from '../session/session.ts';

/** The Stat field that an ETag is based on: `version` for data, `aversion` for the ACL. */
export type VersionField = 'version' | 'aversion';

const attemptsMax = 10;

const tagOf = (stat: Stat, field: VersionField): string => `${stat[field]}-${stat.czxid}`;

export function setTag({ reply }: TreeCall, stat: Stat, field: VersionField): void {
  void reply.header('etag', `"${tagOf(stat, field)}"`);
}

/** The number in an ETag that holds only a version, without czxid; undefined for any other tag. */
const versionIn = (tag: string): number | undefined =>
  /^-?\d+$/.test(tag) && Number(tag) === (Number(tag) | 0) ? Number(tag) : undefined;

function matches(tags: NonNullable<Preconditions['ifMatch']>, stat: Stat, field: VersionField): boolean {
  const current = tagOf(stat, field);
  return (
    tags === '*' ||
    tags.some((tag) => tag === current || versionIn(tag) === stat[field] || versionIn(tag) === anyVersion)
  );
}

/**
 * Sets the ETag of a read, and status 304 if it matches If-None-Match. Throws BadVersion, with `extras`, if If-Match
 * fails.
 */
export function checkRead(
  call: TreeCall,
  { ifMatch = '*', ifNoneMatch = [] }: Preconditions,
  stat: Stat,
  field: VersionField,
  extras: ProblemExtras,
): void {
  if (!matches(ifMatch, stat, field)) throw new ProblemError('BadVersion', undefined, extras);
  setTag(call, stat, field);
  // Only a full ETag yields 304: a bare version could belong to a deleted node with the same path.
  if (ifNoneMatch === '*' || ifNoneMatch.includes(tagOf(stat, field))) void call.reply.code(304);
}

const hasCode = (error: unknown, code: string): boolean => error instanceof ProblemError && error.problem.code === code;

/** Runs a create under its preconditions. If-Match holds only for an existing node, so with it nothing is ever created. */
export async function createIf<T>(
  { tree }: TreeCall,
  { ifMatch, ifNoneMatch }: Preconditions,
  { path, isSequential }: { readonly path: string; readonly isSequential: boolean },
  create: () => Promise<T>,
): Promise<T> {
  try {
    if (ifMatch === undefined) return await create();
  } catch (error) {
    if (ifNoneMatch === undefined || !hasCode(error, 'NodeExists')) throw error;
  }
  const failed = new ProblemError('BadVersion', 'the condition in If-Match or If-None-Match does not hold', { path });
  if (ifNoneMatch === '*' || isSequential) throw failed;
  await tree.call('sync', { path: '/' });
  const { response } = await tree.call('exists', { path, watch: false }).catch((error: unknown) => {
    throw hasCode(error, 'NoNode') ? failed : error;
  });
  const stat = statJson(response.stat);
  const holds = matches(ifMatch ?? '*', stat, 'version') && !matches(ifNoneMatch ?? [], stat, 'version');
  throw holds ? problemOfCode(errorCodes.NodeExists, path) : failed;
}

/** The version and czxid that the leader checks atomically with a write. An Apache leader checks only the version. */
export interface Expected {
  /** Undefined if any version will do. -1 is a version that the node had. */
  readonly version?: number;
  /** The czxid that the node must have. Set only if the preconditions held for this server's copy of the node. */
  readonly czxid?: number;
}

/** Runs a write subject to the request's If-Match and If-None-Match headers. */
export async function writeIf<T>(
  call: TreeCall,
  conditions: Preconditions,
  path: string,
  field: VersionField,
  write: (expected: Expected) => Promise<T>,
): Promise<T> {
  let expected = await expectedOf(call, conditions, path, field);
  for (let attempt = 1; ; attempt++) {
    if (field === 'aversion' && expected.version === anyVersion && !isConfig(call, path))
      return await refuseAcl(path, write);
    try {
      return await write(expected);
    } catch (error) {
      const isConflict = hasCode(error, 'BadVersion');
      if (!isConflict || expected.czxid === undefined || attempt === attemptsMax) throw error;
      // A concurrent write changed the node. Re-evaluate the preconditions: they may hold for its new state too.
      expected = await expectedOf(call, conditions, path, field);
      if (expected.czxid === undefined) throw error;
    }
  }
}

/** The ACL of this node is at -1 in every new ensemble. Its tag is compared before the write, but not atomically. */
const isConfig = ({ tree }: TreeCall, path: string): boolean => fullPath(tree.chroot, path) === systemPaths.config;

/** Sends a write that must fail, so that only a caller with the permission for it learns the version. */
async function refuseAcl<T>(path: string, write: (expected: Expected) => Promise<T>): Promise<T> {
  return await write({ version: farVersion(anyVersion) }).catch((error: unknown) => {
    throw hasCode(error, 'BadVersion')
      ? new ProblemError('Conflict', `${path}: ${unmatchableAclText}`, { path })
      : error;
  });
}

/**
 * Converts HTTP preconditions to a write's expected version. If one fails, returns a version that the node cannot have:
 * the pipeline then reports NoAuth or NoNode before BadVersion, and audits the attempt.
 */
async function expectedOf(
  call: TreeCall,
  { ifMatch = '*', ifNoneMatch }: Preconditions,
  path: string,
  field: VersionField,
): Promise<Expected> {
  if (ifNoneMatch === undefined) {
    if (ifMatch === '*') return {};
    const version = ifMatch.length === 1 ? versionIn(ifMatch[0]) : undefined;
    if (version !== undefined) return version === anyVersion ? {} : { version };
  }
  // Sync first: this server may lag behind the one that issued the ETag.
  await call.tree.call('sync', { path: '/' });
  const stat = await call.tree.peek(path);
  if (stat === undefined) return { version: farVersion(0) };
  if (matches(ifMatch, stat, field) && !matches(ifNoneMatch ?? [], stat, field))
    return { version: stat[field], czxid: Number(stat.czxid) };
  return { version: farVersion(stat[field]) };
}
