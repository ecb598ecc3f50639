// A member's part in a planned change of leader, which needs no election, and leaves no write in flight. Say that A hands
// over to B:
//
// 1. Hold. A takes no new requests from its clients, and asks its learners to do the same (zab/leading/handover.ts).
// 2. Drain. A waits until the learners have confirmed, and the requests in flight are answered (step-down.ts).
// 3. Announce. A names B to the learners. Beside an older release, it tells B which server owns each session.
//
// Every member then ends its role, and B runs discovery and synchronization. The connections wait for that as they do in an
// election (member-clients.ts).
//
// These steps are the *step-down*. If it finds no successor, the role simply ends, and an election follows. That is
// also how a learner steps down, when it stops or its disk hangs. A leader may name itself, to begin a new epoch.

import type { MemberClients } from './member-clients.ts';
import { StepDown } from './step-down.ts';
import type { Pipeline } from '../pipeline/pipeline.ts';
import type { NextLeader } from '../zab/leading/handover.ts';
import type { ZabNode } from '../zab/zab-node.ts';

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
