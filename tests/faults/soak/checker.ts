// The reports of the contenders, and the rules that they must satisfy.

import { equal, truthy } from '../../harness/checks.ts';
import type { BarrierStay, Message, Seen, HoldInterval } from './messages.ts';
import { permits } from './sharing.ts';

interface Write {
  readonly token: bigint;
  readonly zxid: bigint;
}

const byZxid = (a: Write, b: Write) => (a.zxid < b.zxid ? -1 : a.zxid > b.zxid ? 1 : 0);

/** Weight of a writer: more than all readers together. */
const alone = 1e6;

/** The highest total weight of overlapping holds. Each hold spans two zxids, inclusive. */
function mostAtOnce<Weight>(
  stays: readonly HoldInterval<Weight>[],
  weightOf: (stay: HoldInterval<Weight>) => number,
): { most: number; at: bigint | null } {
  const steps = stays.flatMap((stay) => [
    { at: stay.from, isEnd: false, weight: weightOf(stay) },
    { at: stay.to, isEnd: true, weight: -weightOf(stay) },
  ]);
  steps.sort((a, b) => (a.at < b.at ? -1 : a.at > b.at ? 1 : Number(a.isEnd) - Number(b.isEnd)));
  let [now, most] = [0, 0];
  let at: bigint | null = null;
  for (const step of steps) {
    now += step.weight;
    if (now > most) [most, at] = [now, step.at];
  }
  return { most, at };
}

// Barrier times are comparable, because all processes run on this machine. A guarded write was committed between its
// two timestamps. Reports of different processes may arrive in any order.

/** The latest time at which the party's node may have existed. After a failure, that is its next guarded write. */
function endOf({ party, arrived, left }: BarrierStay, stays: readonly BarrierStay[]): number {
  if (left !== null) return left;
  const later = stays.filter((stay) => stay.party === party && stay.arrived > arrived && stay.proofs.length > 0);
  return Math.min(...later.map(({ proofs }) => proofs[0].to));
}

function checkPassing(stays: readonly BarrierStay[], parties: number, group: number): void {
  const all = stays.map((stay) => ({ ...stay, end: endOf(stay, stays) }));
  for (const { party, proofs } of all) {
    for (const { from, to } of proofs) {
      const there = new Set(all.filter(({ arrived, end }) => arrived <= to && from <= end).map((stay) => stay.party));
      truthy(
        there.size === parties,
        `party ${party} of group ${group} passed with ${[...there].join()} there at ${to}`,
      );
    }
  }
}

function checkLeaving(stays: readonly BarrierStay[], _parties: number, group: number): void {
  for (const { party, proofs } of stays) {
    if (proofs.length < 2) continue;
    const [{ to: from }, { from: to }] = proofs;
    const early = stays.find(({ left }) => left !== null && from < left && left < to);
    truthy(early === undefined, `party ${early?.party} of group ${group} left when ${party} was inside`);
  }
}

export class SoakChecker {
  readonly parties: number;
  readonly errors: string[] = [];
  /** Guarded writes of holders and leaders: token, transaction. */
  readonly writes: Record<'lock' | 'election', Write[]> = { lock: [], election: [] };
  /** Number of waiters that the deletion of each node woke. */
  readonly wakeUps = new Map<string, number>();
  readonly put = new Set<string>();
  readonly putInDoubt = new Set<string>();
  readonly acknowledged = new Map<string, number>();
  readonly ackInDoubt = new Set<string>();
  /** The visits to each group's double barrier. */
  readonly inside = new Map<number, BarrierStay[]>();
  /** Zxid intervals during which permits and read/write locks were provably held. */
  readonly permits: HoldInterval<number>[] = [];
  readonly rwLock: HoldInterval<'reader' | 'writer'>[] = [];
  /** Value of the counter after each addition. */
  readonly counted: bigint[] = [];
  countsInDoubt = 0;
  configChanges = 0;
  /** The configurations that each contender saw, in order. */
  readonly configSeen = new Map<number, readonly Seen[]>();

  constructor(parties: number) {
    this.parties = parties;
  }

  reportError(text: string): void {
    this.errors.push(text);
  }

  enter(message: Message): void {
    switch (message.kind) {
      case 'write':
        return void this.writes[message.of].push({ token: message.token, zxid: message.zxid });
      case 'woken':
        return void this.wakeUps.set(message.path, (this.wakeUps.get(message.path) ?? 0) + 1);
      case 'put':
        return void (message.isSure ? this.put : this.putInDoubt).add(message.job);
      case 'acked':
        return void this.acknowledged.set(message.job, (this.acknowledged.get(message.job) ?? 0) + 1);
      case 'ack in doubt':
        return void this.ackInDoubt.add(message.job);
      case 'barrier':
        return this.#barrier(message);
      case 'stay':
        return void (message.of === 'rwLock' ? this.rwLock.push(message) : this.permits.push(message));
      case 'counted':
        return void this.counted.push(message.after);
      case 'count in doubt':
        return void this.countsInDoubt++;
      case 'end':
        return;
      case 'config changed':
        return void this.configChanges++;
      case 'config seen':
        return void this.configSeen.set(message.id, message.seen);
      case 'complaint':
        return this.reportError(message.text);
    }
  }

  #barrier({ group, ...stay }: BarrierStay & { group: number }): void {
    const stays = this.inside.get(group) ?? [];
    stays.push(stay);
    this.inside.set(group, stays);
  }

  summary() {
    const { lock, election } = this.writes;
    const rounds = [...this.inside.values()].flat().filter(({ proofs }) => proofs.length > 0).length;
    const counts = {
      'guarded writes of holders': lock.length,
      'terms of office': new Set(election.map(({ token }) => token)).size,
      'acknowledged jobs': this.acknowledged.size,
      'passed barriers': rounds,
      'wake-ups': this.wakeUps.size,
      'stays with permits': this.permits.length,
      'exhausted semaphore': Number(mostAtOnce(this.permits, ({ weight }) => weight).most >= permits),
      'stays of readers': this.rwLock.filter(({ weight }) => weight === 'reader').length,
      'stays of writers': this.rwLock.filter(({ weight }) => weight === 'writer').length,
      'most readers at once': mostAtOnce(this.rwLock, () => 1).most,
      additions: this.counted.length,
      'changes of the configuration': this.configChanges,
    };
    return {
      counts,
      text: Object.entries(counts)
        .map(([what, count]) => `${count} ${what}`)
        .join(', '),
    };
  }

  checks(): Record<string, () => void> {
    return {
      'lock: guarded writes come in the order of the tokens: never two holders, first come first served': () =>
        this.#inOrder('lock'),
      'election: guarded writes come in the order of the terms: never two leaders': () => this.#inOrder('election'),
      'lock and election: a node that goes wakes at most one': () => {
        const many = [...this.wakeUps].filter(([, count]) => count > 1);
        equal(many, [], 'nodes that woke several');
      },
      'queue: nothing is acknowledged twice': () => {
        const twice = [...this.acknowledged].filter(([, count]) => count > 1);
        equal(twice, [], 'jobs that were acknowledged twice');
      },
      'double barrier: no party enters before all have arrived': () => this.#eachBarrier(checkPassing),
      'double barrier: no party leaves before all are done': () => this.#eachBarrier(checkLeaving),
      'semaphore: never more permits are out than there are': () => {
        const { most, at } = mostAtOnce(this.permits, ({ weight }) => weight);
        truthy(most <= permits, `${most} permits of ${permits} are out at ${at}`);
      },
      'read/write lock: a writer is alone, readers are not': () => {
        const { most, at } = mostAtOnce(this.rwLock, ({ weight }) => (weight === 'writer' ? alone : 1));
        truthy(most <= alone, `a writer is not alone at ${at}`);
      },
      'configuration: versions only go up, no change is lost, and every contender sees the final value': () => {
        for (const [id, seen] of this.configSeen) this.#checkConfig(id, seen);
      },
    };
  }

  /** Every change adds one to the value, as it does to the version. */
  #checkConfig(id: number, seen: readonly Seen[]): void {
    truthy(seen.at(-1)?.isLast === true, `contender ${id} did not see the final configuration`);
    for (const [at, { n, version }] of seen.entries()) {
      truthy(version >= n, `contender ${id} saw ${n} at version ${version}`);
      truthy(at === 0 || n > seen[at - 1].n, `contender ${id} saw ${n} after ${seen[at - 1]?.n}`);
    }
  }

  /** Every addition counts once; those in doubt may have happened. */
  checkCounter(value: bigint): void {
    const { length } = this.counted;
    equal(new Set(this.counted).size, length, 'different numbers');
    truthy(length <= value && value <= length + this.countsInDoubt, `${length} additions make ${String(value)}`);
  }

  #inOrder(of: 'lock' | 'election'): void {
    const writes = this.writes[of].toSorted(byZxid);
    for (let at = 1; at < writes.length; at++) {
      const [before, after] = [writes[at - 1], writes[at]];
      truthy(before.token <= after.token, `token ${after.token} wrote at ${after.zxid} after ${before.token}`);
    }
  }

  #eachBarrier(check: typeof checkPassing): void {
    for (const [group, stays] of this.inside) check(stays, this.parties, group);
  }

  checkNothingIsLost() {
    const lost = [...this.put].filter((job) => !this.acknowledged.has(job) && !this.ackInDoubt.has(job));
    equal(lost, [], 'jobs that are lost');
    const unknown = [...this.acknowledged.keys()].filter((job) => !this.put.has(job) && !this.putInDoubt.has(job));
    equal(unknown, [], 'jobs from nowhere');
  }
}
