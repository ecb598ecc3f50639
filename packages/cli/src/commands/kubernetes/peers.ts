// Pods have no access to the Kubernetes API, so each reports its state to the others on a port.

import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { createServer } from 'node:net';
import type { Server } from 'node:net';
import { networkInterfaces } from 'node:os';
import { askServer, fourLetterWord } from '@corral/admin-client';
import type { Member } from '@corral/protocol';
import { formatHostPort } from '@corral/protocol';
import { AdminPorts } from '../../admin-client/admin-ports.ts';
import { queryTimeoutMs } from '../../connection/servers.ts';
import { UsageError } from '../../lib/exit-codes.ts';
import { hostOf } from './mounted.ts';

const states = ['running', 'terminating', 'stopping'] as const;

/** A `terminating` pod has received SIGTERM and still votes. A `stopping` pod must not be counted on. */
export type PodState = (typeof states)[number];

export interface Peer {
  /**
   * The shutdown state that the pod reports. Undefined if it is down, or its image or chart is too old to report one.
   */
  readonly state: PodState | undefined;
  /** The reason why the pod is not serving; undefined if it is. */
  readonly problem: string | undefined;
}

export type AskPeer = (member: Member) => Promise<Peer>;

/** Time after pod startup by which cluster DNS caches no longer hold answers from before the start. */
const dnsSettledSeconds = 60;

/**
 * The port on which pods report their shutdown state to each other. Set only by manifests whose grace period lets a pod
 * delay its exit. It is an environment variable because older images would reject an unknown flag.
 */
export function statePortOf({ POD_STATE_PORT: text }: NodeJS.ProcessEnv): number | undefined {
  if (text === undefined) return undefined;
  if (/^[1-9]\d*$/.test(text) && Number(text) <= 65_535) return Number(text);
  throw new UsageError(`POD_STATE_PORT=${text}: expected a port from 1 to 65535`);
}

export async function serveState(self: Member, port: number, host: string, state: () => PodState): Promise<Server> {
  const server = createServer((socket) => {
    socket.on('error', () => undefined).unref();
    socket.setTimeout(queryTimeoutMs, () => socket.destroy());
    socket.once('data', () => socket.end(`${state()} ${hostOf(self)}`, () => socket.destroy()));
  });
  await once(server.listen(port, host), 'listening');
  // A failed accept must not end the process.
  return server.on('error', () => undefined).unref();
}

export async function askPeer(
  member: Member,
  statePort: number | undefined,
  host = hostOf(member),
  adminPort?: number,
): Promise<Peer> {
  // Query the state first, so that a pod that exits between the two requests counts as down.
  const answer =
    statePort === undefined
      ? ''
      : await fourLetterWord('stat', { host, port: statePort }, queryTimeoutMs).catch(() => '');
  const [word, name] = answer.split(' ');
  const state = states.find((known) => known === word);
  // Check the name in the answer: a cached IP address may now belong to another pod, which must not count twice.
  if (state !== undefined && name !== hostOf(member))
    return { state: undefined, problem: 'another pod has its address' };
  const client = { host, port: member.client?.port ?? 2181 };
  const target = { server: formatHostPort(client), auth: [], tls: undefined };
  const facts = await (adminPort === undefined
    ? askServer(client, queryTimeoutMs)
    : new AdminPorts({ target, timeout: queryTimeoutMs }).statusAt({ host, port: adminPort }));
  if (facts.kind !== 'serving') return { state, problem: facts.reason };
  if (facts.mode === 'read-only') return { state, problem: 'it has no leader' };
  return { state, problem: state === 'stopping' ? 'it is stopping' : undefined };
}

/**
 * True if `host` no longer resolves to this pod, as after an uninstall or forced deletion. False during a DNS outage.
 * Bypasses the shared resolver, which would return the last known address.
 */
export async function hasLostName(host: string): Promise<boolean> {
  if (process.uptime() < dnsSettledSeconds) return false;
  const own = Object.values(networkInterfaces()).flatMap((list = []) => list.map(({ address }) => address));
  // The kubelet writes a pod's full name into its /etc/hosts. With a final dot, only DNS can answer.
  const name = /\.svc\..*[^.]$/.test(host) ? `${host}.` : host;
  return lookup(name, { all: true }).then(
    (found) => !found.some(({ address }) => own.includes(address)),
    (error: unknown) => (error as NodeJS.ErrnoException).code === 'ENOTFOUND',
  );
}
