// Gauges of the work that a server has not finished.

import type { Engine } from '@corral/core';

type Name = 'outstanding_requests' | 'log_pending_bytes' | 'disk_stall_ms' | 'snapshot_stall_ms' | 'stalled';

export const progressGauges = (engine: Engine): Record<Name, number> => ({
  outstanding_requests: engine.outstandingCount,
  log_pending_bytes: engine.pendingLogBytes,
  disk_stall_ms: Math.round(engine.disks.log.waitedMs),
  snapshot_stall_ms: Math.round(engine.disks.snapshot.waitedMs),
  stalled: Number(engine.diskStall !== undefined),
});
