// Reading and changing the configuration of the ensemble. The chroot does not apply.

import { systemPaths } from '@corral/protocol';
import { makeCall } from '../calls/call.ts';
import type { CallOptions } from '../connection/call-options.ts';
import { toStat, toText } from '../data/results.ts';
import type { Stat } from '../data/results.ts';
import { Root } from '../data/chroot.ts';
import { getData } from './reads.ts';
import type { WatchOption } from './reads.ts';
import type { View } from './view.ts';

/** The configuration of the ensemble. */
export interface EnsembleConfiguration {
  /** Members and version, in the format of zoo.cfg: `server.1=…` and `version=…` lines. */
  readonly config: string;
  /** Stat of the node `/zookeeper/config`. */
  readonly stat: Stat;
}

/** A change for `client.reconfig`: either `joining` and `leaving`, or `members`. */
export interface MembershipChange {
  /** Servers to add or replace: `server.4=host:2888:3888;2181`. */
  readonly joining?: readonly string[];
  /** Ids of the servers to remove: `4`. */
  readonly leaving?: readonly string[];
  /** The complete new list of members. */
  readonly members?: readonly string[];
  /**
   * Version that the current configuration must have.
   * @default 'any'
   */
  readonly fromConfig?: bigint | 'any';
}

export async function getConfig(view: View, options: CallOptions & WatchOption): Promise<EnsembleConfiguration> {
  const { data, stat } = await getData({ ...view, root: new Root('') }, systemPaths.config, options);
  return { config: toText(data), stat };
}

export async function reconfig(
  view: View,
  change: MembershipChange,
  options: CallOptions,
): Promise<EnsembleConfiguration> {
  const { joining, leaving, members, fromConfig = 'any' } = change;
  const call = makeCall('reconfig', {
    request: {
      joiningServers: joining?.join(',') ?? null,
      leavingServers: leaving?.join(',') ?? null,
      newMembers: members?.join(',') ?? null,
      curConfigId: fromConfig === 'any' ? -1n : fromConfig,
    },
    path: null,
    map: ({ data, stat }) => ({ config: toText(data ?? new Uint8Array(0)), stat: toStat(stat) }),
  });
  return await view.connection.submit(call, options);
}
