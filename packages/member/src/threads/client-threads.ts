// Starts and stops the client threads, and assigns sockets to the thread with the fewest: TLS sockets when they are
// accepted, plaintext sockets once they only read.

import type { Socket } from 'node:net';
import { getAsset, isSea } from 'node:sea';
import type { SecureContext } from 'node:tls';
import { Worker } from 'node:worker_threads';
import { ThreadHub, Versions } from '@corral/core';
import type { ThreadChannel } from '@corral/core';
import type { Tls } from '@corral/security';
import { remoteOf, unheard } from '../net/client.ts';
import type { ClientEvents, Handshake, Open, Remote, Sockets } from '../net/client.ts';
import { HandleConnection } from '../net/handle-connection.ts';
import type { Handle } from '../net/handles.ts';
import { readBufferBytes } from '../net/shared-reads.ts';
import { NothingSent } from '../net/tls.ts';
import type { TlsMode } from '../net/tls.ts';
import { Descriptors, takeHandle } from './descriptors.ts';
import type { Outcome, SampledRead, ThreadData, ToMain, ToThread } from './messages.ts';
import { readStreak, streakMin } from './read-streak.ts';
import { RemoteClient } from './remote-client.ts';
import { Transit } from './transit.ts';

export interface ThreadOptions {
  readonly count: number;
  readonly tickMs: number;
  readonly tls: Tls | undefined;
  /** A thread crashed. This is fatal, because it is unknown which replies it has sent. */
  readonly failed: (reason: string) => void;
  readonly sampled: (connection: number, read: SampledRead) => void;
}

// Path of the worker script. Always the compiled file, because a worker has no TypeScript loader.
const file = new URL('../../dist/threads/worker.js', import.meta.url);

function startWorker(workerData: ThreadData): Worker {
  const options = { workerData, execArgv: [], trackUnmanagedFds: false };
  // The single executable embeds the worker's code as an asset.
  return isSea() ? new Worker(getAsset('worker.js', 'utf8'), { ...options, eval: true }) : new Worker(file, options);
}

const ignore = (): void => undefined;

class Thread {
  readonly channel: ThreadChannel;
  /** Resolves when the thread accepts sockets; rejects if it crashes first. */
  readonly ready: Promise<void>;
  readonly exited: Promise<unknown>;
  /** The close callback of each open socket, by serial number. */
  readonly sockets = new Map<number, () => void>();
  /** The core's connection ids, by serial number. */
  readonly ids = new Map<number, number>();
  readonly handshakes = new Map<number, (outcome: Outcome) => void>();
  /** The TLS context last sent to this thread. */
  context: SecureContext | undefined;
  readonly #worker: Worker;

  constructor(hub: ThreadHub, shared: Omit<ThreadData, 'transit'>, { failed, sampled }: ThreadOptions) {
    const transit = new Transit();
    const worker = (this.#worker = startWorker({ ...shared, transit: transit.memory }));
    this.channel = hub.connect({
      send(batch) {
        transit.enter(batch.length);
        worker.postMessage(batch, [batch.buffer as ArrayBuffer]);
      },
      soon: (task) => void setImmediate(task),
    });
    this.exited = new Promise((resolve) => worker.once('exit', resolve));
    this.ready = new Promise((resolve, reject) => {
      worker.once('error', reject);
      worker.on('message', (message: ToMain) => {
        if (message instanceof Uint8Array) this.channel.read(message);
        else if (message.kind === 'ready') resolve();
        else if (message.kind === 'sampled')
          for (const read of message.reads) sampled(this.ids.get(read.serial) ?? -1, read);
        else this.handshakes.get(message.serial)!(message);
      });
    });
    const died = (error: Error): void => failed(`a client thread has died: ${error.stack ?? error.message}`);
    this.ready.then(() => worker.on('error', died), ignore);
  }

  post(message: ToThread): void {
    this.#worker.postMessage(message);
  }

  closed(serial: number): void {
    this.sockets.get(serial)?.();
    this.sockets.delete(serial);
    this.ids.delete(serial);
  }
}

export class ClientThreads implements Sockets {
  readonly hub: ThreadHub;
  readonly #options: ThreadOptions;
  readonly #versions = new SharedArrayBuffer(Versions.bytes);
  readonly #descriptors = new Descriptors();
  readonly #readBuffer = new Uint8Array(readBufferBytes);
  #threads: Thread[] = [];
  /** Starts just before it wraps around, so that this is no rare event. */
  #serial = 2 ** 31 - 3;

  constructor(options: ThreadOptions) {
    this.#options = options;
    this.hub = new ThreadHub(new Versions(this.#versions));
  }

  async start(): Promise<void> {
    const { count, tickMs } = this.#options;
    this.#threads = Array.from(
      { length: count },
      () => new Thread(this.hub, { versions: this.#versions, tickMs }, this.#options),
    );
    await Promise.all(this.#threads.map(({ ready }) => ready));
  }

  bare(handle: Handle, remote: Remote): Open {
    return (id, events) => {
      let streak = 0;
      const received: ClientEvents['received'] = (bytes, start, end) => {
        streak = readStreak(streak, bytes, start, end);
        events.received(bytes, start, end);
        if (streak >= streakMin) connection.moveTo(() => this.#handOver(remote, handle, 'plain').open(id, events).link);
      };
      const connection = new HandleConnection(id, handle, remote, this.#readBuffer, { ...events, received });
      return connection;
    };
  }

  plain(accepted: Socket): Open {
    return this.#handOver(remoteOf(accepted), takeHandle(accepted), 'plain').open;
  }

  handshake(accepted: Socket, tlsMode: TlsMode): Handshake {
    const { remoteAddress } = accepted;
    const { thread, serial, open } = this.#handOver(remoteOf(accepted), takeHandle(accepted), tlsMode);
    let isAborted = false;
    const destroy = (): void => {
      isAborted = true;
      thread.post({ kind: 'abort', serial });
    };
    const done = new Promise<Awaited<Handshake['done']>>((resolve, reject) =>
      thread.handshakes.set(serial, (outcome) => {
        thread.handshakes.delete(serial);
        if (outcome.kind === 'failed') {
          thread.closed(serial);
          reject(outcome.reason === undefined ? new NothingSent() : new Error(outcome.reason));
        } else if (isAborted) open(-1, unheard);
        else resolve({ tlsInfo: outcome.tlsInfo, open }); // the caller resumes before the thread's next message is read
      }),
    );
    return { caller: { remoteAddress, destroy, on: ignore }, done };
  }

  #handOver(
    remote: Remote,
    handle: Handle,
    tlsMode: TlsMode | 'plain',
  ): { thread: Thread; serial: number; open: Open } {
    const thread = this.#threads.reduce((least, one) => (one.sockets.size < least.sockets.size ? one : least));
    // Serial numbers wrap around at 2^32, so skip those still in use.
    do this.#serial = (this.#serial + 1) | 0;
    while (thread.sockets.has(this.#serial));
    const serial = this.#serial;
    const { fd, closed } = this.#descriptors.detach(handle);
    thread.sockets.set(serial, closed);
    if (tlsMode !== 'plain') this.#shareKeys(thread);
    thread.post({ kind: 'take', serial, fd, tlsMode });
    const open = (id: number, events: ClientEvents): RemoteClient => {
      thread.ids.set(serial, id);
      return new RemoteClient(remote, (all) => thread.channel.open(id, serial, all), {
        ...events,
        closed: (wasCutOff) => {
          thread.closed(serial);
          events.closed(wasCutOff);
        },
      });
    };
    return { thread, serial, open };
  }

  /** Sends the TLS context if it has changed. Only the main thread watches the key files. */
  #shareKeys(thread: Thread): void {
    const { context, contextOptions, prefix, clientAuth, verifiesHosts, verifiesCallers, firstByteMs } =
      this.#options.tls!;
    if (thread.context === context()) return;
    thread.context = context();
    const tls = { prefix, clientAuth, verifiesHosts, verifiesCallers, firstByteMs };
    thread.post({ kind: 'tls', tls, options: contextOptions() });
  }

  /**
   * Flushes output, closes all sockets and stops the threads. Close the data files first: closing a stale socket handle
   * would close a file that has reused its descriptor number.
   */
  async stop(): Promise<void> {
    for (const thread of this.#threads) {
      thread.channel.outbox.send();
      thread.post({ kind: 'stop' });
    }
    await Promise.all(this.#threads.map(({ exited }) => exited));
    for (const { sockets } of this.#threads) for (const closed of sockets.values()) closed();
    this.#descriptors.sweep();
  }
}
