// Lists and watches the children of a node. A missing node counts as empty.

import { ZkError } from '@corral/client/core';
import type { Children, Client, WatchStream } from '@corral/client/core';
import { internalsOf } from './client-internals.ts';
import { nameOf, parentOf } from './paths.ts';
import { abortable } from './waiter.ts';

/** Names of the children, unordered; empty if the node does not exist. */
export const namesIn = (zk: Client, dir: string, signal?: AbortSignal): Promise<readonly string[]> =>
  namesOf(zk.children(dir, { signal }));

/** Like `namesIn`, but the list may exceed `maxReplyBytes`. */
export const allNamesIn = (zk: Client, dir: string, signal?: AbortSignal): Promise<readonly string[]> =>
  namesOf(internalsOf(zk).allChildren(dir, { signal }));

async function namesOf(listing: Promise<Children>): Promise<readonly string[]> {
  try {
    return (await listing).children;
  } catch (error) {
    if (ZkError.is(error, 'NoNode')) return [];
    throw error;
  }
}

// The names of the children of one node, kept up to date event by event: a long list is read once, and again only after a
// reconnect.

export class WatchedChildren implements AsyncDisposable {
  readonly names = new Set<string>();
  readonly path: string;
  readonly #zk: Client;
  readonly #stream: WatchStream;
  readonly #done: Promise<void>;
  readonly #onChange: (name?: string) => void;
  #failure: { readonly error: unknown } | null = null;
  #isListed = false;

  /** `onChange` gets each name that may have come or gone. It gets none after a listing, and when watching fails. */
  constructor(zk: Client, path: string, onChange: (name?: string) => void, signal: AbortSignal) {
    this.#zk = zk;
    this.path = path;
    this.#onChange = onChange;
    this.#stream = zk.watch(path, { recursive: true, signal });
    this.#done = this.#follow(signal).catch((error: unknown) => {
      this.#failure = { error };
      onChange();
    });
  }

  /** True once `names` has been read. */
  get isListed(): boolean {
    return this.#isListed;
  }

  throwIfFailed(): void {
    if (this.#failure !== null) throw this.#failure.error;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stream.close();
    await this.#done;
  }

  async #follow(signal: AbortSignal): Promise<void> {
    await abortable(this.#stream.ready, signal);
    await this.#list(signal);
    for await (const { type, path } of this.#stream) {
      if (type === 'reset') await this.#list(signal);
      else if (parentOf(path) === this.path) {
        const name = nameOf(path);
        // Any other event proves that the child exists: the stream may have replaced `created` with `changed`.
        if (type === 'deleted') this.names.delete(name);
        else this.names.add(name);
        this.#onChange(name);
      }
    }
  }

  async #list(signal: AbortSignal): Promise<void> {
    const found = await allNamesIn(this.#zk, this.path, signal);
    const before = [...this.names];
    this.names.clear();
    for (const name of found) this.names.add(name);
    for (const name of before) if (!this.names.has(name)) this.#onChange(name);
    for (const name of found) this.#onChange(name);
    this.#isListed = true;
    this.#onChange();
  }
}
