// Divides partitions among the members of a group. An elected coordinator writes the assignment. A member works on a
// partition only while it holds its lock, so an outdated assignment does no harm.

import { checkOptions, kinds, onAbort } from '@corral/client/core';
import type { Client } from '@corral/client/core';
import { Group, group } from '../discovery/group.ts';
import { election } from '../election/election.ts';
import type { Term } from '../election/election.ts';
import { retryChecks } from '../kernel/backoff.ts';
import { awaitCleanup, ignoreReadOnly } from '../kernel/cleanup.ts';
import { LostError } from '../kernel/errors.ts';
import type { HoldOptions } from '../kernel/hold.ts';
import { aclChecks, checkRecipe, checked, holdChecks, loopChecks } from '../kernel/options.ts';
import type { Checks } from '../kernel/options.ts';
import type { AclOption } from '../kernel/parents.ts';
import { join } from '../kernel/paths.ts';
import { warn } from '../kernel/report.ts';
import { withoutTimeout } from '../kernel/scopes.ts';
import { limitBodies, runChecks } from '../kernel/stop.ts';
import type { RunOptions } from '../kernel/stop.ts';
import { endOnAbort } from '../kernel/timeouts.ts';
import type { LoopOptions } from '../kernel/timeouts.ts';
import { Waiter, abortable, linkedTo, pause } from '../kernel/waiter.ts';
import { lock } from '../locks/lock.ts';
import { AssignmentNode } from './assignment-node.ts';
import { workOn } from './partition-tasks.ts';
import type { Partition, PartitionRunOptions } from './partition-tasks.ts';
import { divide } from './shares.ts';

/** Options of `partitions`. */
export interface PartitionOptions extends AclOption, HoldOptions {
  /** Names of all partitions, read at each rebalance. If members pass different lists, the coordinator's is used. */
  readonly parts: readonly string[];
  /** Unique id of this member. */
  readonly id: string;
  /**
   * Milliseconds to wait for further changes of the group before partitions move.
   * @default 1000
   */
  readonly settleDelay?: number | undefined;
}

interface OwnPart extends Partition {
  readonly over: AbortController;
}

/** A change of this member's partitions. */
export interface Assignment {
  /** Partitions that this member has gained since its previous assignment. */
  readonly gained: readonly Partition[];
  /** Partitions reassigned to other members. Their locks are released when the caller requests the next assignment. */
  readonly lost: readonly string[];
  /** All partitions of this member, by name. */
  readonly parts: ReadonlyMap<string, Partition>;
}

/** Resolves when the work on a partition has ended, so that its lock may be released. */
type Stopped = (partition: Partition) => Promise<void> | undefined;

const partitionRunChecks: Checks<PartitionRunOptions> = { ...runChecks, ...retryChecks, onError: kinds.callback };

const defaultSettleMs = 1000;

const known: Checks<PartitionOptions> = {
  ...aclChecks,
  ...holdChecks,
  parts: kinds.list,
  id: kinds.text,
  settleDelay: kinds.span,
};

/** Partitions that are divided among members, see `partitions`. */
export class Partitions {
  /** Path of the partitions. */
  readonly path: string;
  readonly #zk: Client;
  readonly #options: PartitionOptions;
  readonly #assignment: AssignmentNode;

  /** @internal */
  constructor(zk: Client, path: string, options: PartitionOptions) {
    checkRecipe('partitions', { zk, path, options }, known, ['parts', 'id']);
    this.#zk = withoutTimeout(zk);
    this.path = path;
    this.#options = options;
    this.#assignment = new AssignmentNode(this.#zk, join(path, 'assign'), options);
  }

  /**
   * Joins the group, and yields whenever this member's partitions change. Leaving the loop gives all of them up at
   * once; `run` waits for the work.
   * @example
   * for await (const { gained } of partitions(zk, '/shards', { parts, id }).assignments({ signal }))
   *   for (const partition of gained) void work(partition.name, partition.signal);
   */
  assignments(options: LoopOptions & RunOptions = {}): AsyncGenerator<Assignment, void> {
    const { signal } = checked('assignments', options, { ...loopChecks, ...runChecks });
    return endOnAbort(options, limitBodies(this.#zk, this.path, options, this.#assignments(signal)));
  }

  /**
   * Joins the group, and calls `work` for each partition that this member gains, until `signal` aborts. A partition
   * moves to another member only after its `work` has ended. If `work` throws, it is retried with backoff.
   * @example
   * await partitions(zk, '/shards', { parts, id }).run((part) => follow(part.name, part.signal), { signal });
   */
  async run(work: (partition: Partition) => unknown, options: PartitionRunOptions = {}): Promise<void> {
    const { signal } = checked('run', options, partitionRunChecks);
    checkOptions('run', { work: work ?? null }, { work: kinds.callback });
    const tasks = new WeakMap<Partition, Promise<void>>();
    const assignments = this.#assignments(signal, (partition) => tasks.get(partition));
    for await (const { gained } of endOnAbort(options, assignments)) {
      for (const partition of gained) tasks.set(partition, workOn(this.#zk, partition, work, options));
    }
  }

  async *#assignments(signal: AbortSignal | undefined, stopped?: Stopped): AsyncGenerator<Assignment, void> {
    const { acl, id } = this.#options;
    using stop = linkedTo(signal);
    const members = group(this.#zk, join(this.path, 'members'), { acl });
    const member = await members.join(id, null, { signal });
    const fail = (error: unknown): void => stop.abort(error);
    // Without its node, this member would never get a partition again.
    member.untilEnded(stop.signal).catch(fail);
    const coordinating = this.#coordinate(stop.signal).catch(fail);
    try {
      yield* this.#follow(stop.signal, fail, stopped);
    } finally {
      stop.abort();
      const leaving = member.close().catch((error: unknown) => {
        warn(`cannot delete ${member.path}, so its partitions have no worker until this client closes`, error);
      });
      await awaitCleanup(this.#zk, Promise.all([coordinating, leaving]), signal);
    }
  }

  // Member role: lock and release partitions as the assignment changes

  async *#follow(
    signal: AbortSignal,
    fail: (error: unknown) => void,
    stopped?: Stopped,
  ): AsyncGenerator<Assignment, void> {
    using waiter = new Waiter(this.#zk, this.path, signal);
    const held = new Map<string, OwnPart>();
    /** Partitions whose locks we wait for. */
    const waiting = new Map<string, AbortController>();
    const arrived: OwnPart[] = [];
    let ended: OwnPart[] = [];
    const release = async (part: OwnPart): Promise<void> => {
      part.over.abort(new LostError(part.lock.path, 'released'));
      await stopped?.(part);
      await awaitCleanup(this.#zk, part.lock.release(), signal).catch(ignoreReadOnly);
    };
    try {
      for (;;) {
        const wanted = await this.#mine(waiter);
        for (const [name, controller] of [...waiting]) {
          if (wanted.has(name)) continue;
          waiting.delete(name);
          controller.abort();
        }
        const arrivedNames = new Set(arrived.map(({ name }) => name));
        const isOver = (part: OwnPart): boolean => !wanted.has(part.name) || part.signal.aborted;
        // A partition can be lost or reassigned between the arrival of its lock and this point.
        ended = [...held.values(), ...arrived].filter(isOver);
        for (const name of wanted) {
          if (held.has(name) || waiting.has(name) || arrivedNames.has(name)) continue;
          this.#waitFor(name, waiting, arrived, { waiter, fail });
        }
        const lost = ended.map(({ name }) => name).filter((name) => held.has(name));
        const gained = arrived.splice(0).filter((part) => !ended.includes(part));
        for (const part of gained) held.set(part.name, part);
        for (const { name, lock: each, over } of ended) {
          held.delete(name);
          over.abort(new LostError(each.path, 'released', 'the partition was reassigned'));
        }
        if (gained.length > 0 || lost.length > 0) yield { gained, lost, parts: new Map(held) };
        // The caller has requested the next assignment, so it has stopped working on the lost partitions.
        await abortable(Promise.all(ended.map(release)), signal);
        if (arrived.length === 0 && ended.length === 0) await waiter.wait();
      }
    } finally {
      for (const controller of waiting.values()) controller.abort();
      await Promise.allSettled([...held.values(), ...arrived, ...ended].map(release));
    }
  }

  #waitFor(
    name: string,
    waiting: Map<string, AbortController>,
    arrived: OwnPart[],
    { waiter, fail }: { readonly waiter: Waiter; readonly fail: (error: unknown) => void },
  ): void {
    const controller = linkedTo(waiter.signal);
    waiting.set(name, controller);
    const { signal } = controller;
    const { acl, id, onSuspend } = this.#options;
    lock(this.#zk, join(join(this.path, 'locks'), encodeURIComponent(name)), { acl, id, onSuspend })
      .acquire({ signal })
      .then((held) => {
        if (signal.aborted) return held.abandon();
        waiting.delete(name);
        const over = linkedTo(held.signal);
        onAbort(over.signal, waiter.notify);
        arrived.push({ name, signal: over.signal, lock: held, over });
        waiter.notify();
      })
      .catch((error: unknown) => {
        if (waiting.get(name) === controller) waiting.delete(name);
        if (signal.aborted) return;
        // A lost lock is requested again after the assignment is reread. Other errors are permanent.
        if (error instanceof LostError) waiter.notify();
        else fail(error);
      })
      .finally(() => controller[Symbol.dispose]());
  }

  /** The partitions that are assigned to this member. */
  async #mine(waiter: Waiter): Promise<ReadonlySet<string>> {
    const map = (await this.#assignment.watch(waiter))?.map ?? {};
    return new Set(Object.keys(map).filter((name) => map[name] === this.#options.id));
  }

  // Coordinator role: the elected member writes the assignment

  async #coordinate(signal: AbortSignal): Promise<void> {
    const { acl, id, onSuspend } = this.#options;
    const race = election(this.#zk, join(this.path, 'coordinator'), { id, acl, onSuspend });
    for await (const term of race.terms({ signal })) {
      try {
        using over = linkedTo(signal, term.signal);
        await this.#assignWhile(term, over.signal).finally(() => over.abort());
      } catch (error) {
        // If we lost leadership, ignore the error and campaign again; the next coordinator takes over.
        if (await term.verify()) throw error;
      }
    }
  }

  async #assignWhile(term: Term, signal: AbortSignal): Promise<void> {
    const { acl, settleDelay = defaultSettleMs } = this.#options;
    using stop = linkedTo(signal);
    using waiter = new Waiter(this.#zk, this.path, stop.signal);
    let ids: readonly string[] = [];
    let hasGroupChanged = false;
    const watchGroup = async (): Promise<void> => {
      const workers = group(this.#zk, join(this.path, 'members'), { acl });
      // A coordinator that waited for access would leave the partitions of a dead member without a worker.
      for await (const { members } of Group.changesUntilDenied(workers, signal)) {
        ids = members.map((each) => each.id);
        hasGroupChanged = true;
        waiter.notify();
      }
    };
    watchGroup().catch((error: unknown) => stop.abort(error));
    for (;;) {
      // Members stop without an assignment, and a restored one may name members that have left.
      const stored = await this.#assignment.watch(waiter);
      const isDue = hasGroupChanged || !this.#assignment.isLatest(stored);
      if (!isDue || ids.length === 0) {
        await waiter.wait();
        continue;
      }
      await pause(this.#zk, settleDelay, waiter.signal);
      hasGroupChanged = false;
      const members = ids;
      if (members.length === 0) continue;
      await this.#assignment.write(term, (old) => divide(this.#options.parts, members, old), waiter.signal);
    }
  }
}

/** Divides partitions, such as shards or topics, evenly among the running processes. Each has one owner at a time. */
export const partitions = (zk: Client, path: string, options: PartitionOptions): Partitions =>
  new Partitions(zk, path, options);
