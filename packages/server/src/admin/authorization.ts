// Permissions of a caller of the admin server, by the access control lists of the tree.

import { accessPath } from '@corral/core';
import type { EngineView } from '@corral/core';
import { perms } from '@corral/protocol';
import type { Acl } from '@corral/protocol';
import { identitiesOf } from '../security/x509.ts';
import type { Authorization, Credential } from './facts.ts';
import { isLoopbackAddress } from './four-letter.ts';

export function authorizationOf(
  view: EngineView,
  { scheme, credential, address, subject }: Credential,
  superUser?: string,
): Authorization {
  const { schemes, permissions, tree } = view;
  const bytes = new TextEncoder().encode(credential);
  const identities = identitiesOf(subject, superUser);
  const proven = scheme === 'ip' ? [] : schemes.get(scheme)?.authenticate(bytes, { address, identities });
  if (proven === undefined) return 'unknown';
  const acl = tree.acl(0);
  const own = scheme === 'ip' ? [{ scheme: 'ip', id: address }] : scheme === 'x509' ? identities : proven;
  // These commands show or replace the whole tree, the rules included.
  const { isEnabled } = view.state.access;
  if (isEnabled && !view.access.mayRead(own, accessPath)) return 'denied';
  const isNamedByRules = isEnabled && !view.access.mayRead([], accessPath);
  // Anybody can invent a user of the digest scheme: what the list gives to everyone is for callers on this machine alone.
  const isHere = scheme === 'ip' && isLoopbackAddress(address);
  const mayAll = Object.values(perms).every(
    (perm) => permissions.names(acl, perm, own) || ((isHere || isNamedByRules) && permissions.allows(acl, perm, own)),
  );
  if (mayAll) return 'granted';
  const mayRead = (list: readonly Acl[]): boolean => permissions.allows(list, perms.read, own);
  const isReader = isLoopbackAddress(address) && mayRead(acl) && tree.acls.entries().every(([, list]) => mayRead(list));
  return isReader ? 'reader' : 'denied';
}
