// Configuration that updates itself. An invalid value is reported, and the last valid one stays.

import { ZkError, decodeData, kinds } from '@corral/client/core';
import type { Client, Codec, DataInput } from '@corral/client/core';
import { BackgroundTask } from '../kernel/background-task.ts';
import { Backoff } from '../kernel/backoff.ts';
import { copyOf } from '../kernel/data.ts';
import { toError } from '../kernel/errors.ts';
import { aclChecks, checkRecipe, checked, signalChecks, signalOf } from '../kernel/options.ts';
import type { Checks } from '../kernel/options.ts';
import type { AclOption, CallSignal } from '../kernel/parents.ts';
import { report } from '../kernel/report.ts';
import { withRetries, withoutTimeout, throwIfOffline } from '../kernel/scopes.ts';
import { runCallback, runChecks } from '../kernel/stop.ts';
import type { RunOptions } from '../kernel/stop.ts';
import { endOnAbort, withOutageTimeout } from '../kernel/timeouts.ts';
import type { LoopOptions } from '../kernel/timeouts.ts';
import { isAmbiguous, isTransient } from '../kernel/transient.ts';
import { setAt } from '../kernel/versions.ts';
import { abortable } from '../kernel/waiter.ts';
import type { Waiter } from '../kernel/waiter.ts';

/** Options of `openConfig`. */
export interface ConfigOptions<T> extends AclOption, CallSignal {
  /** Initial value if the node does not exist. Without a seed, `openConfig` waits until the node exists. */
  readonly seed?: T | undefined;
  /** Called when the codec rejects a new value. The last valid one stays in use. The default is a process warning. */
  readonly onInvalid?: ((error: Error) => void) | undefined;
}

interface Seen<T> {
  readonly value: T;
  readonly version: number;
  readonly mzxid: bigint;
}

const known: Checks<ConfigOptions<unknown>> = {
  ...aclChecks,
  ...signalChecks,
  seed: kinds.anything,
  onInvalid: kinds.callback,
};

/** Configuration that follows a node, see `openConfig`. */
export class Config<T> implements AsyncDisposable {
  /** Path of the node. */
  readonly path: string;
  readonly #zk: Client;
  readonly #codec: Codec<T>;
  readonly #options: ConfigOptions<T>;
  /** Encoded at once, because the caller may reuse the value. The codec's error matters only if the node is missing. */
  readonly #seed: Promise<DataInput> | null;
  readonly #task: BackgroundTask;
  #seen: Seen<T> | null = null;
  #invalidAt: bigint | null = null;

  /** @internal */
  constructor(zk: Client, path: string, codec: Codec<T>, options: ConfigOptions<T>) {
    this.#zk = withRetries(zk);
    this.path = path;
    this.#codec = codec;
    this.#options = options;
    const { seed } = options;
    this.#seed = seed === undefined ? null : new Promise((resolve) => resolve(copyOf(codec.encode(seed))));
    this.#seed?.catch(() => undefined);
    this.#task = new BackgroundTask(zk, path, async (waiter) => {
      if (await this.#refresh(waiter)) await waiter.wait();
    });
  }

  /** Latest valid value. Available without a connection, too. */
  get value(): T {
    return this.#current.value;
  }
  /** Version of the node with this value. */
  get version(): number {
    return this.#current.version;
  }
  get #current(): Seen<T> {
    if (this.#seen === null) throw new Error(`the configuration at ${this.path} has not been read yet`);
    return this.#seen;
  }

  /** Replaces the value by `change(value)`. After a concurrent write, `change` is called again with the new value. */
  async update(change: (value: T) => T | Promise<T>, options: RunOptions = {}): Promise<T> {
    const { signal } = checked('update', options, runChecks);
    const backoff = new Backoff(this.#zk);
    for (;;) {
      const { data, stat } = await this.#zk.get(this.path, { signal });
      const next = await runCallback(
        this.#zk,
        this.path,
        options,
        async () => await change(await decodeData(this.#codec, data, this.path)),
      );
      try {
        const { version } = stat;
        await setAt(this.#zk, this.path, this.#codec.encode(next), { version, idempotent: true, signal });
        this.#task.wake();
        return next;
      } catch (error) {
        if (isAmbiguous(error) || !ZkError.is(error, 'BadVersion')) throw error;
        await backoff.after(error, signal);
      }
    }
  }

  /** Yields the current value and then every new one, until `signal` aborts. */
  async *changes(options: LoopOptions = {}): AsyncGenerator<T, void> {
    const signal = signalOf('changes', options);
    let last = -1n;
    const poll = (): T[] => {
      if (this.#seen === null || this.#seen.mzxid <= last) return [];
      last = this.#seen.mzxid;
      return [this.#seen.value];
    };
    yield* endOnAbort(options, this.#task.notifier.each(this.#zk, this.path, signal, poll));
  }

  /** Waits until the value has been read once. `openConfig` already awaits this. */
  async ready(signal?: AbortSignal): Promise<this> {
    for await (const _ of this.changes({ signal })) return this;
    signal?.throwIfAborted();
    throw this.#task.failure ?? new Error(`the configuration at ${this.path} was closed before its first read`);
  }

  /** Stops following the node. */
  close(): Promise<void> {
    return this.#task.end();
  }
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Reads the node and watches it. False when it must be read again at once. */
  async #refresh({ notify, signal }: Waiter): Promise<boolean> {
    const zk = withoutTimeout(this.#zk);
    try {
      const { data, stat } = await zk.get(this.path, { watch: notify, signal });
      await abortable(this.#accept(data, stat.version, stat.mzxid), signal);
      return true;
    } catch (error) {
      if (!ZkError.is(error, 'NoNode')) throw error;
    }
    const { acl = 'open' } = this.#options;
    // The initial value `seed` is written only on the first read: a node deleted later is not created again.
    if (this.#seed === null || this.#seen !== null) {
      return (await zk.exists(this.path, { watch: notify, signal })) === null;
    }
    try {
      const parents = { parents: 'container', parentsAcl: acl } as const;
      await zk.create(this.path, await this.#seed, { acl, ...parents, signal });
    } catch (error) {
      if (!ZkError.is(error, 'NodeExists') && !isTransient(error)) throw error;
    }
    return false;
  }

  async #accept(data: Uint8Array, version: number, mzxid: bigint): Promise<void> {
    if (this.#seen !== null && mzxid <= this.#seen.mzxid) return;
    try {
      this.#seen = { value: await decodeData(this.#codec, data, this.path), version, mzxid };
      this.#task.notifier.notify();
    } catch (error) {
      if (this.#seen === null) throw error;
      if (this.#invalidAt !== mzxid)
        report(`${this.path} keeps its last valid value`, toError(error), this.#options.onInvalid);
      this.#invalidAt = mzxid;
    }
  }
}

/**
 * Reads configuration from a node and keeps it up to date, until `close` or the end of `await using`.
 * @example
 * await using settings = await openConfig(zk, '/config/limits', json<{ max: number }>(), { seed: { max: 10 } });
 * console.log(settings.value.max);
 */
export async function openConfig<T>(
  zk: Client,
  path: string,
  codec: Codec<T>,
  options: ConfigOptions<T> = {},
): Promise<Config<T>> {
  checkRecipe('openConfig', { zk, path, options }, known as Checks<ConfigOptions<T>>);
  checkRecipe('openConfig', { zk, path, options: { codec } }, { codec: kinds.codec }, ['codec']);
  throwIfOffline(zk, path);
  const made = new Config(zk, path, codec, options);
  try {
    return await withOutageTimeout(zk, path, options.signal, (signal) => abortable(made.ready(signal), signal));
  } catch (error) {
    await made.close();
    throw error;
  }
}
