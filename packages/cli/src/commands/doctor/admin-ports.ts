// Probes the admin ports that the servers report, without a login.

import type { Port } from '@corral/admin-client';
import type { AdminProbe, Report } from '@corral/doctor';
import { AdminPorts, briefTimeoutMs } from '../../admin-client/admin-ports.ts';
import type { Target } from '../../connection/target.ts';

/** A denial shows that the port is open. */
async function probe(endpoint: Port, { selfCheck }: Report, target: Target): Promise<AdminProbe> {
  const found = await new AdminPorts({ target, timeout: briefTimeoutMs }).confirmed(endpoint);
  if (!('reason' in found)) return { kind: 'open' };
  if (found.isMapped === true) return { kind: 'mapped' };
  if (found.reported === undefined) return { kind: 'none' };
  if (found.failure === undefined && found.isAbsent !== true) return { kind: 'open' };
  return {
    kind: 'closed',
    failure: found.reason,
    isMeantOpen: selfCheck?.is_admin_open ?? found.acceptsClients === true,
  };
}

/** By client address. A server that has not answered `vote` is left out, so no port is guessed. */
export async function probeAdminPorts(
  reports: ReadonlyMap<string, Report>,
  endpoints: ReadonlyMap<string, Port>,
  target: Target,
): Promise<Map<string, AdminProbe>> {
  const probes = [...reports].map(async ([address, report]) =>
    report.vote?.admin_port === undefined
      ? []
      : [[address, await probe(endpoints.get(address)!, report, target)] as const],
  );
  return new Map((await Promise.all(probes)).flat());
}
