// A TCP port for clients of other processes and languages, on the loopback interface. It keeps no process alive.

import { createServer } from 'node:net';
import type { AddressInfo, Server, Socket } from 'node:net';
import type { Credentials } from '@corral/authority';
import type { Acceptor } from './acceptor.ts';

export class TcpPort {
  readonly #server: Server;
  readonly #acceptor: Acceptor;
  readonly #srvr: (() => string) | undefined;
  #sockets = new Set<Socket>();
  port = 0;

  /** `srvr` builds the reply to that four-letter word. Without it, the word is forwarded to the server. */
  constructor(acceptor: Acceptor, srvr: (() => string) | undefined, tls: Credentials | undefined) {
    this.#acceptor = acceptor;
    this.#srvr = srvr;
    const accept = (socket: Socket): void => this.#accept(socket);
    this.#server =
      tls === undefined
        ? createServer({ noDelay: true }, accept)
        : process.getBuiltinModule('node:tls').createServer({ ...tls, noDelay: true }, accept);
    this.#server.on('connection', (socket) => {
      this.#sockets.add(socket.unref());
      socket.on('close', () => this.#sockets.delete(socket));
    });
    this.#server.unref();
  }

  /** Listens on a free port, or on the same port as before. */
  listen(): Promise<number> {
    return new Promise((resolve, reject) => {
      this.#server.once('error', reject);
      this.#server.listen({ port: this.port, host: '127.0.0.1' }, () => {
        this.#server.off('error', reject);
        this.port = (this.#server.address() as AddressInfo).port;
        resolve(this.port);
      });
    });
  }

  /** Closes the listener and its sockets. A later `listen` reuses the port number. */
  close(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    return new Promise((resolve) => this.#server.close(() => resolve()));
  }

  #accept(socket: Socket): void {
    if (!this.#acceptor.isOpen) return void socket.destroy();
    const connection = this.#acceptor.accept({
      address: '127.0.0.1',
      received: (bytes) => socket.write(bytes),
      closed: () => socket.destroySoon(),
    });
    let isFirst = true;
    socket.on('data', (bytes: Uint8Array) => {
      const isWord = isFirst && this.#srvr !== undefined && Buffer.from(bytes).toString('latin1').trim() === 'srvr';
      isFirst = false;
      if (isWord) socket.end(this.#srvr?.());
      else connection.received(bytes);
    });
    socket.on('error', () => socket.destroy()); // the close event follows
    socket.on('close', () => connection.clientClosed());
  }
}
