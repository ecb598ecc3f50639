// An operator's transfer of leadership.

import { setTimeout as sleep } from 'node:timers/promises';
import type { EngineHost } from '../host/host.ts';

/** Time a leader stays out of elections after a handover, so that another member wins. */
const restMs = 1000;

/** Resolves once the leader has ended its epoch. Without `to`, the core chooses the successor. */
export async function handOver(host: EngineHost, to: number | undefined): Promise<void> {
  host.step(to === undefined ? { kind: 'handOver', restMs } : { kind: 'handOverTo', sid: to });
  while (host.engine.isHandingOver) await sleep(5);
}
