// The wait queue of locks, semaphores and elections. Each contender creates an ephemeral sequential node and watches
// only its predecessor. It acquires when no node blocks its own, and the session that created the node is still
// current.

import { ZkError } from '@corral/client/core';
import type { Client } from '@corral/client/core';
import { namesIn } from './children.ts';
import { LostError } from './errors.ts';
import type { Hold, HoldOptions } from './hold.ts';
import { identityOf, readContender } from './identity.ts';
import type { Contender, IdentityOptions } from './identity.ts';
import type { ContenderNames } from './names.ts';
import { abandon, createOwn } from './own-node.ts';
import type { OwnNode } from './own-node.ts';
import type { AclOption } from './parents.ts';
import { join } from './paths.ts';
import { inOrder, sequenceMax, sequenceOf } from './sequence.ts';
import type { Ranked } from './sequence.ts';
import { withoutTimeout } from './timeouts.ts';
import { Waiter, abortable } from './waiter.ts';

/** Common options of locks, semaphores, elections and double barriers. */
export interface LineOptions extends HoldOptions, IdentityOptions, AclOption {}

export interface WaitQueueSpec<H extends Hold = Hold> extends LineOptions {
  readonly dir: string;
  readonly names: ContenderNames;
  /** Returns the contender to wait for, given all contenders and our index. Defaults to the predecessor. */
  readonly blocker?: (line: readonly Ranked[], mine: number) => Ranked | undefined;
  /** Wraps our node in the object that the caller gets on acquiring, such as a HeldLock. */
  readonly hold: (zk: Client, own: OwnNode) => H;
}

const predecessor = (line: readonly Ranked[], mine: number): Ranked | undefined => line[mine - 1];

/** Our entry in the wait queue. */
interface Entry<H extends Hold> {
  readonly own: OwnNode;
  readonly hold: H;
  /** The list of contenders, requested right after the create. */
  readonly names: Promise<readonly string[]>;
}

/** Joins the queue and waits to acquire. Joining is limited by `callTimeout`; waiting survives an outage. */
export async function acquireInOrder<H extends Hold>(
  client: Client,
  spec: WaitQueueSpec<H>,
  signal?: AbortSignal,
): Promise<H> {
  const zk = withoutTimeout(client);
  for (let entering = client; ; entering = zk) {
    const place = await enter(entering, spec, signal);
    try {
      const isOurTurn = await waitForTurn(zk, spec, place, signal);
      signal?.throwIfAborted();
      if (isOurTurn) return place.hold;
    } catch (error) {
      place.hold.abandon();
      throw error;
    }
    // The session has expired, or may have. Drop our node and rejoin at the end of the queue.
    place.hold.abandon();
  }
}

/** Acquires if no contender blocks us. Otherwise leaves the queue and returns null. */
export async function tryAcquireInOrder<H extends Hold>(
  zk: Client,
  spec: WaitQueueSpec<H>,
  signal?: AbortSignal,
): Promise<H | null> {
  for (;;) {
    const { own, hold, names } = await enter(zk, spec, signal);
    try {
      const where = await findBlocker(zk, spec, own, names, signal);
      signal?.throwIfAborted();
      if (where !== 'gone' && where.blocker !== undefined) {
        await abortable(hold.release(), signal);
        return null;
      }
      if (where !== 'gone' && hold.confirmSeen()) return hold;
    } catch (error) {
      hold.abandon();
      throw error;
    }
    hold.abandon();
  }
}

/** Creates our node at the end of the queue. */
async function enter<H extends Hold>(zk: Client, spec: WaitQueueSpec<H>, signal?: AbortSignal): Promise<Entry<H>> {
  const { dir, names, acl, hold } = spec;
  const data = JSON.stringify(identityOf(zk, spec));
  const creating = createOwn(zk, { dir, base: names.own, data, mode: 'ephemeralSequential', acl }, signal);
  // Pipeline getChildren behind the create, so that an uncontended lock takes one round trip.
  const listing = namesIn(withoutTimeout(zk), dir, signal);
  listing.catch(() => undefined); // a getChildren error is handled later, unless the create fails
  const own = await creating;
  if (sequenceOf(own.name, names.own) === sequenceMax) {
    abandon(zk, own);
    throw new Error(`${dir}: its sequence numbers are used up; delete it while it has no contenders to reset them`);
  }
  return { own, hold: hold(zk, own), names: listing };
}

/** Waits until no contender blocks us. Returns false if the session expired. */
async function waitForTurn<H extends Hold>(
  zk: Client,
  spec: WaitQueueSpec<H>,
  { own, hold, names }: Entry<H>,
  signal?: AbortSignal,
): Promise<boolean> {
  const listed = await names;
  signal?.throwIfAborted();
  // Fast path: our node is the only contender, so acquire at once. `confirmSeen` checks the session.
  if (listed.length === 1 && listed[0] === own.name) return hold.confirmSeen();
  using waiter = new Waiter(zk, own.path, signal);
  for (let known: Promise<readonly string[]> | null = names; ; known = null) {
    const where = await findBlocker(zk, spec, own, known, waiter.signal);
    if (where === 'gone') return false;
    if (where.blocker === undefined) return hold.confirmSeen();
    await waitForChange(zk, join(spec.dir, where.blocker.name), waiter);
  }
}

/**
 * Finds the contender that blocks us. `gone` means that our session has expired. A list without our node is stale, and
 * is read again.
 */
async function findBlocker(
  zk: Client,
  spec: WaitQueueSpec,
  own: OwnNode,
  known: Promise<readonly string[]> | null,
  signal?: AbortSignal,
): Promise<{ readonly blocker: Ranked | undefined } | 'gone'> {
  let names = await known;
  if (names?.includes(own.name) !== true) names = await namesIn(zk, spec.dir, signal);
  const line = inOrder(names, spec.names.bases);
  const mine = line.findIndex(({ name }) => name === own.name);
  if (zk.session?.id !== own.session) return 'gone';
  if (mine < 0) throw new LostError(own.path, 'deleted', 'the contender node was deleted while it waited');
  return { blocker: (spec.blocker ?? predecessor)(line, mine) };
}

/** Waits until the node changes or a new session begins. */
async function waitForChange(zk: Client, path: string, waiter: Waiter): Promise<void> {
  try {
    // Use `get`: `exists` would leak a watch if the node is already gone.
    await zk.get(path, { watch: waiter.notify, signal: waiter.signal });
  } catch (error) {
    if (ZkError.is(error, 'NoNode')) return;
    throw error;
  }
  await waiter.wait();
}

/** Reads all contenders, the holder first. */
export async function contendersOf(
  zk: Client,
  dir: string,
  bases: readonly string[],
  signal?: AbortSignal,
): Promise<Contender[]> {
  const line = inOrder(await namesIn(zk, dir, signal), bases);
  const read = async ({ name }: Ranked): Promise<Contender | null> => {
    try {
      return readContender(name, (await zk.get(join(dir, name), { signal })).data);
    } catch (error) {
      if (ZkError.is(error, 'NoNode')) return null;
      throw error;
    }
  };
  return (await Promise.all(line.map(read))).filter((contender) => contender !== null);
}
