// Turns the steps of a plan into operations, in an order that is safe for other clients: temporary ACLs, the counters
// of existing parents, the nodes, the final ACLs, and the long advances. It probes the server, but changes nothing.

import { anyVersion, perms, unmatchableAclText } from '@corral/protocol';
import type { Acl } from '@corral/protocol';
import { commonAcl, heldAcl, holdOf, losesReaders } from './acls.ts';
import type { Hold } from './acls.ts';
import { Advances } from './advances.ts';
import type { CounterOptions, Destination } from './advances.ts';
import { batchesOf, packingOf, sizeOf } from './batches.ts';
import type { Packing } from './batches.ts';
import { countChild } from './counters.ts';
import { inTurns } from './goal.ts';
import type { Warning } from './goal.ts';
import { unreadable } from './live-tree.ts';
import type { LiveTree } from './live-tree.ts';
import { moveAdvice } from './move-size.ts';
import { isUnfilled } from './plan.ts';
import type { Plan, Step } from './plan.ts';
import {
  aclPathOf,
  advanceOf,
  emptyNode,
  neededPerms,
  opNameOf,
  readsGuards,
  requestBytes,
  setAclOf,
} from './requests.ts';
import type { Advance, Batch, Operation } from './requests.ts';
import { Rights } from './rights.ts';
import { Trials } from './trials.ts';
import { warningOf } from './warnings.ts';

/** A parent under which other clients cannot create nodes. */
interface Closed {
  /** The counter that it must have when it opens. */
  readonly next: number;
  /** Its held ACL with the create permissions back. */
  readonly reopened: readonly Acl[];
}

export interface Schedule {
  /** Without the counters that are left out. */
  readonly plan: Plan;
  readonly skippedCounters: readonly string[];
  readonly operations: readonly Operation[];
  readonly packing: Packing;
  /** The existing nodes that first get a temporary ACL. */
  readonly held: ReadonlySet<string>;
  readonly closed: ReadonlyMap<string, Closed>;
  readonly warnings: readonly Warning[];
  readonly rights: Rights;
  readonly liftsLimit: boolean;
}

class Scheduler {
  readonly #tree: LiveTree;
  readonly #plan: Plan;
  readonly #rights: Rights;
  readonly #packing: Packing;
  readonly #advances: ReadonlyMap<string, Advance>;
  readonly #creates: ReadonlyMap<string, number>;
  /** The permissions that the steps need on each node, apart from those for its ACL. */
  readonly #needs = new Map<string, number>();
  readonly #aclSteps = new Map<string, Step>();
  readonly #closed = new Map<string, Closed>();
  readonly #stages: Record<'holds' | 'counters' | 'nodes', Operation[]> = { holds: [], counters: [], nodes: [] };
  readonly #finalAcls = new Map<string, Operation>();

  constructor(
    plan: Plan,
    to: Destination,
    advances: ReadonlyMap<string, Advance>,
    creates: ReadonlyMap<string, number>,
  ) {
    this.#tree = to.tree;
    this.#plan = plan;
    this.#rights = to.rights;
    this.#packing = to.packing;
    this.#advances = advances;
    this.#creates = creates;
  }

  async run(): Promise<Pick<Schedule, 'operations' | 'held' | 'closed'>> {
    const { steps, counters, live, goal } = this.#plan;
    const need = (path: string, bits: number): void => void this.#needs.set(path, (this.#needs.get(path) ?? 0) | bits);
    await inTurns(counters.keys(), (path) => need(path, neededPerms.advanceSequence));
    await inTurns(steps, (step) => {
      if (step.op === 'setAcl') this.#aclSteps.set(step.path, step);
      else need(aclPathOf(step), neededPerms[step.op]);
    });
    await inTurns(this.#needs, ([path, needs]) => (live.has(path) ? this.#prepareExisting(path, needs) : undefined));
    await inTurns(steps, async (step) => {
      const { op, path, after } = step;
      if (op === 'create') await this.#create(step);
      else if (op === 'setAcl') this.#finalAcls.set(path, setAclOf(path, after!.acl, step));
      else if (op !== 'advanceSequence') this.#stages.nodes.push({ op, path, node: after ?? emptyNode, step });
    });
    const late = this.#lateAdvances();
    const { holds, counters: early, nodes } = this.#stages;
    const operations = holds.concat(early, nodes, [...this.#finalAcls.values()], late);
    if (goal.mode === 'move') for (const batch of await batchesOf(nodes, this.#packing)) await this.#checkSize(batch);
    else
      await inTurns(operations, (one) =>
        one.op === 'advanceSequence' || this.#fits(one) ? undefined : this.#checkSize([one]),
      );
    return { operations, held: new Set(holds.map(({ path }) => path)), closed: this.#closed };
  }

  /** An open parent must have its counter before its children, or clients could take their names. */
  #isLate(path: string, { method }: Advance): boolean {
    return method === 'closed' || (method === 'open' && !this.#creates.has(path));
  }

  /** The long advances, each followed by the final ACL of its parent. */
  #lateAdvances(): Operation[] {
    const late: Operation[] = [];
    for (const [path, advance] of this.#advances) {
      const from = advance.from + (this.#creates.get(path) ?? 0);
      if (!this.#isLate(path, advance) || from >= advance.to) continue;
      late.push(advanceOf(path, { ...advance, from }));
      if (this.#finalAcls.has(path)) late.push(this.#finalAcls.get(path)!);
      this.#finalAcls.delete(path);
    }
    return late;
  }

  #fits(operation: Operation): boolean {
    return sizeOf(operation, this.#packing.chroot) <= this.#packing.bytesMax;
  }

  async #checkSize(batch: Batch): Promise<void> {
    const bytes = requestBytes(this.#tree, batch);
    if (await this.#tree.accepts(bytes)) return;
    const advice = this.#packing.isAtomic ? `. ${moveAdvice}` : '';
    const message = `a request of ${bytes} bytes exceeds the server's jute.maxbuffer${advice}`;
    throw this.#tree.error('TooLarge', batch.length > 1 ? 'multi' : opNameOf(batch[0]), batch[0].path, message);
  }

  async #prepareExisting(path: string, needs: number): Promise<void> {
    const live = this.#plan.live.get(path)!;
    const step = this.#aclSteps.get(path);
    const hold = step && holdOf(live.acl);
    let acl = hold?.acl ?? live.acl;
    if (step !== undefined) {
      const lacksRights = hold === undefined && !(await this.#rights.allows(acl, needs));
      // Old values must not appear under the new ACL, nor new values under the old one.
      if (lacksRights || losesReaders(acl, step.after!.acl)) {
        acl = commonAcl(acl, step.after!.acl);
        const read = (await this.#rights.allows(acl, perms.read)) ? 0 : perms.read;
        acl = [...acl, ...(await this.#entries(path, acl, needs | perms.admin | read))];
      }
    }
    const advance = this.#advances.get(path);
    const staysClosed = hold?.closedUntil !== undefined && this.#rights.mayAddKey;
    const closedUntil = advance?.method === 'closed' || staysClosed ? advance?.to : undefined;
    if (closedUntil !== undefined || hold !== undefined)
      acl = await this.#held(path, { acl, closedUntil, isUnfilled: isUnfilled(live) }, needs);
    if (acl !== live.acl) this.#stages.holds.push(setAclOf(path, acl));
    if (acl !== live.acl && step === undefined) this.#finalAcls.set(path, setAclOf(path, live.acl));
    if (advance !== undefined && !this.#isLate(path, advance)) this.#stages.counters.push(advanceOf(path, advance));
  }

  async #create(step: Step): Promise<void> {
    const [{ path }, node] = [step, step.after!];
    const needs = this.#needs.get(path) ?? 0;
    // The admin permission would let the writer read, so it takes none on a node that it may not read.
    const lacksRights =
      !(await this.#rights.allows(node.acl, needs)) && (await this.#rights.allows(node.acl, perms.read));
    const advance = this.#advances.get(path);
    const isClosed = advance?.method === 'closed';
    const hold = { acl: node.acl, closedUntil: isClosed ? advance.to : undefined, isUnfilled: false };
    const acl = lacksRights || isClosed ? await this.#held(path, hold, needs) : node.acl;
    const whole: Operation = {
      op: 'create',
      path,
      node: acl === node.acl ? node : { ...node, acl },
      advance: isClosed ? undefined : advance,
      step,
    };
    const isWhole =
      this.#plan.goal.mode === 'move' ||
      this.#fits(whole) ||
      (await this.#tree.accepts(
        requestBytes(this.#tree, whole.advance ? [whole, advanceOf(path, whole.advance)] : [whole]),
      ));
    if (isWhole) this.#stages.nodes.push(whole);
    else {
      // setData has no ACL, so it can carry a larger value than create.
      const empty = {
        ...node,
        data: null,
        acl: await this.#held(path, { ...hold, isUnfilled: true }, needs | perms.write),
      };
      this.#stages.nodes.push({ ...whole, node: empty, step: undefined }, { op: 'setData', path, node, step });
    }
    if (!isWhole || acl !== node.acl) this.#finalAcls.set(path, setAclOf(path, node.acl));
  }

  async #held(path: string, hold: Hold, needs: number): Promise<Acl[]> {
    const isClosed = hold.closedUntil !== undefined;
    const own = (isClosed ? needs & ~neededPerms.advanceSequence : needs) | perms.admin;
    const entries = (await this.#rights.allows(hold.acl, own)) ? [] : await this.#entries(path, hold.acl, own);
    if (!isClosed) return heldAcl(hold, entries);
    const acl = heldAcl(hold, entries);
    const open = holdOf(acl)!.acl;
    const created = (this.#plan.live.get(path)?.sequence ?? 0) + (this.#creates.get(path) ?? 0);
    this.#closed.set(path, {
      next: Math.max(hold.closedUntil, created),
      reopened: open.concat(acl.slice(open.length)),
    });
    return acl.concat(this.#rights.keyEntries(neededPerms.advanceSequence));
  }

  async #entries(path: string, acl: readonly Acl[], needed: number): Promise<Acl[]> {
    const entries = await this.#rights.entries(acl, needed, this.#plan.live.get(path)?.acl ?? acl);
    if (entries !== undefined) return entries;
    const message = 'this node needs a temporary ACL that admits only the writer; log in, in the CLI with --auth';
    throw this.#tree.error('NoAuth', 'setACL', path, message);
  }
}

/** Throws if a setAcl would meet version -1. A run that stopped there could leave a temporary ACL behind. */
async function checkAclVersions(tree: LiveTree, { live }: Plan, operations: readonly Operation[]): Promise<void> {
  const versions = new Map<string, number>();
  await inTurns(operations, ({ op, path }) => {
    if (op === 'delete') versions.set(path, 0);
    if (op !== 'setAcl' || live.get(path) === unreadable) return;
    const version = versions.get(path) ?? live.get(path)?.aversion ?? 0;
    if (version === anyVersion) {
      const when = versions.has(path) ? 'after a temporary change, ' : '';
      throw tree.error('BadArguments', 'setACL', path, when + unmatchableAclText);
    }
    versions.set(path, version + 1);
  });
}

/** Throws if a request would be too large or cannot be conditional, or a sequence counter cannot come back. */
export async function scheduleOf(
  tree: LiveTree,
  whole: Plan,
  options: CounterOptions & { rights?: Rights; trials?: Trials; isOneStep?: boolean | undefined } = {},
): Promise<Schedule> {
  const { rights = new Rights(tree, whole), trials = new Trials(tree) } = options;
  const isOneStep = options.isOneStep ?? (whole.counters.size > 0 && (await readsGuards(tree)));
  const packing = await packingOf(tree, whole, isOneStep);
  const to = { tree, rights, trials, packing, readsGuards: isOneStep };
  const creates = new Map<string, number>();
  await inTurns(whole.steps, ({ op, path }) =>
    op === 'create' && path !== '/' ? countChild(creates, path) : undefined,
  );
  const advances = new Advances(whole, to, options);
  const [warnings, { chosen }] = [await advances.choose(creates), advances];
  const plan = {
    ...whole,
    steps: whole.steps.filter(({ op, path }) => op !== 'advanceSequence' || chosen.has(path)),
    counters: new Map([...whole.counters].filter(([path]) => chosen.has(path))),
  };
  const order = await new Scheduler(plan, to, chosen, creates).run();
  await checkAclVersions(tree, plan, order.operations);
  warnings.push(...warningOf('closed', [...order.closed.keys()]));
  if (creates.size > 0) warnings.push(...(plan.goal.warnings ?? []));
  const skippedCounters = [...whole.counters.keys()].filter((path) => !chosen.has(path));
  const liftsLimit = options.largeCounters === 'advance';
  return { ...order, plan, skippedCounters, packing, warnings, rights, liftsLimit };
}
