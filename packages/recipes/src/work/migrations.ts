// Migrations of the tree: steps that are applied once and in order. Each step leaves a hash of its operations, so that a
// later change of the step is noticed.

import { kinds } from '@corral/client/core';
import type { Client, CreateOptions, DataInput, Multi, VersionOptions } from '@corral/client/core';
import { addToDrain } from '../kernel/client-internals.ts';
import { namesIn } from '../kernel/children.ts';
import { copyOf } from '../kernel/data.ts';
import { ConflictError } from '../kernel/errors.ts';
import { whileHolding } from '../kernel/hold.ts';
import { builtin } from '../kernel/identity.ts';
import { aclChecks, checkRecipe } from '../kernel/options.ts';
import type { Checks } from '../kernel/options.ts';
import type { AclOption, CallSignal } from '../kernel/parents.ts';
import { childName, join } from '../kernel/paths.ts';
import { retry } from '../kernel/retry.ts';
import { withRetries } from '../kernel/scopes.ts';
import { runCallback, runChecks } from '../kernel/stop.ts';
import type { RunOptions } from '../kernel/stop.ts';
import { isRace } from '../kernel/transient.ts';
import { lock, whileHeld } from '../locks/lock.ts';
import type { HeldLock } from '../locks/lock.ts';

import type NodeCrypto from 'node:crypto';

/** Operations of a migration step. */
export interface StepBuilder {
  /** Creates a node. */
  create(path: string, data?: DataInput, options?: CreateOptions): StepBuilder;
  /** Replaces the data of a node. */
  set(path: string, data: DataInput, options?: VersionOptions): StepBuilder;
  /** Deletes a node. */
  delete(path: string, options?: VersionOptions): StepBuilder;
  /** Makes the migration fail unless the node exists and has this version. */
  check(path: string, version: number | 'any'): StepBuilder;
}
/** One step of a migration, see `step`. */
export interface MigrationStep {
  /** Name of the step, unique in its migration. */
  readonly id: string;
  /** Adds the operations of the step. */
  readonly build: (tx: StepBuilder) => unknown;
}

/** Options of `migrate`. `acl` applies to the records of the migration, not to the nodes of its steps. */
export interface MigrateOptions extends AclOption, RunOptions {
  /**
   * Path below which migrations are recorded.
   * @default '/migrations'
   */
  readonly base?: string | undefined;
  /**
   * If true, returns the pending steps without applying them.
   * @default false
   */
  readonly dryRun?: boolean | undefined;
}

/** Result of `migrate`. */
export interface Migration {
  /** Ids of the steps that were applied, or are pending in a dry run. */
  readonly steps: readonly string[];
  /** Descriptions of the operations of the migration steps, such as `create /shop`. */
  readonly changes: readonly string[];
}

interface Recorded {
  readonly id: string;
  readonly hash: string;
  readonly changes: readonly string[];
  readonly apply: (tx: Multi) => void;
}

const known: Checks<MigrateOptions> = { ...runChecks, ...aclChecks, base: kinds.text, dryRun: kinds.boolean };

const prefix = 'meta-';
const digits = 10;

/**
 * Defines a step of a migration.
 * @param id unique in the migration; do not change it, or the operations, once the step was applied
 */
export const step = (id: string, build: MigrationStep['build']): MigrationStep => ({ id, build });

/**
 * Applies the steps that were not applied yet, all in one transaction. Any number of processes may call it at the same time.
 * @param name name of the migration
 * @param steps all steps so far, in order; append new ones
 * @throws ConflictError when a step that was applied has changed, or the tree has steps that are not in the list
 * @example
 * await migrate(zk, 'shop', [
 *   step('orders', (tx) => tx.create('/shop', '').create('/shop/orders', '')),
 *   step('archive', (tx) => tx.create('/shop/archive', '')),
 * ]);
 */
export async function migrate(
  zk: Client,
  name: string,
  steps: readonly MigrationStep[],
  options: MigrateOptions = {},
): Promise<Migration> {
  checkRecipe('migrate', { zk, path: '/', options }, known);
  // Refuses a client that is too old before the work begins, whose rejection nobody would handle.
  const scope = withRetries(zk);
  // The hashes of the steps are computed outside the event loop, which a drain would take for idleness.
  return await addToDrain(scope, 'anything', lockAndApply(zk, name, steps, options));
}

async function lockAndApply(
  zk: Client,
  name: string,
  steps: readonly MigrationStep[],
  options: MigrateOptions,
): Promise<Migration> {
  const { base = '/migrations', acl = 'open', signal } = options;
  const dir = join(base, childName('a migration', name));
  const ids = new Set<string>();
  for (const { id } of steps) {
    if (ids.has(id)) throw new RangeError(`invalid migration: two steps have the id ${id}`);
    ids.add(id);
  }
  signal?.throwIfAborted();
  const recorded = await runCallback(zk, dir, options, () => Promise.all(steps.map(record)));
  if (options.dryRun === true) return describe(await missing(withRetries(zk), dir, recorded, signal));
  const mutex = lock(zk, join(dir, 'lock'), { acl });
  return await whileHeld(zk, mutex, (held) => apply(withRetries(zk), dir, recorded, held, { acl, signal }), { signal });
}

async function apply(
  zk: Client,
  dir: string,
  steps: readonly Recorded[],
  held: HeldLock,
  { acl = 'open', signal }: AclOption & CallSignal,
): Promise<Migration> {
  const todo = await missing(zk, dir, steps, signal);
  const first = steps.length - todo.length;
  if (todo.length === 0) return describe(todo);
  const commit = async (): Promise<void> => {
    const tx = zk.multi();
    todo.forEach(({ hash, apply: addTo }, at) => {
      addTo(tx);
      tx.create(join(dir, metaName(first + at)), hash, { acl });
    });
    await whileHolding(held, tx).commit({ signal });
  };
  try {
    await retry(zk, commit, signal);
  } catch (error) {
    // A retry fails if the first attempt was committed. The records show that, and the lock shows that they are ours.
    if (!isRace(error) || (await missing(zk, dir, steps, signal)).length > 0) throw error;
    if (!(await held.verify())) held.throwIfLost();
  }
  return describe(todo);
}

/** The steps that were not applied yet. */
async function missing(zk: Client, dir: string, steps: readonly Recorded[], signal?: AbortSignal): Promise<Recorded[]> {
  const hashes = await hashesIn(zk, dir, signal);
  if (hashes.length > steps.length) {
    throw new ConflictError(
      `${dir} has ${hashes.length} applied steps, but this program has only ${steps.length}: the program is older than the data`,
    );
  }
  hashes.forEach((hash, at) => {
    if (hash !== steps[at].hash)
      throw new ConflictError(`step ${steps[at].id} of ${dir} has changed since it was applied`);
  });
  return steps.slice(hashes.length);
}

async function hashesIn(zk: Client, dir: string, signal?: AbortSignal): Promise<string[]> {
  const names = (await namesIn(zk, dir, signal)).filter((child) => child.startsWith(prefix)).sort();
  const gap = names.findIndex((child, at) => child !== metaName(at));
  if (gap >= 0)
    throw new ConflictError(`${join(dir, metaName(gap))} was deleted, but later steps are recorded: restore it`);
  return await Promise.all(names.map((child) => zk.getText(join(dir, child), { signal })));
}

const metaName = (index: number): string => prefix + String(index).padStart(digits, '0');

const describe = (steps: readonly Recorded[]): Migration => ({
  steps: steps.map(({ id }) => id),
  changes: steps.flatMap(({ changes }) => changes),
});

/** Runs a step with a builder that records its operations. */
async function record({ id, build }: MigrationStep): Promise<Recorded> {
  const calls: ((tx: Multi) => unknown)[] = [];
  const facts: unknown[] = [id];
  const changes: string[] = [];
  const add = (fact: readonly unknown[], change: string, call: (tx: Multi) => unknown): StepBuilder => {
    facts.push(fact.map((part) => (part instanceof Uint8Array ? [...part] : part)));
    changes.push(change);
    calls.push(call);
    return builder;
  };
  const builder: StepBuilder = {
    create: (path, given = '', options = {}) => {
      const data = copyOf(given);
      return add(['create', path, given, options], `create ${path}`, (tx) => tx.create(path, data, options));
    },
    set: (path, given, options = {}) => {
      const data = copyOf(given);
      return add(['set', path, given, options], `set ${path}`, (tx) => tx.set(path, data, options));
    },
    delete: (path, options = {}) => add(['delete', path, options], `delete ${path}`, (tx) => tx.delete(path, options)),
    check: (path, version) => add(['check', path, version], `check ${path}`, (tx) => tx.check(path, version)),
  };
  // The hash covers what `build` adds before its first `await`. Waiting for the rest brings its error to the caller.
  const [, hash] = await Promise.all([build(builder), sha256(JSON.stringify(facts))]);
  return { id, hash, changes, apply: (tx) => calls.forEach((call) => void call(tx)) };
}

/**
 * SHA-256 in hexadecimal. WebCrypto is only the fallback: it works in a thread pool, and a test with virtual time cannot wait
 * for that.
 */
async function sha256(text: string): Promise<string> {
  const node = builtin<Pick<typeof NodeCrypto, 'createHash'>>('node:crypto');
  if (node !== undefined) return node.createHash('sha256').update(text).digest('hex');
  const digest = new Uint8Array(await crypto.subtle.digest('SHA-256', new TextEncoder().encode(text)));
  return Array.from(digest, (byte) => byte.toString(16).padStart(2, '0')).join('');
}
