// The program of a client thread: sockets and TLS around the core's `ClientThread`.

import { randomInt } from 'node:crypto';
import { closeSync } from 'node:fs';
import type { Socket } from 'node:net';
import { performance } from 'node:perf_hooks';
import { createSecureContext } from 'node:tls';
import { parentPort, workerData } from 'node:worker_threads';
import { ClientThread, Versions } from '@corral/core/threads';
import { tlsRefusals } from '@corral/protocol';
import type { Tls } from '@corral/security';
import { chooseInternals } from '../net/internals.ts';
import { ClientConnection, wasCutOff } from '../net/client-connection.ts';
import { sendBatch } from '../net/send-batch.ts';
import { fastSocket, readBufferBytes, readInto, readSecuredInto } from '../net/shared-reads.ts';
import type { Received } from '../net/shared-reads.ts';
import { NothingSent, acceptTls } from '../net/tls.ts';
import type { TlsMode } from '../net/tls.ts';
import type { ThreadData, ToMain, ToThread } from './messages.ts';
import { SampledReads } from './sampled-reads.ts';
import { Transit } from './transit.ts';

// Client threads are started only if internals are on.
chooseInternals('true');

const port = parentPort!;
const { versions, tickMs, transit: transitMemory } = workerData as ThreadData;
const transit = new Transit(transitMemory);
const post = (message: ToMain): void => port.postMessage(message);
const sampled = new SampledReads(post);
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
  served: sampled.served,
});
const readBuffer = new Uint8Array(readBufferBytes);
/** Open sockets by serial number. */
const sockets = new Map<number, Socket>();
let tls: Tls | undefined;

/** Serves a client socket on this thread. `read` attaches the receive callback and returns the socket. */
function serve(serial: number, read: (received: Received) => Socket): void {
  const socket = read((bytes, count) => thread.received(client, bytes, 0, count));
  const client = thread.opened(serial, new ClientConnection(serial, socket));
  sockets.set(serial, socket);
  socket.allowHalfOpen = true; // the main thread may still reply after the client has stopped sending
  socket.on('error', () => socket.destroy());
  socket.on('drain', () => thread.drained(client));
  socket.on('end', () => thread.ended(client));
  socket.on('close', () => {
    sockets.delete(serial);
    sampled.flush();
    client.wasCutOff ||= wasCutOff(socket);
    thread.closed(client);
  });
  socket.resume();
}

async function handshake(serial: number, raw: Socket, tlsMode: TlsMode): Promise<void> {
  sockets.set(serial, raw);
  raw.on('error', () => raw.destroy());
  try {
    const { socket, ...tlsInfo } = await acceptTls(raw, tls!, {
      isUnified: tlsMode === 'either',
      refusals: tlsRefusals,
      admitsProbe: true,
      isPaced: true,
    });
    if (socket.destroyed) throw new NothingSent();
    post({ kind: 'opened', serial, tlsInfo });
    serve(serial, (received) => readSecuredInto(readBuffer, socket, received));
  } catch (error) {
    raw.destroy();
    sockets.delete(serial);
    post({ kind: 'failed', serial, reason: error instanceof NothingSent ? undefined : (error as Error).message });
  }
}

function take(serial: number, fd: number, tlsMode: TlsMode | 'plain'): void {
  let deliver: Received | undefined;
  const onread = readInto(readBuffer, (bytes, count) => deliver!(bytes, count));
  let socket: Socket;
  try {
    socket = fastSocket({ fd, readable: true, writable: true, ...(tlsMode === 'plain' && { onread }) });
  } catch {
    // On some systems, opening the descriptor fails after the client has reset the connection.
    closeSync(fd);
    return tlsMode === 'plain' ? thread.lost(serial) : post({ kind: 'failed', serial, reason: undefined });
  }
  if (tlsMode !== 'plain') return void handshake(serial, socket, tlsMode);
  serve(serial, (received) => {
    deliver = received;
    return socket;
  });
}

port.on('message', (message: ToThread) => {
  if (message instanceof Uint8Array) {
    thread.read(message);
    transit.leave(message.length);
  } else if (message.kind === 'take') take(message.serial, message.fd, message.tlsMode);
  else if (message.kind === 'abort') sockets.get(message.serial)?.destroy();
  else if (message.kind === 'tls') {
    const context = createSecureContext(message.options);
    // The main thread judges the chains, because only it has the newest lists.
    tls = { ...message.tls, context: () => context, contextOptions: () => message.options, revokes: () => false };
  } else {
    sendBatch();
    for (const socket of sockets.values()) socket.destroy();
    port.close();
  }
});
post({ kind: 'ready' });
