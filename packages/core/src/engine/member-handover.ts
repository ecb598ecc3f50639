// A member's part in a planned change of leader, which needs no election, and leaves no write in flight. Say that A hands
// over to B:
//
// 1. Hold. A takes no new requests from its clients, and asks its learners to do the same (zab/leading/handover.ts).
// 2. Drain. A waits until the learners have confirmed, and the requests in flight are answered.
// 3. Announce. A names B to the learners. Beside an older release, it tells B which server owns each session.
//
// Every member then ends its role, and B runs discovery and synchronization. The connections wait for that as they do in an
// election (member-clients.ts).
//
// These steps are the *step-down*. If it finds no successor, the role simply ends, and an election follows. That is
// also how a learner steps down, when it stops or its disk hangs. A leader may name itself, to begin a new epoch.

import type { Pipeline } from '../pipeline/pipeline.ts';
import type { HandOver, NextLeader } from '../zab/leading/handover.ts';
import type { ZabNode } from '../zab/zab-node.ts';
import type { MemberClients } from './member-clients.ts';

interface HandingMember {
  readonly zab: ZabNode;
  /** That of the current role. */
  readonly pipeline: Pipeline;
  /** Defined while the disk hangs. */
  readonly stall: string | undefined;
}

export class MemberHandover {
  readonly #member: HandingMember;
  readonly #clients: MemberClients;
  readonly #syncLimitMs: number;
  #stepDown: StepDown | undefined;

  constructor(member: HandingMember, clients: MemberClients, syncLimitMs: number) {
    this.#member = member;
    this.#clients = clients;
    this.#syncLimitMs = syncLimitMs;
  }

  get isSteppingDown(): boolean {
    return this.#stepDown !== undefined;
  }

  /** Step 1, unless a step-down has begun. `restMs`: how long to stay out of elections; Infinity for a shutdown. */
  begin(reason: string, next: NextLeader, restMs: number, now: number): void {
    if (this.isSteppingDown) return;
    const { pipeline, zab } = this.#member;
    pipeline.connections.hold();
    const plan = { reason, next, restMs, handOver: zab.handOver() };
    this.#stepDown = new StepDown(plan, now, this.#syncLimitMs);
  }

  /** True once step 2 no longer waits for the learners. A request that one forwards now would prolong the drain. */
  isTooLateForRequests(now: number): boolean {
    return this.#stepDown?.takesRequests(now) === false;
  }

  /** Call after each input, because any may end the drain of step 2. */
  advance(now: number): void {
    const stepDown = this.#stepDown;
    if (stepDown !== undefined && !this.#isDraining(stepDown, now)) this.#finishStepDown(stepDown);
  }

  /** A role that does not serve has nothing in flight. */
  #isDraining(stepDown: StepDown, now: number): boolean {
    const { zab, pipeline } = this.#member;
    return zab.isServing && stepDown.mustWait(now, pipeline.outstandingCount);
  }

  /** Step 3, and the end of the role. */
  #finishStepDown({ plan }: StepDown): void {
    const { zab, pipeline, stall } = this.#member;
    const { reason, next, restMs, handOver } = plan;
    this.#stepDown = undefined;

    // A server that is shutting down or stalled does not stay. It neither counts toward the successor's quorum, nor
    // keeps its clients.
    const stays = restMs < Infinity && stall === undefined;

    // Only a leader has a `handOver`. It names a successor only if a quorum will hear of it and follow.
    const successor = handOver?.successor(next, stays ? 'stays' : 'stops');
    const announcement = successor === undefined ? undefined : handOver?.finish(successor, pipeline.sessions.owners);
    if (announcement !== undefined && stays) {
      this.#clients.announce(announcement);
      return zab.resign(reason, restMs, successor);
    }
    zab.resign(reason, restMs);
    // A server without a role may have been waiting for a leader.
    if (restMs > 0) this.#clients.dismiss('other');
    else pipeline.connections.refuseHandshakes();
  }

  /** A step-down belongs to one role, and is void if that ends for another reason. */
  roleChanged(): void {
    this.#stepDown = undefined;
  }

  /** The next time at which `advance` must be called. */
  deadline(now: number): number {
    return this.#stepDown?.deadline(now) ?? Infinity;
  }
}

/** Longest wait for requests in flight, in milliseconds. */
const flightMsMax = 2000;
/** Time for learners to confirm that they hold back their clients. */
const answerMsMax = 250;

interface Plan {
  readonly reason: string;
  readonly next: NextLeader;
  /** Time to stay out of elections; Infinity for a shutdown. */
  readonly restMs: number;
  /** The leadership handover in progress; undefined unless this server is the leader. */
  readonly handOver: HandOver | undefined;
}

/**
 * The planned end of a role. The server takes no new requests, and gives up the role when those in flight are answered or
 * have timed out.
 */
class StepDown {
  readonly plan: Plan;
  readonly #until: number;
  readonly #answersUntil: number;
  #takesRequests = true;

  constructor(plan: Plan, now: number, syncLimitMs: number) {
    this.plan = plan;
    this.#until = now + Math.min(flightMsMax, syncLimitMs);
    // A chosen successor may be in a distant site. The others must not reach syncLimit while they wait for it.
    const isChosen = typeof plan.next === 'number';
    this.#answersUntil = isChosen ? (now + this.#until) / 2 : now + Math.min(answerMsMax, syncLimitMs / 4);
  }

  /** Once false, it stays so: no write of a session may follow one that was dropped. */
  takesRequests(now: number): boolean {
    return (this.#takesRequests &&= this.#isAwaitingLearners(now));
  }

  /** True while learners may still forward requests, which must be answered before stepping down. */
  #isAwaitingLearners(now: number): boolean {
    return this.plan.handOver?.isAnswered === false && now < this.#answersUntil;
  }

  mustWait(now: number, outstanding: number): boolean {
    return now < this.#until && (outstanding > 0 || this.#isAwaitingLearners(now) || this.#isAwaitingChosen(now));
  }

  /** True while a chosen successor may still acknowledge the last proposals. */
  #isAwaitingChosen(now: number): boolean {
    const { next, handOver } = this.plan;
    return typeof next === 'number' && now < this.#answersUntil && handOver?.successor(next, 'stays') !== next;
  }

  /** The next time at which the step-down must check its timeouts. */
  deadline(now: number): number {
    return this.#answersUntil > now ? this.#answersUntil : this.#until;
  }
}
