// Builds the console's API. It is a module of its own, so that a server with the console off does not load its libraries.

import { Api } from '@corral/admin';
import type { ServerParts } from './server-parts.ts';

export function newApi(
  { facts, host, listener, security, audit }: ServerParts,
  onError: (error: unknown) => void,
): Api {
  return new Api({
    facts,
    host,
    listener,
    audit: audit?.record,
    recentAudit: audit?.recent ?? [],
    saslUsers: security.userNames,
    holders: security.clientHolders,
    onError,
  });
}
