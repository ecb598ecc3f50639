// The node type that a Stat reveals. Container and TTL nodes look persistent to clients.

import type { Stat } from '@corral/client';
import { hex } from '../lib/output.ts';

export const isEphemeral = ({ ephemeralOwner }: Stat): boolean => ephemeralOwner !== 0n;

/** Describes an ephemeral node and its owning session. Returns '' for a persistent node. */
export const kindText = (stat: Stat): string => (isEphemeral(stat) ? `ephemeral of ${hex(stat.ephemeralOwner)}` : '');
