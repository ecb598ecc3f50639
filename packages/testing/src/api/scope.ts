// A subtree for one test, so that tests can share a server.

import { ZkError } from '@corral/client';
import type { Client, ConnectOptions, WithOptionalUuid } from '@corral/client';

interface Shared {
  connect(options?: WithOptionalUuid<ConnectOptions> & { readonly chroot?: string }): Promise<Client>;
}

/** A random path for one test, see `scope()`. The end of `await using` closes its clients and deletes its nodes. */
export class TestScope implements AsyncDisposable {
  /** Server path that the scope's clients use as their root. */
  readonly path: string;
  readonly #shared: Shared;
  readonly #clients = new Set<Client>();

  private constructor(shared: Shared, path: string) {
    this.#shared = shared;
    this.path = path;
  }

  /** @internal */
  static async open(shared: Shared): Promise<TestScope> {
    const path = `/scope-${crypto.randomUUID().slice(-12)}`;
    await using client = await shared.connect();
    await client.create(path);
    return new TestScope(shared, path);
  }

  /** Connects a client that sees the path as its root. */
  async connect(options: WithOptionalUuid<ConnectOptions> = {}): Promise<Client> {
    const client = await this.#shared.connect({ ...options, chroot: this.path });
    this.#clients.add(client);
    client.on('state', (state) => state === 'closed' && this.#clients.delete(client));
    return client;
  }

  /** Closes the scope's clients, and deletes its root node with all descendants. */
  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#clients].map((client) => client.close()));
    await using client = await this.#shared.connect();
    await remove(client, this.path);
  }
}

async function remove(client: Client, path: string): Promise<void> {
  for (;;) {
    try {
      const { children } = await client.children(path);
      for (const name of children) await remove(client, `${path}/${name}`);
      return await client.delete(path);
    } catch (error) {
      if (ZkError.is(error, 'NoNode')) return;
      if (!ZkError.is(error, 'NotEmpty')) throw error;
    }
  }
}
