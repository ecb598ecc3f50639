// The program of a client thread: sockets and TLS around the core's `ClientThread`.

import { randomInt } from 'node:crypto';
import { closeSync } from 'node:fs';
import type { Socket } from 'node:net';
import { performance } from 'node:perf_hooks';
import { createSecureContext } from 'node:tls';
import { parentPort, workerData } from 'node:worker_threads';
import { ClientThread, Versions } from '@corral/core/threads';
import { tlsRefusals } from '@corral/protocol';
import { ClientConnection } from '../net/client-connection.ts';
import { Pacer } from '../net/pacer.ts';
import { fastSocket, readBufferBytes, readEvents, readInto } from '../net/shared-reads.ts';
import type { Received } from '../net/shared-reads.ts';
import { NothingSent, acceptTls } from '../net/tls.ts';
import type { Opening, Tls } from '../net/tls.ts';
import type { ThreadData, ToMain, ToThread } from './messages.ts';
import { Transit } from './transit.ts';

const port = parentPort!;
const { versions, tickMs, transit: transitMemory } = workerData as ThreadData;
const transit = new Transit(transitMemory);
const tell = (message: ToMain): void => port.postMessage(message);
const thread = new ClientThread({
  post: {
    send: (batch) => port.postMessage(batch, [batch.buffer as ArrayBuffer]),
    soon: (task) => void setImmediate(task),
  },
  versions: new Versions(versions),
  now: () => performance.now(),
  after: (ms, task) => void setTimeout(task, ms).unref(),
  tickMs,
  seed: randomInt(2 ** 31),
});
const readBuffer = new Uint8Array(readBufferBytes);
const pacer = new Pacer();
/** By serial number, from `take` until they are closed. */
const sockets = new Map<number, Socket>();
let tls: Tls | undefined;

/** `read` makes the socket deliver its bytes to the function that it is given. */
function serve(serial: number, read: (received: Received) => Socket): void {
  const socket = read((bytes, count) => thread.received(client, bytes, 0, count));
  const client = thread.opened(serial, new ClientConnection(serial, socket));
  sockets.set(serial, socket);
  socket.allowHalfOpen = true; // the reply to the client's last bytes is still to come from the main thread
  socket.on('error', () => socket.destroy());
  socket.on('drain', () => thread.drained(client));
  socket.on('end', () => thread.ended(client));
  socket.on('close', () => {
    sockets.delete(serial);
    thread.closed(client);
  });
  socket.resume();
}

async function handshake(serial: number, raw: Socket, opening: Opening): Promise<void> {
  sockets.set(serial, raw);
  raw.on('error', () => raw.destroy());
  try {
    const { socket, ...proof } = await acceptTls(raw, tls!, {
      isUnified: opening === 'either',
      refusals: tlsRefusals,
      admitsProbe: true,
      pacer,
    });
    if (socket.destroyed) throw new NothingSent();
    tell({ kind: 'opened', serial, proof });
    serve(serial, (received) => readEvents(socket, received));
  } catch (error) {
    raw.destroy();
    sockets.delete(serial);
    tell({ kind: 'failed', serial, reason: error instanceof NothingSent ? undefined : (error as Error).message });
  }
}

function take(serial: number, fd: number, opening: Opening | 'plain'): void {
  let deliver: Received | undefined;
  const onread = readInto(readBuffer, (bytes, count) => deliver!(bytes, count));
  let socket: Socket;
  try {
    socket = fastSocket({ fd, readable: true, writable: true, ...(opening === 'plain' && { onread }) });
  } catch {
    // Some systems no longer know a connection for a socket once its client has reset it.
    closeSync(fd);
    return opening === 'plain' ? thread.lost(serial) : tell({ kind: 'failed', serial, reason: undefined });
  }
  if (opening !== 'plain') return void handshake(serial, socket, opening);
  serve(serial, (received) => {
    deliver = received;
    return socket;
  });
}

port.on('message', (message: ToThread) => {
  if (message instanceof Uint8Array) {
    thread.read(message);
    transit.leave(message.length);
  } else if (message.kind === 'take') take(message.serial, message.fd, message.opening);
  else if (message.kind === 'abort') sockets.get(message.serial)?.destroy();
  else if (message.kind === 'tls') {
    const context = createSecureContext(message.options);
    tls = { ...message.tls, context: () => context, contextOptions: () => message.options };
  } else {
    for (const socket of sockets.values()) socket.destroy();
    port.close();
  }
});
tell({ kind: 'ready' });
