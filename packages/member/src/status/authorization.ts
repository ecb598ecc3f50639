// The rights of a caller of the admin server. Anyone may set the ACL of an open `/`, so the tree makes no administrator:
// only the settings do, and access to the data files.

import { adminAcceptsClients, parseConsoleUsers, superSubjects } from '@corral/config';
import type { Config } from '@corral/config';
import { accessPath, superIdentity } from '@corral/core';
import type { EngineView, Identity } from '@corral/core';
import { digestInitiator, perms, saslServices } from '@corral/protocol';
import type { Acl } from '@corral/protocol';
import { identitiesOf, newNonce } from '@corral/security';
import type { Authorization, Credential, Right } from './server-status.ts';

/** Maximum distinct ACLs to examine. With more, some are assumed to deny the caller. */
export const listsMax = 1000;
/** An ACL that grants nothing, for testing whether an identity bypasses ACLs. */
export const closedAcl: readonly Acl[] = [{ perms: 0, id: { scheme: 'world', id: 'anyone' } }];

const allRights: readonly Right[] = ['inspect', 'change', 'snapshot', 'logs', 'restore'];

/** The rights of the address, the certificate, the login and the socket add up, so none of them removes one. */
export function authorizationOf(view: EngineView, given: Credential, config: Config): Authorization {
  const certified = identitiesOf(given.subject, superSubjects(config));
  const proven = provenBy(view, given, certified);
  if (proven === undefined) return 'unknown';
  const own = [{ scheme: 'ip', id: given.address }, ...certified, ...proven];
  if (isSuperuser(own) || given.files === 'owner') return allRights;
  const rights: Right[] = [];
  if (given.files === 'group') rights.push('inspect', 'snapshot', 'logs');
  if (isConsoleAdmin(own, config)) rights.push('inspect', 'change');
  if (!adminAcceptsClients(config) && managesTree(view, own)) {
    rights.push('inspect');
    // ZooKeeper gives this identity a snapshot. That is harmless only if it could copy the tree as a client.
    if (snapshotRefusal(view, own, config) === undefined) rights.push('snapshot');
  }
  return rights;
}

/** Only the settings make a superuser: by a certificate, a digest or a SASL user. */
export const isSuperuser = (own: readonly Identity[]): boolean =>
  own.some(({ scheme }) => scheme === superIdentity.scheme);

function isConsoleAdmin(own: readonly Identity[], { consoleMode, consoleUsers }: Config): boolean {
  const levels = parseConsoleUsers(consoleUsers?.reveal() ?? '')!;
  return consoleMode !== 'off' && own.some(({ scheme, id }) => levels.get(`${scheme}:${id}`) === 'admin');
}

/** True if the caller may see past data that no known ACL covers, as it could in the raw log. */
export const mayReadLogs = (own: readonly Identity[], files: Credential['files']): boolean =>
  isSuperuser(own) || files !== undefined;

function provenBy(
  view: EngineView,
  { scheme, credential, address }: Credential,
  identities: readonly Identity[],
): readonly Identity[] | undefined {
  if (scheme === 'ip') return [];
  if (scheme !== 'sasl')
    return view.schemes.get(scheme)?.authenticate(new TextEncoder().encode(credential), { address, identities });
  const [, user, password] = /^([^:]{1,256}):(.*)$/s.exec(credential) ?? [];
  return user === undefined ? undefined : saslIdentities(view.options, user, password);
}

/** Runs the SASL exchange in-process, acting as the client. */
export function saslIdentities(
  { sasl }: EngineView['options'],
  username: string,
  password: string,
): readonly Identity[] | undefined {
  const accept = sasl?.accept?.();
  const challenge = accept?.(new Uint8Array(0));
  if (accept === undefined || challenge?.kind !== 'challenge') return undefined;
  const respond = digestInitiator({ username, password }, saslServices.clients.uri, newNonce());
  const step = accept(respond(challenge.token)!);
  if (step.kind !== 'proven') return undefined;
  return [{ scheme: 'sasl', id: step.user }, ...(sasl!.superUsers.includes(step.user) ? [superIdentity] : [])];
}

/** True if the server enforces no auth scheme, or one of the identities has an enforced scheme. */
export const isAdmitted = ({ options: { requiredSchemes } }: EngineView, own: readonly Identity[]): boolean =>
  requiredSchemes.length === 0 || own.some(({ scheme }) => requiredSchemes.includes(scheme));

/** Why a snapshot would show these identities more than they can read node by node; undefined when it would not. */
export function snapshotRefusal(view: EngineView, own: readonly Identity[], config: Config): string | undefined {
  if (config.consoleMask.length > 0) return 'a backup would show what console.mask hides; use corral snapshot save';
  const { tree, access, permissions } = view;
  // getACL shows the hashes of passwords only to a caller with the permission admin.
  const seesWhole = (acl: readonly Acl[]): boolean =>
    permissions.allows(acl, perms.read, own) &&
    (acl.every(({ id }) => id.scheme !== 'digest') || permissions.allows(acl, perms.admin, own));
  const passesAcls =
    seesWhole(closedAcl) || (tree.acls.size <= listsMax && tree.acls.entries().every(([, acl]) => seesWhole(acl)));
  // Access rules hide nothing from a caller that manages them: it could grant itself everything anyway.
  if (passesAcls && isAdmitted(view, own) && access.mayRead(own, accessPath)) return undefined;
  return 'a backup would show nodes or password hashes that this caller may not read; log in as the super user';
}

/**
 * True if the ACL of `/` or the access rules name these identities as the managers of the tree. With `mayBeAnyone`, it is
 * enough that nothing keeps them from managing it.
 */
export function managesTree(view: EngineView, own: readonly Identity[], { mayBeAnyone = false } = {}): boolean {
  const { permissions, access, state, tree } = view;
  const { isEnabled } = state.access;
  if (isEnabled && !access.mayRead(own, accessPath)) return false;
  const isNamedByRules = isEnabled && !access.mayRead([], accessPath);
  const acl = tree.acl(0);
  // Any digest login succeeds, so the permissions of world:anyone single out nobody.
  return Object.values(perms).every(
    (perm) =>
      permissions.names(acl, perm, own) || ((mayBeAnyone || isNamedByRules) && permissions.allows(acl, perm, own)),
  );
}
