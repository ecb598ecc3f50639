// Remembers the ports that have kept a command waiting in vain, so that its later steps do not wait for them again.

import { lookup } from 'node:dns/promises';
import { networkInterfaces } from 'node:os';
import { fourLetterWord } from '@corral/admin-client';
import type { Port } from '@corral/admin-client';
import { formatHostPort } from '@corral/protocol';

/** A machine that is off causes EHOSTUNREACH in its own network, but only after seconds too. */
const slowFailures = ['ETIMEDOUT', 'EHOSTUNREACH', 'UND_ERR_CONNECT_TIMEOUT'];

/** True for a failure that has cost time. A refused or closed connection is quick, and may be over at the next attempt. */
export function isSilence(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  if (error.name === 'TimeoutError' || slowFailures.includes((error as NodeJS.ErrnoException).code ?? '')) return true;
  return error instanceof AggregateError ? error.errors.some(isSilence) : isSilence(error.cause);
}

/**
 * The error if nothing answers at an HTTP port within `ms`. This uses a bare socket, because `fetch` cannot abandon a
 * pending connection, which would keep the process alive for ten seconds.
 */
export const knock = (port: Port, ms: number, signal?: AbortSignal): Promise<Error | undefined> =>
  fourLetterWord('GET /commands/ruok HTTP/1.0\r\n\r\n', port, ms, signal).then(
    () => undefined,
    (error: unknown) => error as Error,
  );

export const addressesOf = async (host: string): Promise<string[]> =>
  (await lookup(host, { all: true }).catch(() => [])).map(({ address }) => address);

export async function isThisMachine(host: string): Promise<boolean> {
  const own = Object.values(networkInterfaces()).flatMap((list = []) => list.map(({ address }) => address));
  return (await addressesOf(host)).some((address) => own.includes(address) || address.startsWith('127.'));
}

/** Leaves out each server that is the only one on the machine of one of `hosts`, under whatever name. */
export async function withoutMachines(servers: readonly Port[], hosts: readonly string[]): Promise<Port[]> {
  if (hosts.length === 0) return [...servers];
  const unwanted = (await Promise.all(hosts.map(addressesOf))).flat();
  const all = await Promise.all(servers.map(({ host }) => addressesOf(host)));
  const isAlone = (address: string): boolean => all.filter((own) => own.includes(address)).length === 1;
  return servers.filter((_, at) => !all[at].some((address) => unwanted.includes(address) && isAlone(address)));
}

export class Silence {
  readonly #ports = new Map<string, { readonly host: string; readonly error: Error }>();

  get hosts(): string[] {
    return Array.from(this.#ports.values(), ({ host }) => host);
  }

  note(port: Port, error: Error | undefined): void {
    if (isSilence(error)) this.#ports.set(formatHostPort(port), { host: port.host, error: error! });
  }

  /** The error that a request to `port` has met. It stands in for that of the next one, so nothing counts as answered. */
  at(port: Port): Error | undefined {
    return this.#ports.get(formatHostPort(port))?.error;
  }
}
