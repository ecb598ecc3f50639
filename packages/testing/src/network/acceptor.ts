// Accepts and tracks the client connections of one server.

import { originOf } from '@corral/core';
import type { Machine } from '../machine/machine.ts';
import { ServedConnection } from './served-connection.ts';
import type { ClientEnd, ServerEnd, Traffic } from './served-connection.ts';

/** Makes the server's end of a connection. */
export type Opener = (connection: ServedConnection, address: string) => ServerEnd;

export class Acceptor {
  readonly connections = new Set<ServedConnection>();
  readonly #traffic: Traffic;
  readonly #open: Opener;
  isOpen = false;

  constructor(traffic: Omit<Traffic, 'ended'>, open: Opener) {
    this.#open = open;
    this.#traffic = Object.assign(Object.create(traffic) as Omit<Traffic, 'ended'>, {
      ended: (connection: ServedConnection) => void this.connections.delete(connection),
    });
  }

  /** `owner` identifies the client within the test. */
  accept(client: ClientEnd, owner?: object): ServedConnection {
    const connection = new ServedConnection(this.#traffic, client, owner);
    this.connections.add(connection);
    connection.attach(this.#open(connection, client.address));
    return connection;
  }

  /** Stops accepting, and drops all connections. */
  shut(): void {
    this.isOpen = false;
    for (const connection of [...this.connections]) connection.drop();
  }
}

/** Opens numbered connections to an in-memory server. */
export function openerOf(machine: Machine): Opener {
  let connections = 0;
  return (link, address) => {
    const connection = ++connections;
    machine.input({ kind: 'opened', connection, link, ...originOf(address, true) }); // bytes never leave the process
    return {
      received: (bytes) => machine.input({ kind: 'received', connection, bytes, start: 0, end: bytes.length }),
      drained: () => machine.input({ kind: 'drained', connection }),
      closed: () => machine.feed({ kind: 'closed', connection }),
    };
  };
}
