// Names the servers that a command acts on, for a confirmation.

import { parseAddress } from '@corral/client';
import { formatHostPort } from '@corral/protocol';

export interface NamedServer {
  /** A connection string. */
  readonly server: string;
  readonly context?: string | undefined;
  /** True if `server` is from the command line, and so not that of the context. */
  readonly isServerNamed?: boolean;
}

/** Leaves out the password that a connection string may contain. */
export function serverText({ server, context, isServerNamed }: NamedServer): string {
  const { endpoints, chroot } = parseAddress(server);
  const address = endpoints.map(formatHostPort).join() + chroot.replace(/\/$/, '');
  return context === undefined || isServerNamed === true ? address : `${address} (context ${context})`;
}
