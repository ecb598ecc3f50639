// Estimates the servers' wall clock from the mtime of a write. Delays and leases use it, because client clocks differ.

import { ZkError } from '@corral/client/core';
import type { Client, Stat } from '@corral/client/core';
import type { AclOption } from './parents.ts';
import { retry } from './retry.ts';

/** Maximum age of a server time estimate. It must be renewed because client and server clocks drift apart. */
const freshMs = 60_000;

interface Seen {
  readonly wall: number;
  /** The client's clock when the reply with this mtime arrived. */
  readonly after: number;
}

export class ServerTime {
  readonly #zk: Client;
  readonly #stamp: () => Promise<Stat>;
  #seen: Seen | null = null;

  /** `stamp` writes to a node of the recipe and returns its new stat. */
  constructor(zk: Client, stamp: () => Promise<Stat>) {
    this.#zk = zk;
    this.#stamp = stamp;
  }

  /** Uses a dedicated node at `path`, which is created on demand. */
  static at(zk: Client, path: string, options: AclOption): ServerTime {
    return new ServerTime(zk, () => touch(zk, path, options));
  }

  /** A lower bound of the server time, in milliseconds since 1970. It lags by the latency of one reply. */
  async atLeast(): Promise<number> {
    const { wall, after } = await this.#refresh();
    return wall + (this.#zk.clock.now() - after);
  }

  async #refresh(): Promise<Seen> {
    const { clock } = this.#zk;
    if (this.#seen === null || clock.now() - this.#seen.after > freshMs) {
      const wall = (await this.#stamp()).mtime.getTime();
      this.#seen = { wall, after: clock.now() };
    }
    return this.#seen;
  }
}

async function touch(zk: Client, path: string, { acl = 'open' }: AclOption): Promise<Stat> {
  for (;;) {
    try {
      return await retry(zk, () => zk.set(path, ''));
    } catch (error) {
      if (!ZkError.is(error, 'NoNode')) throw error;
    }
    try {
      await retry(zk, () => zk.create(path, '', { acl, parents: 'persistent', parentsAcl: acl }));
    } catch (error) {
      if (!ZkError.is(error, 'NodeExists')) throw error;
    }
  }
}
