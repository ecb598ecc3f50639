// Decides how each sequence counter is raised. A Corral leader takes one step. Any other takes a create and a delete
// for each number, so the numbers of a plan are limited.

import { parentPath, perms } from '@corral/protocol';
import { holdOf } from './acls.ts';
import { numberBytes, pacedNumbers, shortNumbers } from './batches.ts';
import type { Packing } from './batches.ts';
import type { Counter } from './counters.ts';
import { inTurns } from './goal.ts';
import type { Warning } from './goal.ts';
import { unreadable } from './live-tree.ts';
import type { ErrorCode, LiveTree } from './live-tree.ts';
import type { Plan } from './plan.ts';
import { advanceOf, emptyNode, neededPerms, setAclOf } from './requests.ts';
import type { Advance, Operation } from './requests.ts';
import type { Rights } from './rights.ts';
import type { Trials } from './trials.ts';
import { warningOf } from './warnings.ts';

export interface CounterOptions {
  /** False to omit all counters. */
  readonly counters?: boolean | undefined;
  /** `advance` lifts the limit. `skip` omits the counters that exceed it, or that the server refuses. */
  readonly largeCounters?: 'advance' | 'skip' | undefined;
}

/** The ensemble as the writer's session finds it. */
export interface Destination {
  readonly tree: LiveTree;
  readonly rights: Rights;
  readonly trials: Trials;
  readonly packing: Packing;
  readonly readsGuards: boolean;
}

interface Candidate extends Counter {
  readonly path: string;
  readonly from: number;
  /** The numbers that the planned creates do not use up. */
  readonly numbers: number;
}

const numbersMax = { copy: 1000, other: 100_000 };
const lift = '--large-counters advance raises it nevertheless';

export class Advances {
  /** By path. A counter of the plan that has none is left out. */
  readonly chosen = new Map<string, Advance>();
  readonly #plan: Plan;
  readonly #to: Destination;
  readonly #options: CounterOptions;
  readonly #newAcls: ReadonlySet<string>;
  readonly #notes = { counterLarge: [] as string[], counterRefused: [] as string[], open: [] as string[] };
  /** The rest of the limit, and of the room in the transactions of the nodes. */
  readonly #spare: { numbers: number; short: number; bytes: number };

  constructor(plan: Plan, to: Destination, options: CounterOptions) {
    this.#plan = plan;
    this.#to = to;
    this.#options = options;
    this.#newAcls = new Set(plan.steps.filter(({ op }) => op === 'setAcl').map(({ path }) => path));
    const limit = numbersMax[plan.goal.mode === 'copy' ? 'copy' : 'other'];
    const numbers = options.largeCounters === 'advance' ? Infinity : limit;
    this.#spare = { numbers, short: shortNumbers, bytes: to.packing.bytesMax / 2 };
  }

  /** Throws if a counter cannot come back. `creates` counts the planned children by parent. */
  async choose(creates: ReadonlyMap<string, number>): Promise<Warning[]> {
    const counted: Candidate[] = [];
    await inTurns(this.#options.counters === false ? [] : this.#plan.counters, async ([path, counter]) => {
      const from = this.#plan.live.get(path)?.sequence ?? 0;
      const one = { ...counter, path, from, numbers: Math.max(0, counter.next - from - (creates.get(path) ?? 0)) };
      // On an existing node, one step needs the admin permission.
      if (this.#to.readsGuards && (await this.#refusal(one, 'guard')) === undefined) return this.#use(one, 'guard');
      const code = await this.#refusal(one, 'short');
      if (code === undefined) counted.push(one);
      else this.#omit(one, code, 'the server refuses to create and delete a child');
    });
    await inTurns(this.#withinLimit(counted), (one) => this.#count(one));
    return Object.entries(this.#notes).flatMap(([reason, paths]) => warningOf(reason as Warning['reason'], paths));
  }

  /** Keeps the required counters first, and then as many as possible. */
  #withinLimit(all: Candidate[]): Candidate[] {
    all.sort((a, b) => Number(a.isOptional) - Number(b.isOptional) || a.numbers - b.numbers);
    const total = all.reduce((sum, { numbers }) => sum + numbers, 0);
    const why =
      `this plan would advance ${total} numbers one by one, in ${2 * total} operations, ` +
      `and the limit is ${this.#spare.numbers} numbers; --large-counters advance lifts it`;
    const within: Candidate[] = [];
    for (const one of all) {
      if (one.numbers > this.#spare.numbers) this.#omit(one, 'TooLarge', why);
      else {
        this.#spare.numbers -= one.numbers;
        within.push(one);
      }
    }
    return within;
  }

  async #count(one: Candidate): Promise<void> {
    const [{ path, from, next, numbers }, spare, { isAtomic, chroot }] = [one, this.#spare, this.#to.packing];
    const live = this.#plan.live.get(path);
    // An open parent must reach its counter before the children of later transactions, so these use up no number.
    const whole = isAtomic && live === undefined ? numbers : next - from;
    const [isWithinLimit, bytes] = [whole - numbers <= spare.numbers, whole * numberBytes(path, chroot)];
    if (isWithinLimit && whole <= Math.max(spare.short, isAtomic ? 0 : pacedNumbers) && bytes <= spare.bytes) {
      spare.short -= whole;
      if (isAtomic) spare.bytes -= bytes;
      this.#use(one, 'short');
    } else if (one.isOptional && live !== undefined && !holdOf(live.acl) && spare.numbers !== Infinity) {
      // It is not worth locking out the clients of a node that is in use.
      return this.#omit(one, 'TooLarge', `${numbers} numbers would block other clients' creates; ${lift}`);
    } else if (this.#to.rights.mayAddKey && (await this.#mayHold(path))) {
      return this.#use(one, 'closed');
    } else if (live !== undefined && isWithinLimit) {
      // Clients already take numbers from it, so an open advance is better than none.
      this.#notes.open.push(path);
      this.#use(one, 'open');
    } else {
      const cause = this.#to.rights.mayAddKey ? 'this client may not set' : 'cannot be combined with auth entries';
      return this.#omit(one, 'NoAuth', `it needs a temporary ACL, which ${cause}`);
    }
    spare.numbers -= whole - numbers;
  }

  #use({ path, from, next }: Candidate, method: Advance['method']): void {
    this.chosen.set(path, { from, to: next, method });
  }

  #omit({ path, numbers }: Candidate, code: ErrorCode | 'TooLarge', why: string): void {
    if (numbers === 0 && this.#plan.goal.mode === 'copy') return void this.#notes.open.push(path);
    // A node without sequential children may still issue ids, or be a queue that is empty just now.
    if (this.#options.largeCounters === 'skip')
      return void this.#notes[code === 'TooLarge' ? 'counterLarge' : 'counterRefused'].push(path);
    const offer =
      '--large-counters skip omits such counters and --no-counters all, so used numbers may be issued again';
    const login = code === 'NoAuth' ? 'log in with an identity that may (--auth); otherwise ' : '';
    const message = `the sequence counter cannot be raised: ${why}; ${login}${offer}`;
    throw this.#to.tree.error(code, 'multi', path, message, 'largeCounters');
  }

  /** Why the server would refuse an advance. */
  async #refusal({ path, next }: Candidate, method: 'guard' | 'short'): Promise<ErrorCode | undefined> {
    const [{ rights, trials }, { live, goal }] = [this.#to, this.#plan];
    if (live.get(path) === unreadable) return 'NoAuth';
    const { acl } = live.get(path) ?? goal.targets.get(path)!.node!;
    if (holdOf(acl) !== undefined) return undefined;
    if (!(await rights.allows(acl, neededPerms.advanceSequence))) {
      const getsTemporaryAcl = live.has(path) ? this.#newAcls.has(path) : await rights.allows(acl, perms.read);
      if (getsTemporaryAcl) return (await this.#mayHold(path)) ? undefined : 'NoAuth';
    }
    // The highest missing node stands in for a new one, because it needs no other creates.
    let top = path;
    while (top !== '/' && !live.has(top) && !live.has(parentPath(top))) top = parentPath(top);
    const create: Operation[] = live.has(path) ? [] : [{ op: 'create', path: top, node: { ...emptyNode, acl } }];
    const advance = advanceOf(top, { from: next - 1, to: next, method });
    const refusal = await trials.once([...create, advance], [method, create.length, acl]);
    // NoNode only shows that the tree has changed since the plan.
    return refusal?.operation.op === 'advanceSequence' && refusal.code !== 'NoNode' ? refusal.code : undefined;
  }

  /** True if the node can get a temporary ACL, and then its own again. */
  async #mayHold(path: string): Promise<boolean> {
    const [{ rights, trials }, live] = [this.#to, this.#plan.live.get(path)];
    const { acl } = live ?? this.#plan.goal.targets.get(path)!.node!;
    // Access rules may forbid setAcl. Servers check them before they look for the node.
    if ((await trials.once([setAclOf(path, emptyNode.acl)], [live?.acl]))?.code === 'NoAuth') return false;
    return (await rights.allows(acl, perms.admin)) || (await rights.entries(acl, perms.admin, acl)) !== undefined;
  }
}
