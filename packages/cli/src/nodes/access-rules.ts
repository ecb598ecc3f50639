// Reads and updates the access rules of an ensemble, and explains the server's errors.

import { ZkError } from '@corral/client';
import type { ZkErrorCode } from '@corral/client';
import { AccessError, accessPath, accessSeal, parseAccess, rulesProblem } from '@corral/core';
import type { AccessDocument, AccessRole, Identity } from '@corral/core';
import { anyVersion, encodeText } from '@corral/protocol';
import { decodeFile } from '@corral/text';
import type { Task } from '../connection/with-client.ts';
import { CodedError, UsageError, advising } from '../lib/exit-codes.ts';

export type Change = (before: AccessDocument) => AccessDocument;

const noRules: AccessDocument = { enabled: false, roles: {} };
const seal = accessSeal.map(({ perms, id }) => ({ perms, scheme: id.scheme!, id: id.id! }));

export const lockOut =
  'this change would lock you out of the rules. Log in (--auth, --context) as a member of a role that has admin on /, ' +
  'or add --force';

const refusals: Partial<Record<ZkErrorCode, string>> = {
  NoAuth:
    `you may not manage the access rules. That takes a superuser, or a role that has admin on ${accessPath}. ` +
    'While the rules are disabled, you can also connect through 127.0.0.1 if the ACL of / gives you admin',
  NewConfigNoQuorum:
    'every member must enforce access rules, but one runs Apache ZooKeeper or has not joined yet; see corral cluster status',
  InvalidAcl: lockOut,
};

function explained(error: unknown): never {
  const text = ZkError.is(error) && refusals[error.code];
  throw typeof text === 'string'
    ? advising(new CodedError((error as ZkError).code, text, { cause: error }), 'cluster status')
    : error;
}

/** Reads the access rules. `version` is undefined if the znode that stores them does not exist yet. */
export async function readRules({ client, call }: Task): Promise<{ document: AccessDocument; version?: number }> {
  if (client.fullPath('/') !== '/') throw new UsageError('access rules cover the whole tree: connect without a chroot');
  try {
    await client.sync(accessPath, call);
    const [{ data, stat }, { acl }] = await Promise.all([
      client.get(accessPath, call),
      client.getAcl(accessPath, call),
    ]);
    if (acl.at(0)?.scheme !== seal[0].scheme)
      throw advising(
        new Error(`${accessPath} was not written through Corral and has no effect; remove it with corral rm`),
        'rm',
      );
    const { enabled, roles } = parseAccess(data, 'stored');
    return { document: { enabled, roles }, version: stat.version };
  } catch (error) {
    return ZkError.is(error, 'NoNode') ? { document: noRules } : explained(error);
  }
}

/** Applies `change` to the access rules, and retries if another client has changed them concurrently. */
export async function changeRules(task: Task, change: Change): Promise<AccessDocument> {
  const { client, call } = task;
  for (;;) {
    const { document, version } = await readRules(task);
    // No multi may contain the rules, so they have no conditional write at this version.
    if (version === anyVersion)
      throw advising(
        new Error(`${accessPath} is at version -1, which no request can require; rewrite it once with corral set`),
        'set',
      );
    const next = change(document);
    const data = encodeRules(next);
    try {
      if (version === undefined)
        await client.create(accessPath, encodeRules(noRules), { ...call, acl: seal }).catch(underApache);
      await client.set(accessPath, data, { ...call, version: version ?? 0 });
      return next;
    } catch (error) {
      if (!ZkError.is(error, 'BadVersion') && !ZkError.is(error, 'NodeExists')) explained(error);
    }
  }
}

/** Explains the error of an Apache ZooKeeper leader, which rejects the ACL scheme of the access rules node. */
function underApache(error: unknown): never {
  throw ZkError.is(error, 'InvalidAcl')
    ? advising(new CodedError('NewConfigNoQuorum', refusals.NewConfigNoQuorum!), 'cluster status')
    : error;
}

/** Throws UsageError for a document that the servers would refuse. */
export function encodeRules(document: AccessDocument): Uint8Array {
  const data = encodeText(JSON.stringify(document));
  try {
    parseAccess(data);
  } catch (error) {
    throw error instanceof AccessError ? new UsageError(error.message) : error;
  }
  return data;
}

/** Validates user-written rules and encodes them as UTF-8, because a server would garble another encoding. */
export function checkedRules(input: Uint8Array | string): Uint8Array {
  const data = encodeText(typeof input === 'string' ? input : decodeFile('the file', input));
  const problem = rulesProblem(data);
  if (problem !== undefined) throw new CodedError('BadArguments', problem);
  return data;
}

/** Returns the access rules with one role changed. A role left with no members and no rules is removed. */
export function withRole(
  document: AccessDocument,
  name: string,
  change: (role: AccessRole) => Partial<AccessRole>,
): AccessDocument {
  const roles = new Map(Object.entries(document.roles));
  const before = roles.get(name) ?? { members: [], rules: {} };
  const role = { ...before, ...change(before) };
  if (role.members.length + Object.keys(role.rules).length === 0) roles.delete(name);
  else roles.set(name, role);
  return { ...document, roles: Object.fromEntries(roles) };
}

/** Formats a role member for display, omitting the password hash of a digest identity. */
export const shownMember = (member: string): string =>
  member.startsWith('digest:') ? member.split(':', 2).join(':') : member;

/** The role members that match `who`. For example, `digest:bob` matches every `digest:bob:HASH`. */
export const membersNamed = ({ roles }: AccessDocument, who: string): string[] => [
  ...new Set(Object.values(roles).flatMap(({ members }) => members.filter((member) => shownMember(member) === who))),
];

export function identityOf(member: string): Identity {
  const [scheme, ...id] = member.split(':');
  return { scheme, id: id.join(':') };
}
