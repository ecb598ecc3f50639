// An in-memory server with simulated client threads. The test decides when batches pass between threads.

import { originOf } from '../contract/effects.ts';
import type { InputBody } from '../contract/effects.ts';
import type { Post } from '../threads/batches.ts';
import { ClientThread } from '../threads/client-thread.ts';
import type { Served } from '../threads/client-thread.ts';
import { ThreadHub } from '../threads/thread-hub.ts';
import type { ThreadChannel } from '../threads/thread-hub.ts';
import { Versions } from '../threads/versions.ts';
import { MemoryReplica } from './memory-replica.ts';
import { TestClient } from './test-client.ts';
import type { Greeting } from './test-client.ts';

/** A one-way message channel between two simulated threads. */
export class Lane implements Post {
  readonly #tasks: (() => void)[] = [];
  readonly #deliver: (batch: Uint8Array) => void;
  isHeld = false;
  bytes = 0;

  constructor(deliver: (batch: Uint8Array) => void) {
    this.#deliver = deliver;
  }

  send(batch: Uint8Array): void {
    this.bytes += batch.length;
    this.#tasks.push(() => {
      this.#deliver(batch);
      batch.fill(0xdd);
    });
  }

  soon(task: () => void): void {
    this.#tasks.push(task);
  }

  advance(): boolean {
    const task = this.isHeld ? undefined : this.#tasks.shift();
    task?.();
    return task !== undefined;
  }
}

export class MemoryThread {
  readonly up = new Lane((batch) => this.channel.read(batch));
  readonly down = new Lane((batch) => this.thread.read(batch));
  readonly thread: ClientThread;
  readonly channel: ThreadChannel;
  readonly timers: { readonly at: number; readonly task: () => void }[] = [];

  constructor(world: ThreadedReplica) {
    this.channel = world.hub.connect(this.down);
    this.thread = new ClientThread({
      post: this.up,
      versions: world.hub.versions,
      now: () => world.now,
      after: (ms, task) => this.timers.push({ at: world.now + ms, task }),
      tickMs: world.replica.inspect().options.tickMs,
      seed: 5,
    });
  }
}

export class ThreadedReplica extends MemoryReplica {
  readonly hub = new ThreadHub(new Versions(new ArrayBuffer(Versions.bytes)));
  readonly threads = [new MemoryThread(this), new MemoryThread(this)];
  readonly #clients = new Map<TestClient, { readonly thread: ClientThread; readonly served: Served }>();

  override step(input: InputBody): void {
    super.step(input);
    this.hub.stepped(this.replica.cacheSource, this.replica.inspect().options.outputTotalBytesMax);
  }

  /** A client with a session, whose socket is in a thread. */
  connectTo({ thread, channel }: MemoryThread, greeting: Greeting = {}): TestClient {
    const connection = 1000 + this.#clients.size;
    const step = (input: InputBody): void => {
      if (input.kind === 'received') thread.received(served, input.bytes, input.start, input.end);
      else thread.closed(served);
    };
    const client = new TestClient({ durable: 0, step, settle: () => this.settle() }, connection, '10.0.0.2');
    const served = thread.opened(connection, client.link);
    const link = channel.open(connection, connection, {
      received: (bytes, start, end) => this.step({ kind: 'received', connection, bytes, start, end }),
      drained: (hadToWait) => this.step({ kind: 'drained', connection, hadToWait }),
      answered: (answers) => this.step({ kind: 'answered', connection, answers }),
      ended: () => link.close(),
      closed: (wasCutOff) => this.step({ kind: 'closed', connection, wasCutOff }),
    });
    this.#clients.set(client, { thread, served });
    this.step({ kind: 'opened', connection, link, ...originOf(client.address) });
    client.greet(greeting);
    client.greeting();
    return client;
  }

  /** Makes a stalled client read from its socket again. */
  unstick(client: TestClient): void {
    const { thread, served } = this.#clients.get(client)!;
    client.link.unstick();
    thread.drained(served);
  }

  /** Half-closes a client's connection, after all that it has sent. */
  end(client: TestClient): void {
    const { thread, served } = this.#clients.get(client)!;
    while (client.deliver());
    thread.ended(served);
  }

  override advance(): boolean {
    for (const client of this.#clients.keys()) if (client.deliver()) return true;
    for (const { up, down, timers } of this.threads) {
      if (up.advance() || down.advance()) return true;
      if (timers.length > 0 && timers[0].at <= this.now) return (timers.shift()!.task(), true);
    }
    return super.advance();
  }
}
