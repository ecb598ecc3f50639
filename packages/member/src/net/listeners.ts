// The listening sockets of one service. They are identified by resolved IP address, not by host name.

import { once } from 'node:events';
import { isIP } from 'node:net';
import type { AddressInfo, Server } from 'node:net';
import { addressesToBind, unboundWarning } from './bind-addresses.ts';
import type { BindOptions } from './bind-addresses.ts';

/** An address to listen on. An undefined host means all interfaces. */
interface Endpoint {
  readonly host: string | undefined;
  readonly number: number;
}

/**
 * Sockets bound in advance to reserve free ports for a generated configuration. The first listener on such a port takes
 * over the socket, so no other process can claim the port in between.
 */
export type HeldPorts = Map<number, Server>;

interface ListenersOptions extends BindOptions {
  readonly create: () => Server;
  /** Called for errors after a successful bind. */
  readonly failed: (error: Error) => void;
  readonly backlog?: number;
  readonly held?: HeldPorts;
}

interface Listener {
  readonly server: Server;
  readonly address: string | undefined;
  readonly number: number;
}

export class Listeners {
  readonly #options: ListenersOptions;
  readonly #open = new Set<Listener>();
  #binding: Promise<unknown> = Promise.resolve();
  #isClosed = false;

  constructor(options: ListenersOptions) {
    this.#options = options;
  }

  /** Binds the endpoint unless it is already bound. Replaces a conflicting socket of this service. */
  async add({ host, number }: Endpoint, signal?: AbortSignal): Promise<Listener[]> {
    const { main, added, all } = await addressesToBind(host, this.#options);
    const binding = this.#binding.then(async () => {
      signal?.throwIfAborted();
      const first = await this.#add(main, all, number);
      if (added === undefined) return [first];
      try {
        return [first, await this.#add(added, all, first.number)];
      } catch (error) {
        this.#options.warn?.(unboundWarning(host, added, error));
        return [first];
      }
    });
    this.#binding = binding.catch(() => undefined);
    return binding;
  }

  async #add(wanted: string | undefined, all: readonly (string | undefined)[], number: number): Promise<Listener> {
    const samePort = [...this.#open].filter((listener) => listener.number === number);
    const same = samePort.find(({ address }) => all.includes(address) && isIP(address ?? '') === isIP(wanted ?? ''));
    if (same !== undefined) return same;
    try {
      return await this.#bind(wanted, number);
    } catch (error) {
      if (samePort.length === 0 || (error as NodeJS.ErrnoException).code !== 'EADDRINUSE') throw error;
    }
    // One of our own sockets on this port may overlap the new address (a wildcard, say). Close them all and retry.
    this.keep((listener) => listener.number !== number);
    try {
      return await this.#bind(wanted, number);
    } finally {
      // Rebind the old sockets that do not overlap with the new one.
      for (const { address } of samePort) await this.#bind(address, number).catch(() => undefined);
    }
  }

  async #bind(address: string | undefined, port: number): Promise<Listener> {
    const { create, failed, held, backlog = 0 } = this.#options;
    const server = create();
    // Bun cannot take over a socket, so it binds the port again.
    const isBun = 'bun' in process.versions;
    if (isBun) held?.get(port)?.close();
    server.listen((isBun ? undefined : held?.get(port)) ?? { port, host: address, ...(backlog > 0 && { backlog }) });
    held?.delete(port);
    await once(server, 'listening');
    server.on('error', failed);
    const listener = { server, address, number: (server.address() as AddressInfo).port };
    if (this.#isClosed) server.close();
    else this.#open.add(listener);
    return listener;
  }

  /**
   * Listens at exactly these endpoints, and returns their ports. If one fails, binds the others, keeps the old
   * listeners, and rejects. Established connections are never closed.
   */
  async moveTo(wanted: readonly Endpoint[], signal?: AbortSignal): Promise<number[]> {
    const adding = wanted.map((endpoint) => this.add(endpoint, signal));
    for (const result of await Promise.allSettled(adding)) if (result.status === 'rejected') throw result.reason;
    const added = await Promise.all(adding);
    signal?.throwIfAborted();
    this.keep(({ address, number }) => added.flat().some((one) => one.address === address && one.number === number));
    return added.map(([{ number }]) => number);
  }

  /** Closes the sockets for which `isKept` is false. */
  keep(isKept: (listener: Listener) => boolean): void {
    for (const listener of this.#open) {
      if (isKept(listener)) continue;
      this.#open.delete(listener);
      listener.server.close();
    }
  }

  close(): void {
    this.#isClosed = true;
    this.keep(() => false);
  }
}
