// The waiting line behind lock, read/write lock, semaphore and election. Each contender has a sequential node and watches
// only its predecessor. It is our turn when the list of children has our node, under the session that created it, and
// nobody before it.

import { ZkError } from '@corral/client/core';
import type { Client } from '@corral/client/core';
import { namesIn } from './children.ts';
import { LostError } from './errors.ts';
import type { Hold, HoldOptions } from './hold.ts';
import { identityOf, readContender } from './identity.ts';
import type { Contender, IdentityOptions } from './identity.ts';
import type { LineNames } from './names.ts';
import { abandon, createOwn } from './own-node.ts';
import type { OwnNode } from './own-node.ts';
import type { AclOption } from './parents.ts';
import { join } from './paths.ts';
import { inOrder, sequenceMax, sequenceOf } from './sequence.ts';
import type { Ranked } from './sequence.ts';
import { patient } from './timeouts.ts';
import { Vigil, abortable } from './waiter.ts';

/** Options of recipes whose contenders wait in line. */
export interface LineOptions extends HoldOptions, IdentityOptions, AclOption {}

export interface LineSpec<H extends Hold = Hold> extends LineOptions {
  readonly dir: string;
  readonly names: LineNames;
  /** Returns the contender to wait for, given the line and one's own index. By default, the predecessor. */
  readonly blocker?: (line: readonly Ranked[], mine: number) => Ranked | undefined;
  /** Creates the hold for the caller. */
  readonly hold: (zk: Client, own: OwnNode) => H;
}

const directlyInFront = (line: readonly Ranked[], mine: number): Ranked | undefined => line[mine - 1];

/** Our place in the line. */
interface Place<H extends Hold> {
  readonly own: OwnNode;
  readonly hold: H;
  /** The line, requested together with the create. */
  readonly names: Promise<readonly string[]>;
}

/** Waits for our turn. Joining the line takes no longer than one call; the wait itself outlasts an outage. */
export async function takeTurn<H extends Hold>(client: Client, spec: LineSpec<H>, signal?: AbortSignal): Promise<H> {
  const zk = patient(client);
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
    // Our place is lost with its session, or may be. Give it up and start again at the end of the line.
    place.hold.abandon();
  }
}

/** Takes the turn if nobody is in front. Otherwise leaves the line and returns null. */
export async function tryTurn<H extends Hold>(zk: Client, spec: LineSpec<H>, signal?: AbortSignal): Promise<H | null> {
  for (;;) {
    const { own, hold, names } = await enter(zk, spec, signal);
    try {
      const where = await whereIs(zk, spec, own, names, signal);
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

/** Joins the line at its end. */
async function enter<H extends Hold>(zk: Client, spec: LineSpec<H>, signal?: AbortSignal): Promise<Place<H>> {
  const { dir, names, acl, hold } = spec;
  const data = JSON.stringify(identityOf(zk, spec));
  const creating = createOwn(zk, { dir, base: names.own, data, mode: 'ephemeralSequential', acl }, signal);
  // The session processes this right after the create, so an uncontended lock takes one round trip.
  const listing = namesIn(patient(zk), dir, signal);
  listing.catch(() => undefined); // handled later, or irrelevant because the create failed
  const own = await creating;
  if (sequenceOf(own.name, names.own) === sequenceMax) {
    abandon(zk, own);
    throw new Error(`${dir}: its sequence numbers are used up; delete it while nobody is in line, and it starts again`);
  }
  return { own, hold: hold(zk, own), names: listing };
}

/** Waits for our turn. False when our place was lost with its session. */
async function waitForTurn<H extends Hold>(
  zk: Client,
  spec: LineSpec<H>,
  { own, hold, names }: Place<H>,
  signal?: AbortSignal,
): Promise<boolean> {
  const listed = await names;
  signal?.throwIfAborted();
  // A contender who is alone in the line needs no vigil. The hold checks the session.
  if (listed.length === 1 && listed[0] === own.name) return hold.confirmSeen();
  using vigil = new Vigil(zk, own.path, signal);
  for (let known: Promise<readonly string[]> | null = names; ; known = null) {
    const where = await whereIs(zk, spec, own, known, vigil.signal);
    if (where === 'gone') return false;
    if (where.blocker === undefined) return hold.confirmSeen();
    await untilRung(zk, join(spec.dir, where.blocker.name), vigil);
  }
}

/**
 * Finds our place. `gone`: our session has expired, and our node is about to disappear if it has not yet. A list without
 * our node is outdated and read again.
 */
async function whereIs(
  zk: Client,
  spec: LineSpec,
  own: OwnNode,
  known: Promise<readonly string[]> | null,
  signal?: AbortSignal,
): Promise<{ readonly blocker: Ranked | undefined } | 'gone'> {
  let names = await known;
  if (names?.includes(own.name) !== true) names = await namesIn(zk, spec.dir, signal);
  const line = inOrder(names, spec.names.bases);
  const mine = line.findIndex(({ name }) => name === own.name);
  if (zk.session?.id !== own.session) return 'gone';
  if (mine < 0) throw new LostError(own.path, 'deleted', 'its node was deleted while it waited');
  return { blocker: (spec.blocker ?? directlyInFront)(line, mine) };
}

/** Waits until something happens to a node or to our session. The caller then checks the line again. */
async function untilRung(zk: Client, path: string, vigil: Vigil): Promise<void> {
  try {
    // Reading sets the watch only if the node is there: `exists` would leave one behind on a node that never returns.
    await zk.get(path, { watch: vigil.ring, signal: vigil.signal });
  } catch (error) {
    if (ZkError.is(error, 'NoNode')) return;
    throw error;
  }
  await vigil.rung();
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
