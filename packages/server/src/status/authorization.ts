// Permissions of a caller of the admin server, by the access control lists of the tree.

import { accessPath } from '@corral/core';
import type { EngineView, Identity } from '@corral/core';
import { perms } from '@corral/protocol';
import type { Acl } from '@corral/protocol';
import type { Config } from '../config/load.ts';
import { identitiesOf } from '../security/x509.ts';
import type { Authorization, Credential } from './server-status.ts';
import { isLoopbackAddress } from '../util/addresses.ts';

/** With more lists than this, nobody looks whether all of them are open. */
export const listsMax = 1000;
/** Lets in only those whom no ACL can refuse. */
export const closedAcl: readonly Acl[] = [{ perms: 0, id: { scheme: 'world', id: 'anyone' } }];

export function authorizationOf(
  view: EngineView,
  { scheme, credential, address, subject }: Credential,
  config: Config,
): Authorization {
  const { schemes } = view;
  const bytes = new TextEncoder().encode(credential);
  const identities = identitiesOf(subject, config.x509SuperUser);
  const proven = scheme === 'ip' ? [] : schemes.get(scheme)?.authenticate(bytes, { address, identities });
  if (proven === undefined) return 'unknown';
  const own = scheme === 'ip' ? [{ scheme: 'ip', id: address }] : scheme === 'x509' ? identities : proven;
  if (isAdministrator(view, own, scheme === 'ip' && isLoopbackAddress(address))) return 'granted';
  return isLoopbackAddress(address) && snapshotRefusal(view, own, config) === undefined ? 'reader' : 'denied';
}

/** Whether one of the identities has a scheme that the server demands of all clients, if it demands any. */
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
    seesWhole(closedAcl) || (tree.acls.added <= listsMax && tree.acls.entries().every(([, acl]) => seesWhole(acl)));
  // A manager of the access rules could open everything to itself.
  if (passesAcls && isAdmitted(view, own) && access.mayRead(own, accessPath)) return undefined;
  return 'a backup would show nodes or password hashes that this caller may not read; log in as the super user';
}

/** Whether these identities may change the server or read everything. `isHere`: the caller is on this machine. */
export function isAdministrator(view: EngineView, own: readonly Identity[], isHere: boolean): boolean {
  const { permissions, tree, access, state } = view;
  const acl = tree.acl(0);
  // These commands show or replace the whole tree, the rules included.
  const { isEnabled } = state.access;
  if (isEnabled && !access.mayRead(own, accessPath)) return false;
  const isNamedByRules = isEnabled && !access.mayRead([], accessPath);
  // Anybody can invent a user of the digest scheme: what the list gives to everyone is for callers on this machine alone.
  return Object.values(perms).every(
    (perm) => permissions.names(acl, perm, own) || ((isHere || isNamedByRules) && permissions.allows(acl, perm, own)),
  );
}
