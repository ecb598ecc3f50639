// Makes the client ports follow this server's line through reconfigurations. Once the line has listed a kind of port,
// zoo.cfg no longer does, so a later line without it closes the port.

import type { Config, LoadedConfig } from '@corral/config';
import type { ClientListener, MoveOptions, PortKind } from '@corral/member';
import type { Logger } from '@corral/platform';
import { formatHostPort } from '@corral/protocol';
import type { HostPort, Member } from '@corral/protocol';

const anyAddress = '0.0.0.0';

export class ClientPortMover {
  readonly #config: Config;
  readonly #listener: ClientListener;
  readonly #logger: Logger;
  readonly #listed = new Set<PortKind>();

  constructor({ config, ensemble }: LoadedConfig, listener: ClientListener, logger: Logger) {
    this.#config = config;
    this.#listener = listener;
    this.#logger = logger;
    this.#take(ensemble?.config.members.get(ensemble.sid) ?? {});
  }

  /** Resolves to the server's main port, if the line determines it. Existing connections stay open. */
  async move(own: Member, options: MoveOptions): Promise<number | undefined> {
    const wanted = this.#take(own);
    const dropped = [...this.#listed].filter((kind) => !wanted.has(kind));
    for (const kind of dropped) this.#listener.release(kind, (port) => options.isReassigned?.(port) === true);
    const bound = await Promise.all([...wanted].map(([kind, address]) => this.#bind(kind, address, options)));
    for (const kind of dropped) this.#listener.release(kind, () => true);
    if (wanted.has('plain') && !wanted.has('secure') && this.#config.clientPort === undefined)
      this.#logger.warn(
        { port: bound[0].port },
        'the new configuration opens a port WITHOUT TLS: it does not name secureClientPort',
      );
    if (bound.length > 0)
      this.#logger.info({ clients: bound.map(formatHostPort).join() }, 'the client port moved to a new address');
    if (wanted.has('plain')) return bound[0].port;
    return dropped.includes('plain') || this.#config.clientPort === undefined ? this.#listener.securePort : undefined;
  }

  #take({ client, secureClient }: Partial<Member>): Map<PortKind, HostPort> {
    if (secureClient !== undefined) this.#listed.add('secure');
    const wanted = new Map<PortKind, HostPort>();
    // The only port of a line may also be the secureClientPort of zoo.cfg.
    if (client !== undefined && (this.#listed.has('secure') || client.port !== this.#config.secureClientPort)) {
      this.#listed.add('plain');
      wanted.set('plain', client);
    }
    return secureClient === undefined ? wanted : wanted.set('secure', secureClient);
  }

  async #bind(kind: PortKind, address: HostPort, options: MoveOptions): Promise<HostPort> {
    const configured = this.#config[kind === 'plain' ? 'clientPortAddress' : 'secureClientPortAddress'];
    const host = address.host === anyAddress ? configured : address.host;
    return { host: host ?? anyAddress, port: await this.#listener.moveTo(host, address.port, options, kind) };
  }
}
