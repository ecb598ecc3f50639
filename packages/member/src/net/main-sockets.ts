// Serves client sockets on the main thread, when there are no client threads.

import type { Socket } from 'node:net';
import { tlsRefusals } from '@corral/protocol';
import type { Tls } from '@corral/security';
import { remoteOf } from './client.ts';
import type { Handshake, Open, Remote, Sockets } from './client.ts';
import { ClientConnection, forwardEvents } from './client-connection.ts';
import { HandleConnection } from './handle-connection.ts';
import type { Handle } from './handles.ts';
import { readAcceptedInto, readBufferBytes, readSecuredInto } from './shared-reads.ts';
import type { Received } from './shared-reads.ts';
import { NothingSent, acceptTls } from './tls.ts';
import type { TlsMode } from './tls.ts';
import { writeInSteps } from './write-in-steps.ts';

export class MainSockets implements Sockets {
  readonly #tls: Tls | undefined;
  readonly #readBuffer = new Uint8Array(readBufferBytes);

  constructor(tls: Tls | undefined) {
    this.#tls = tls;
  }

  bare(handle: Handle, remote: Remote): Open {
    return (id, events) => new HandleConnection(id, handle, remote, this.#readBuffer, events);
  }

  plain(accepted: Socket): Open {
    return opener(accepted, (received) => readAcceptedInto(this.#readBuffer, accepted, received));
  }

  handshake(accepted: Socket, tlsMode: TlsMode): Handshake {
    const policy = { isUnified: tlsMode === 'either', refusals: tlsRefusals, admitsProbe: true, isPaced: true };
    const done = acceptTls(accepted, this.#tls!, policy).then(({ socket, ...tlsInfo }) => {
      if (socket.destroyed) throw new NothingSent();
      return { tlsInfo, open: opener(socket, (received) => readSecuredInto(this.#readBuffer, socket, received)) };
    });
    return { caller: accepted, done };
  }
}

/** Prepares to serve an accepted socket. `read` attaches the receive callback and returns the socket to use. */
function opener(accepted: Socket, read: (received: Received) => Socket): Open {
  const { address, port } = remoteOf(accepted);
  return (id, events) => {
    const socket = read((bytes, count) => events.received(bytes, 0, count));
    forwardEvents(socket, events);
    socket.resume();
    return {
      link: new ClientConnection(id, socket),
      address,
      port,
      sendText: (pieces) => writeInSteps(socket, pieces),
    };
  };
}
