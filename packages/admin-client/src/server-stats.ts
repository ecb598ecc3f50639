// Fetches a server's status from its AdminServer, as an alternative to `srvr`.

import type { AdminAnswers, HostPort } from '@corral/protocol';
import { shortVersion } from './four-letter.ts';
import type { ServerFacts } from './four-letter.ts';
import { whyNotServing } from './not-serving.ts';
import { refusalIn } from './refusals.ts';
import { askCommand, fetchWith, hexOf, objectsIn, textOf } from './http.ts';
import type { AdminPort, Answer, Fetch } from './http.ts';

/** Queries `adminPort` on the same host. The request holds no secret, so HTTP is tried before HTTPS. */
export async function askAdmin(
  { host }: HostPort,
  adminPort: number,
  timeoutMs: number,
  { tls, ...path }: Pick<AdminPort, 'tls' | 'commandUrl'> = {},
  fetchFor: (port: AdminPort) => Fetch = (port) => fetchWith(port.tls),
): Promise<ServerFacts> {
  const ask = (port: AdminPort) => askCommand(port, 'server_stats', timeoutMs, {}, fetchFor(port));
  const port = { ...path, host, port: adminPort };
  const { answer: plain, reason } = await ask(port);
  const answer = plain === null && tls !== undefined ? (await ask({ ...port, tls })).answer : plain;
  if (answer !== null) return readAdmin(answer);
  return { kind: 'unreachable', reason: `AdminServer on port ${adminPort}: ${reason ?? 'no answer'}` };
}

type Stats = AdminAnswers['server_stats']['server_stats'];

export function readAdmin({ version, read_only, error, server_stats }: Answer<'server_stats'>): ServerFacts {
  const [stats = {}] = objectsIn<keyof Stats>([server_stats]);
  const zxid = hexOf(stats.last_processed_zxid);
  if (zxid === null) {
    const isStarting = error === undefined || error === null || refusalIn(error) === 'not serving';
    return { kind: 'not serving', reason: isStarting ? whyNotServing(error ?? '') : error };
  }
  const number = (name: keyof Stats): number => Number(stats[name]) || 0;
  return {
    kind: 'serving',
    mode: read_only === true ? 'read-only' : (textOf(stats.server_state) ?? 'unknown'),
    zxid: BigInt(zxid),
    clients: number('num_alive_client_connections'),
    latencyMs: { min: number('min_latency'), avg: number('avg_latency'), max: number('max_latency') },
    version: shortVersion(textOf(version) ?? ''),
  };
}
