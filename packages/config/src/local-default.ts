// A standalone server without a configuration file is a first try, which must not serve the network unasked.

import { adminAcceptsClients } from './check-security.ts';
import type { Draft } from './draft.ts';
import type { Collected } from './sources.ts';

/**
 * Binds the ports of such a server where its client port is, by default on loopback. Returns true if that default
 * applies. The variables of the image stand for a file.
 */
export function takeLocalDefault({ values, sources }: Draft, { configFile, isImage }: Collected): boolean {
  if (configFile !== undefined || isImage) return false;
  const isLocal = values.clientPortAddress === undefined;
  const address = (values.clientPortAddress ??= '127.0.0.1');
  if (values.secureClientPort !== undefined) values.secureClientPortAddress ??= address;
  if (sources.metricsAddress === 'default') values.metricsAddress = address;
  if (sources.adminAddress === 'default' && adminAcceptsClients(values)) values.adminAddress = address;
  return isLocal;
}
