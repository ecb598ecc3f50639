// The kind of a node, as far as a client can tell. Servers do not say whether a node is a container or has a TTL: both
// look persistent.

import type { Stat } from '@corral/client';
import { hex } from '../lib/output.ts';

export const isEphemeral = ({ ephemeralOwner }: Stat): boolean => ephemeralOwner !== 0n;

/** For a listing; nothing for the usual kind. */
export const kindText = (stat: Stat): string => (isEphemeral(stat) ? `ephemeral of ${hex(stat.ephemeralOwner)}` : '');
