// Closes a random share of the client connections, so that their clients move to other servers.

import { timeShare } from '@corral/platform';
import type { EngineHost } from '../host/host.ts';
import type { ClientListener } from '../net/client-listener.ts';

/** Closing a socket is a system call, so thousands at once would stall the remaining clients. */
const closedPerTurn = 100;

/** Returns the number closed. The HTTP API's in-process connections do not count. */
export async function shedConnections(host: EngineHost, listener: ClientListener, percentage: number): Promise<number> {
  const { connections } = host.engine.inspect();
  const open = [...listener.connections.keys()]
    .flatMap((id) => connections.get(id) ?? [])
    .filter(({ state }) => state !== 'gone');
  let wanted = Math.round((open.length * percentage) / 100);
  let closed = 0;
  for (const [index, { id, state }] of open.entries()) {
    // Selection sampling: every connection has the same chance, and the total is exact.
    if (Math.random() * (open.length - index) >= wanted) continue;
    wanted--;
    if (state === 'gone') continue; // it closed during a pause, and its id may be in use again
    host.step({ kind: 'disconnect', connection: id });
    if (++closed % closedPerTurn === 0) await timeShare.slice('scans');
  }
  return closed;
}
