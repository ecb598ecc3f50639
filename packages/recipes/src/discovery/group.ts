// Group membership: each member has a node below the path of the group. Compatible with Curator's GroupMember and, with
// `names: 'kazoo'`, with kazoo's Party.

import { json, kinds } from '@corral/client/core';
import type { Client, Codec } from '@corral/client/core';
import type { CachedNode } from '../caches/reading.ts';
import { TreeCache } from '../caches/tree-cache.ts';
import { awaitCleanup } from '../kernel/cleanup.ts';
import type { NodeNames } from '../kernel/names.ts';
import { aclChecks, checkRecipe, checked, loopChecks, namesCheck, signalOf } from '../kernel/options.ts';
import type { Checks } from '../kernel/options.ts';
import type { AclOption, CallSignal } from '../kernel/parents.ts';
import { childName, join, nameOf } from '../kernel/paths.ts';
import { warn } from '../kernel/report.ts';
import { endOnAbort, withOutageTimeout, withWriteTimeout } from '../kernel/timeouts.ts';
import type { LoopOptions } from '../kernel/timeouts.ts';
import { Waiter, abortable } from '../kernel/waiter.ts';
import { PersistentNode } from '../nodes/persistent-node.ts';

/** Options of a group. */
export interface GroupOptions<T> extends AclOption {
  /**
   * Format of the members' data.
   * @default json()
   */
  readonly codec?: Codec<T> | undefined;
  /**
   * Naming scheme of the nodes, for compatibility with Curator or kazoo.
   * @default 'curator'
   */
  readonly names?: NodeNames | undefined;
}

/** A member of a group. */
export interface GroupMember<T> {
  /** Id that the member joined with. */
  readonly id: string;
  /** Data that the member joined with; null when the codec rejects it. */
  readonly data: T | null;
  /** When the member joined, by the servers' clock. */
  readonly since: Date;
}

/** A change of a group. */
export interface GroupChange<T> {
  /** New members. A member whose data changed appears here and in `left`. */
  readonly joined: readonly GroupMember<T>[];
  /** Members that have left the group since the previous change. */
  readonly left: readonly GroupMember<T>[];
  /** All current members. */
  readonly members: readonly GroupMember<T>[];
}

const partySuffix = '__party__';

const known: Checks<GroupOptions<unknown>> = { ...aclChecks, codec: kinds.codec, names: namesCheck };

/** A group of processes, see `group`. */
export class Group<T> {
  /** Path of the group. */
  readonly path: string;
  readonly #zk: Client;
  readonly #codec: Codec<T>;
  readonly #options: GroupOptions<T>;

  /** @internal */
  constructor(zk: Client, path: string, options: GroupOptions<T> = {}) {
    checkRecipe('a group', { zk, path, options }, known as Checks<GroupOptions<T>>);
    this.#zk = zk;
    this.path = path;
    this.#codec = options.codec ?? json<T>();
    this.#options = options;
  }

  /**
   * Joins the group until the result is closed, also across sessions. Resolves when the other members can see it. If the id
   * is in use, it waits: the session of an earlier run of this program may still exist.
   */
  async join(id: string, data: T, options: CallSignal = {}): Promise<PersistentNode<T>> {
    const signal = signalOf('join', options);
    signal?.throwIfAborted();
    const asParty = this.#options.names === 'kazoo';
    const name = asParty
      ? `${this.#zk.clock.uuid().replaceAll('-', '')}${partySuffix}`
      : childName('the id of a member', id);
    const bytes = asParty ? id : this.#codec.encode(data);
    const codec = asParty ? undefined : this.#codec;
    const node = new PersistentNode(this.#zk, join(this.path, name), bytes, { acl: this.#options.acl }, codec);
    try {
      await withWriteTimeout(this.#zk, node.path, signal, (inner) => abortable(node.ready, inner));
      return node;
    } catch (error) {
      await awaitCleanup(this.#zk, node.abandon(), signal);
      throw error;
    }
  }

  /** Lists the current members, ordered by id. */
  async members(options: CallSignal = {}): Promise<GroupMember<T>[]> {
    const signal = signalOf('members', options);
    return await withOutageTimeout(this.#zk, this.path, signal, async (inner) => {
      for await (const { members } of this.changes({ signal: inner })) return [...members];
      inner.throwIfAborted();
      return [];
    });
  }

  /** Yields the current members as `joined`, and then every change, until `signal` aborts. */
  changes(options: LoopOptions = {}): AsyncGenerator<GroupChange<T>, void> {
    const { signal } = checked('changes', options, loopChecks);
    return endOnAbort(options, this.#changes(signal, 'wait'));
  }

  /**
   * Like `changes`, but rejects as soon as a member cannot be read.
   * @internal
   */
  static changesUntilDenied<T>(members: Group<T>, signal: AbortSignal): AsyncGenerator<GroupChange<T>, void> {
    return endOnAbort({ signal }, members.#changes(signal, 'reject'));
  }

  async *#changes(signal: AbortSignal | undefined, onDenial: 'wait' | 'reject'): AsyncGenerator<GroupChange<T>, void> {
    await using cache = new TreeCache(this.#zk, this.path, { recursive: false });
    await abortable(cache.ready, signal);
    using waiter = new Waiter(this.#zk, this.path, signal);
    const known = new Map<string, GroupMember<T>>();
    let isFirst = true;
    for await (const { changes, denial } of endOnAbort({ signal }, TreeCache.updatesOf(cache, signal))) {
      if (denial !== null && (isFirst || onDenial === 'reject')) throw denial;
      const joined: GroupMember<T>[] = [];
      const left: GroupMember<T>[] = [];
      for (const { path, node } of changes) {
        if (path === this.path) continue;
        const before = known.get(path);
        if (before !== undefined) left.push(before);
        known.delete(path);
        if (node === null) continue;
        const member = await abortable(this.#member(nameOf(path), node), waiter.signal);
        known.set(path, member);
        joined.push(member);
      }
      if (!isFirst && joined.length === 0 && left.length === 0) continue;
      isFirst = false;
      yield { joined, left, members: [...known.values()].sort((a, b) => (a.id < b.id ? -1 : 1)) };
    }
  }

  async #member(name: string, { data, stat }: CachedNode): Promise<GroupMember<T>> {
    const since = stat.ctime;
    if (name.endsWith(partySuffix)) return { id: new TextDecoder().decode(data), data: null, since };
    try {
      return { id: name, data: await this.#codec.decode(data), since };
    } catch (error) {
      // Without a codec, other data than JSON is expected: Curator's members have any bytes.
      if (this.#options.codec !== undefined) warn(`cannot decode ${join(this.path, name)}`, error);
      return { id: name, data: null, since };
    }
  }
}

/**
 * Group membership: processes join a group and watch its members.
 * @example
 * const workers = group<{ host: string }>(zk, '/workers');
 * await using membership = await workers.join('worker-7', { host });
 * for await (const { members } of workers.changes({ signal })) rebalance(members);
 */
export const group = <T = unknown>(zk: Client, path: string, options: GroupOptions<T> = {}): Group<T> =>
  new Group(zk, path, options);
