// Picks the admin port for a step that needs only one. A server that answers overtakes those that are silent.

import { fourLetterWord } from '@corral/admin-client';
import type { Port } from '@corral/admin-client';
import { Turns, formatHostPort } from '@corral/protocol';
import { serversOf } from '../connection/servers.ts';
import type { Admin, AdminPorts } from './admin-ports.ts';

function after(ms: number, task: () => void): () => void {
  const timer = setTimeout(task, ms);
  return () => clearTimeout(timer);
}

async function* asTheyReact<P extends Port>(
  ports: readonly P[],
  ask: (port: P, signal: AbortSignal) => Promise<unknown>,
): AsyncGenerator<P, undefined> {
  const approach = (port: P, reacted: () => void) => {
    const overtaken = new AbortController();
    (ports.length === 1 ? Promise.resolve() : ask(port, overtaken.signal)).then(reacted, reacted);
    return { port, cancel: () => overtaken.abort() };
  };
  const turns = new Turns(ports, after);
  while (!turns.isOver) yield await new Promise<P>((take) => turns.next(approach, ({ port }) => take(port)));
}

/** Yields each of `found` once. */
export const answeringFirst = (ports: AdminPorts, found: readonly Admin[]): AsyncGenerator<Admin, undefined> =>
  asTheyReact(found, (port, signal) => ports.knock(port, signal));

/** Yields each port that `ports.find(admin)` has. That waits for all servers, so it runs only if the first does not suffice. */
export async function* anyPort(ports: AdminPorts, admin: string | undefined): AsyncGenerator<Admin, undefined> {
  const first = admin === undefined ? await firstConfirmed(ports) : undefined;
  if (first !== undefined) yield first;
  const isOther = (port: Admin): boolean => first === undefined || formatHostPort(port) !== formatHostPort(first);
  yield* answeringFirst(ports, (await ports.find(admin)).filter(isOther));
}

/** A guessed port is left to `find`, which checks it against those of the other servers. */
async function firstConfirmed(ports: AdminPorts): Promise<Admin | undefined> {
  const { endpoints } = serversOf(ports.target);
  const ask = (endpoint: Port, signal: AbortSignal): Promise<string> =>
    fourLetterWord('srvr', endpoint, ports.timeout, signal);
  const { value: endpoint } = await asTheyReact(endpoints, ask).next();
  if (endpoint === undefined || 'reason' in (await ports.confirmed(endpoint))) return undefined;
  return ports.of(endpoint);
}
