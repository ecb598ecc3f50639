// The prepare stage for a reconfig, whose new configuration Zab works out.

import { errorCodes, perms, records, systemPaths } from '@corral/protocol';
import type { EnsembleConfig, JuteReader, Zxid } from '@corral/protocol';
import type { Context } from '../context/context.ts';
import type { LeadingOrdering } from '../context/ordering.ts';
import type { Requester } from './prepare.ts';

/** Validates a reconfig, and returns the new configuration or an error code. */
export function planReconfiguration(
  ctx: Context,
  leading: LeadingOrdering,
  by: Requester,
  body: JuteReader,
  zxid: Zxid,
): EnsembleConfig | number {
  const { joiningServers, leavingServers, newMembers, curConfigId } = records.reconfigRequest.read(body);
  if (!ctx.options.reconfigEnabled) return errorCodes.ReconfigDisabled;
  if (leading.plan === undefined) return errorCodes.Unimplemented;
  if (!ctx.access.mayWrite(by.identities, systemPaths.config, perms.write)) return errorCodes.NoAuth;
  const node = ctx.outstanding.get(systemPaths.config);
  if (node === undefined) return errorCodes.NoNode;
  const request = { joining: joiningServers, leaving: leavingServers, newMembers, version: curConfigId };
  const config = leading.plan(request, zxid);
  if (typeof config === 'number') return config;
  if (!ctx.permissions.allows(node.acl, perms.write, by.identities)) return errorCodes.NoAuth;
  return config;
}
