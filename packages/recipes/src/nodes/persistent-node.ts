// An ephemeral node that is created again whenever it disappears, also in later sessions. It always gets the latest data.

import { kinds, ZkError } from '@corral/client/core';
import type { Client, CreateMode, DataInput, Stat, Codec } from '@corral/client/core';
import { BackgroundTask } from '../kernel/background-task.ts';
import { Backoff, waitForRoom } from '../kernel/backoff.ts';
import { awaitUnlessReadOnly, closeInTime, closingOnce } from '../kernel/cleanup.ts';
import { isData } from '../kernel/data.ts';
import { ConflictError } from '../kernel/errors.ts';
import { aclChecks, checkRecipe, signalOf } from '../kernel/options.ts';
import type { Checks } from '../kernel/options.ts';
import { createOwn, repeatWhileOurs } from '../kernel/own-node.ts';
import type { AclOption, CallSignal } from '../kernel/parents.ts';
import { nameOf, parentOf } from '../kernel/paths.ts';
import { withoutTimeout } from '../kernel/scopes.ts';
import { withWriteTimeout } from '../kernel/timeouts.ts';
import { isRace, isTransient } from '../kernel/transient.ts';
import { addDeleteAt } from '../kernel/versions.ts';
import type { Waiter } from '../kernel/waiter.ts';
import { NodeData } from './node-data.ts';

/** Options of `persistentNode`. */
export interface PersistentNodeOptions extends AclOption {
  /**
   * Kind of node. With `ephemeralSequential`, the node keeps its number when it is created again.
   * @default 'ephemeral'
   */
  readonly mode?: Extract<CreateMode, 'ephemeral' | 'ephemeralSequential'> | undefined;
  /**
   * Behavior if another client's node is at the path: wait until it is gone, replace it, or fail with a
   * ConflictError. A node of an earlier session of this client is always replaced.
   * @default 'wait'
   */
  readonly onConflict?: 'wait' | 'takeOver' | 'fail' | undefined;
}

const known: Checks<PersistentNodeOptions> = {
  ...aclChecks,
  mode: kinds.oneOf('ephemeral', 'ephemeralSequential'),
  onConflict: kinds.oneOf('wait', 'takeOver', 'fail'),
};

/** An ephemeral node that outlasts sessions, see `persistentNode`. */
export class PersistentNode<T = never> implements AsyncDisposable {
  readonly #ready: Promise<void>;
  /** Client with the caller's timeout. The background task uses `#zk`, which has none. */
  readonly #caller: Client;
  readonly #zk: Client;
  readonly #options: PersistentNodeOptions;
  readonly #task: BackgroundTask;
  readonly #sessions = new Set<bigint>();
  readonly #remove = closingOnce(() => this.#delete());
  #backoff: Backoff;
  #path: string;
  #isNamed: boolean;
  readonly #codec: Pick<Codec<T>, 'encode'> | undefined;
  readonly #data: NodeData;
  /** Data of the last write, which may be in flight. */
  #sent: DataInput | undefined;

  /** @internal */
  constructor(zk: Client, path: string, data: DataInput, options: PersistentNodeOptions = {}, codec?: Codec<T>) {
    checkRecipe('a persistent node', { zk, path, options }, known);
    this.#caller = zk;
    this.#zk = withoutTimeout(zk);
    this.#path = path;
    this.#isNamed = options.mode !== 'ephemeralSequential';
    this.#options = options;
    this.#codec = codec;
    this.#data = new NodeData(data);
    this.#backoff = new Backoff(zk);
    this.#task = new BackgroundTask(zk, path, async (waiter) => {
      // The node's own create has fired its watch, which would cost one more read.
      waiter.clear();
      if (!(await this.#step(waiter))) return;
      this.#backoff = new Backoff(zk);
      this.#task.notifier.notify();
      await waiter.wait();
    });
    this.#task.isStartAwaited = false;
    this.#ready = this.#untilWritten(undefined);
    this.#ready.catch(() => undefined);
  }

  /** Resolves when the node exists for the first time; rejects when it cannot be created. */
  get ready(): Promise<void> {
    this.#task.isStartAwaited = true;
    return this.#ready;
  }

  /** Path of the node. If it is sequential, the number is missing until it is `ready`. */
  get path(): string {
    return this.#path;
  }

  /** True if the node exists, as far as this client knows. */
  get exists(): boolean {
    return this.#data.written !== undefined;
  }

  /** @internal The data that the node should have. It goes back to earlier data if a `set` is refused. */
  get wanted(): DataInput {
    return this.#data.wanted;
  }

  /** @internal True if `wanted` is this data, or can go back to it. */
  mayKeep(data: DataInput): boolean {
    return data === this.#data.wanted || data === this.#data.accepted || data === this.#sent;
  }

  /**
   * Replaces the data, also for later sessions. Resolves when the node has it. If it is refused, the old data stays.
   * @param data text, bytes and null are stored as they are; the codec of a group encodes any other value
   */
  async set(data: DataInput | T, options: CallSignal = {}): Promise<void> {
    const signal = signalOf('set', options);
    signal?.throwIfAborted();
    await withWriteTimeout(this.#caller, this.#path, signal, (inner) => {
      this.#data.want(isData(data) || this.#codec === undefined ? data : this.#codec.encode(data));
      this.#task.wake();
      return this.#untilWritten(inner);
    });
  }

  /** Deletes the node. During an outage it resolves anyway: the node goes after the reconnect, or with its session. */
  close(): Promise<void> {
    return closeInTime(this.#caller, () => awaitUnlessReadOnly(this.#zk, this.#remove()));
  }

  /**
   * Like `close`, but does not wait while the client is disconnected.
   * @internal
   */
  async abandon(): Promise<void> {
    const removed = this.#remove().catch((error: unknown) => {
      if (!ZkError.is(error)) throw error;
    });
    if (this.#zk.state === 'connected') await awaitUnlessReadOnly(this.#zk, removed);
  }

  /** @internal Rejects with the error that ends the background work. Resolves after `close`. */
  async untilEnded(signal: AbortSignal): Promise<void> {
    await this.#task.notifier.each(this.#zk, this.#path, signal, () => []).next();
  }

  async #delete(): Promise<void> {
    await this.#task.end();
    this.#data.forget();
    const pin = this.#zk.session?.id;
    if (pin === undefined) return;
    await repeatWhileOurs(this.#zk, async () => {
      // An aborted create may still have been applied. This `exists` is ordered after it, so it sees the node.
      const stat = await this.#zk.exists(this.#path, { pin });
      if (stat?.ephemeralOwner === pin) await this.#zk.delete(this.#path, { pin });
    });
  }
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #untilWritten(signal: AbortSignal | undefined): Promise<void> {
    const poll = this.#data.poller();
    for await (const _ of this.#task.notifier.each(this.#zk, this.#path, signal, poll)) return;
    throw new ConflictError(`the persistent node ${this.#path} was closed before its data was written`);
  }

  /** Makes one attempt to create or update the node. Returns true once this session owns it and its data is current. */
  async #step(waiter: Waiter): Promise<boolean> {
    const { signal } = waiter;
    try {
      if (!this.#isNamed) return await this.#name(signal);
      if (this.#sessions.size === 0 && this.#zk.state === 'connected') await this.#createIfFree(signal);
      const stat = await this.#zk.exists(this.#path, { signal, watch: waiter.notify });
      if (stat !== null && this.#isOurs(stat)) return await this.#keep(stat, signal);
      this.#data.forget();
      if (stat === null) await this.#create(signal);
      else if (this.#sessions.has(stat.ephemeralOwner) || this.#options.onConflict === 'takeOver') {
        await this.#replace(stat, signal);
      } else if (this.#options.onConflict === 'fail') {
        throw new ConflictError(`the node ${this.#path} belongs to another client, and onConflict is 'fail'`);
      } else return true;
    } catch (error) {
      if (!isTransient(error) && !isRace(error)) throw error;
      await this.#backoff.after(error, signal);
    }
    return false;
  }

  /** Creates a sequential node for the first time, which determines its name. */
  async #name(signal: AbortSignal): Promise<boolean> {
    const spec = {
      dir: parentOf(this.#path),
      base: nameOf(this.#path),
      data: this.#data.wanted,
      acl: this.#options.acl,
    };
    const data = this.#data.wanted;
    const own = await createOwn(this.#zk, { ...spec, mode: 'ephemeralSequential' }, signal);
    this.#path = own.path;
    this.#isNamed = true;
    this.#sessions.add(own.session);
    this.#data.wrote(data);
    return false;
  }

  async #keep(stat: Stat, signal: AbortSignal): Promise<boolean> {
    if (this.#data.isCurrent) return true;
    await this.#write(signal, (data) => this.#zk.set(this.#path, data, { pin: stat.ephemeralOwner, signal }));
    return false;
  }

  /** At first the path is usually free. Not looking spares a read, and the event of our own create. */
  async #createIfFree(signal: AbortSignal): Promise<void> {
    try {
      await this.#create(signal);
    } catch (error) {
      if (ZkError.is(error, 'NodeExists')) return;
      // Beside another client's node, `onConflict` decides, whatever else prevents the create.
      if (!ZkError.is(error) || isTransient(error) || (await this.#zk.exists(this.#path, { signal })) === null)
        throw error;
    }
  }

  async #create(signal: AbortSignal): Promise<void> {
    const { acl = 'open' } = this.#options;
    const options = { mode: 'ephemeral', acl, parents: 'container', parentsAcl: acl, signal } as const;
    await this.#write(signal, async (data) => {
      const { stat } = await this.#zk.create(this.#path, data, options);
      this.#sessions.add(stat.ephemeralOwner);
    });
  }

  async #replace({ version }: Stat, signal: AbortSignal): Promise<void> {
    const { acl = 'open' } = this.#options;
    const tx = addDeleteAt(this.#zk.multi(), this.#path, version);
    await this.#write(signal, async (data) => {
      const [, { stat }] = await tx.create(this.#path, data, { mode: 'ephemeral', acl }).commit({ signal });
      this.#sessions.add(stat.ephemeralOwner);
    });
  }

  async #write(signal: AbortSignal, send: (data: DataInput) => Promise<unknown>): Promise<void> {
    const { wanted, written, accepted } = this.#data;
    // Before the write, whose reply may be lost.
    if (this.#zk.session !== null) this.#sessions.add(this.#zk.session.id);
    this.#data.forget();
    this.#sent = wanted;
    try {
      await send(wanted);
      this.#data.wrote(wanted);
      // A `set` is done now. If it waited for the next read, a refused recreation could still reject it.
      if (accepted !== undefined) this.#task.notifier.notify();
    } catch (error) {
      if (isTransient(error) || isRace(error)) throw error;
      const next = this.#data.refused(wanted, error);
      if (written !== undefined) this.#data.wrote(written);
      this.#task.notifier.notify();
      if (next === 'waitForRoom') await waitForRoom(this.#zk, error, signal);
    }
  }

  #isOurs({ ephemeralOwner }: Stat): boolean {
    return ephemeralOwner !== 0n && ephemeralOwner === this.#zk.session?.id;
  }
}

/**
 * Keeps an ephemeral node in existence until `close` or the end of `await using`, across sessions. Other processes see it
 * disappear soon after this process has ended.
 * @example
 * await using presence = persistentNode(zk, '/workers/7', JSON.stringify({ host }));
 */
export const persistentNode = (
  zk: Client,
  path: string,
  data: DataInput = '',
  options: PersistentNodeOptions = {},
): PersistentNode => new PersistentNode(zk, path, data, options);
