// Contenders that wait, try and give up, in one queue.

import { Line, nodesOf } from '../../../contracts/line.ts';
import { isHeld, Resource } from '../../../contracts/resource.ts';
import { isUndisturbed, withinSlack } from '../../../contracts/timing.ts';
import { disconnects, sessionEnds } from '../../../run/actor.ts';
import type { Actor, Errors } from '../../../run/actor.ts';
import { limitReason } from '../../../run/race.ts';
import type { Run, Scenario } from '../../../run/run.ts';
import { hasNodes, holdAfterwards, instancesOf, lineErrors, noticesLoss, release } from './holding.ts';
import { capacity, lockOptions } from './kinds.ts';
import type { Kind, Taken, Way } from './kinds.ts';
import { atEachRequest, mishaps } from './mishaps.ts';
import type { Mishap } from './mishaps.ts';

interface Contender {
  readonly actor: Actor;
  readonly id: string;
  readonly way: Way;
  readonly method: 'acquire' | 'tryAcquire' | 'acquire with a limit';
  readonly workMs: number;
  readonly limit?: AbortController;
}

/** By then, an undisturbed contender has joined the queue. */
const joiningMs = 100;

export class Contention {
  readonly resource: Resource;
  readonly #run: Run;
  readonly #line: Line;
  readonly #holders = new Map<Contender, Taken>();

  constructor(run: Run) {
    this.#run = run;
    this.resource = new Resource(run, capacity);
    this.#line = new Line(run, capacity);
  }

  async contend(contender: Contender): Promise<void> {
    const run = this.#run;
    const { actor, id, way, workMs } = contender;
    const place = this.#line.arrive(actor, id, way.share);
    const held = await this.#acquire(contender);
    if (held === null) this.#line.refuse(place);
    if (held) {
      this.#line.acquire(place);
      this.#checkExclusion(contender, held);
      const hasNoMore = nodesOf(run, id, way.nodes.prefix).length <= way.nodes.count;
      run.check(hasNoMore || actor.had(...sessionEnds), 'a retry takes nothing twice');
      await noticesLoss(run, id, way, held);
      await this.resource.use(actor, held, way.share, workMs);
      await noticesLoss(run, id, way, held);
      this.#holders.delete(contender);
      const isReleased = await release(run, actor, held);
      const mayRemain = !isReleased || actor.had(...sessionEnds) || !run.isServing;
      run.check(mayRemain || nodesOf(run, id, way.nodes.prefix).length === 0, 'a release deletes the nodes');
    }
    this.#line.leave(place);
    if (!held)
      await withinSlack(run, () => nodesOf(run, id).length === 0, 'a contender that gives up removes its node');
  }

  async #acquire({ actor, way, method, limit = new AbortController() }: Contender): Promise<Taken | null | undefined> {
    const run = this.#run;
    const signal = AbortSignal.any([actor.signal, limit.signal]);
    let abortedAt = signal.aborted ? run.clock.now() : Infinity;
    // An event may land just as the clock moves on to its next timer.
    signal.addEventListener('abort', () => run.clock.after(0, () => (abortedAt = run.clock.now())));
    if (method === 'acquire with a limit') run.clock.after(run.pick(1, 5, 20, 50), () => limit.abort(limitReason));

    let isWaiting = false;
    // After a staged loss or expiry, the first create may still be unanswered.
    run.clock.after(joiningMs, () => (isWaiting = isUndisturbed(run) && !actor.had('lost response', 'expiry')));
    const errors: Errors = {
      ...lineErrors(run),
      Limit: 'always',
      Aborted: () => signal.aborted,
      // The wait outlasts outages, expired sessions and read-only servers.
      Lost: method === 'tryAcquire' ? ['deleted path', 'changed ACL', ...sessionEnds] : ['deleted path', 'changed ACL'],
      OperationTimeout: () => !isWaiting && actor.had('outage'),
      ThrottledOp: () => !isWaiting && actor.had('outage'),
      NotReadOnly: () => !isWaiting && actor.had('read-only'),
    };
    const acquire = (): Promise<Taken | null> =>
      method === 'tryAcquire' && way.tryAcquire ? way.tryAcquire({ signal }) : way.acquire({ signal });
    const { value } = await actor.call('acquire', acquire, errors);
    run.check(run.clock.now() <= abortedAt, 'an aborted acquire ends at once');
    return value;
  }

  /** Unlike the contract of a resource, this knows the nodes, so no event excuses it. */
  #checkExclusion(contender: Contender, held: Taken): void {
    const run = this.#run;
    this.#holders.set(contender, held);
    if (this.#holders.size === 1 || !run.isServing) return;
    const certain = [...this.#holders].filter(([{ id, way }, each]) => isHeld(each) && hasNodes(run, id, way));
    const taken = certain.reduce((sum, [{ way }]) => sum + way.share, 0);
    run.check(taken <= capacity, 'holders whose nodes exist exclude each other');
  }
}

export const contention =
  (kind: Kind): Scenario =>
  async (run) => {
    const options = lockOptions(run);
    const all = new Contention(run);
    const instance = instancesOf(run, kind, options);
    // The last outlasts the call timeout, which does not limit a wait.
    const firstMs = run.pick(30, 30, 200, 200, 200, 200, 17_000);
    await run.together(4, async (actor, copy) => {
      if (copy > 0) await run.clock.sleep(run.pick(0, 15 * copy, 15 * copy, 40 * copy));
      const id = copy < 2 ? actor.name : `${actor.name}${copy}`;
      const ways = copy < 2 ? instance(actor) : kind(actor.zk, { ...options, id });
      const method = run.pick('acquire', 'acquire', 'acquire', 'tryAcquire', 'acquire with a limit');
      const workMs = copy === 0 ? firstMs : run.pick(0, 5, 30, 200, 200);
      await all.contend({ actor, id, way: run.pick(...ways), method, workMs });
    });
    await holdAfterwards(run, instance, all.resource);
  };

/** The listing of a long queue, and a waiter in it whose node is deleted. */
export const deletedWaiter =
  (kind: Kind): Scenario =>
  async (run) => {
    const options = lockOptions(run);
    const instance = instancesOf(run, kind, options);
    const [owner] = run.actors;
    const [first] = instance(owner);
    const { value: held } = await owner.call('acquire', () => first.acquire({ signal: owner.signal }));
    if (!held) return await holdAfterwards(run, instance);
    const ids = ['w0', 'w1', 'w2'];
    const victim = run.pick(...ids);
    const order: string[] = [];
    let isDeleted = false;
    const waiting = run.together(ids.length, async (actor, copy) => {
      await run.clock.sleep(40 * copy);
      const id = ids[copy];
      const acquire = (): Promise<Taken> => kind(actor.zk, { ...options, id })[0].acquire({ signal: actor.signal });
      const { value } = await actor.call('acquire', acquire);
      if (!value) return;
      order.push(id);
      // A node that is deleted before its creation is confirmed looks as if it was never created.
      run.check(id !== victim || !isDeleted || actor.had(...disconnects), 'a deleted waiter does not acquire');
      await release(run, actor, value);
    });
    await run.clock.sleep(160);
    const { value: listed } = await owner.call('list', () => first.list({ signal: owner.signal }));
    const expected = first.nodes.count === 1 ? ['a', ...ids] : Array<string>(first.nodes.count).fill('a');
    if (isUndisturbed(run))
      run.check(listed?.map(({ id }) => id).join() === expected.join(), 'contenders are in order');

    for (const actor of run.actors) actor.meet('deleted path');
    const [path] = run.isServing && !held.signal.aborted ? nodesOf(run, victim) : [];
    if (path !== undefined) await run.operate((zk) => zk.deleteTree(path));
    await run.clock.sleep(30);
    isDeleted = path !== undefined && !order.includes(victim) && run.isServing && hasNodes(run, 'a', first);
    await release(run, owner, held);
    await waiting;
    if (isUndisturbed(run))
      run.check(order.join() === ids.filter((id) => id !== victim).join(), 'the other waiters keep their order');
    await holdAfterwards(run, instance);
  };

/** One mishap meets each request of a contender in turn, from its acquire to its release. */
export const interrupted =
  (kind: Kind): Scenario =>
  async (run) => {
    const [actor, rival] = run.actors;
    const options = lockOptions(run);
    const all = new Contention(run);
    const rivals: Promise<void>[] = [];
    let id = '';
    function startRival(workMs: number): void {
      const rivalId = `b${id}-${rivals.length}`;
      const [way] = kind(rival.zk, { ...options, id: rivalId });
      rivals.push(all.contend({ actor: rival, id: rivalId, way, method: 'acquire', workMs }));
    }
    const isOvertaken: Mishap = () => ({
      async do() {
        actor.meet('deleted path');
        for (const path of nodesOf(run, id)) await run.operate((zk) => zk.deleteTree(path));
        startRival(60);
        await run.clock.sleep(40);
      },
    });
    const mishap = run.pick(...mishaps, isOvertaken);
    const waits = mishap !== isOvertaken && run.pick(false, false, true);
    await atEachRequest(run, actor, mishap, async (limit, nth) => {
      id = `a${nth}`;
      if (waits) {
        startRival(30);
        await run.clock.sleep(15);
      }
      const way = run.pick(...kind(actor.zk, { ...options, id }));
      const method = run.pick('acquire', 'acquire', 'tryAcquire');
      await all.contend({ actor, id, way, method, workMs: 0, limit });
      await Promise.all(rivals);
    });
    await holdAfterwards(run, instancesOf(run, kind, options), all.resource);
    await Promise.all(rivals);
  };
