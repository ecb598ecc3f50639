// A member's clients, as Zab sees them: this file takes them from one role to the next, and hands Zab the pipeline's side
// of that role. The pipeline lives as long as their connections. It is replaced only where they cannot wait for the next
// leader, or go on under it (leader-wait.ts).

import type { HandOver, SessionId } from '@corral/protocol';
import type { LeaderClients, LearnerClients } from '../contract/clients.ts';
import type { EnsembleHost } from '../contract/effects.ts';
import type { Ordering } from '../pipeline/context/ordering.ts';
import type { Pipeline } from '../pipeline/pipeline.ts';
import type { ZabNode } from '../zab/zab-node.ts';
import type { Dismissal } from '../zab/zab-stats.ts';
import type { Clients } from '../zab/zab.ts';
import { LeaderWait } from './leader-wait.ts';

interface ServingMember {
  readonly zab: ZabNode;
  readonly pipeline: Pipeline;
  /** Replaces the pipeline by an empty one. */
  replacePipeline(ordering: Ordering): void;
}

const dismissals: Readonly<Record<Dismissal, string>> = {
  noLeader: 'no leader was found in time',
  snapshot: 'this server needs another tree',
  olderRelease: 'a leader runs Apache ZooKeeper or an older release',
  other: 'this server cannot keep them until the next leader',
};

const countSessions = ({ ctx }: Pipeline): number =>
  [...ctx.connections.values()].filter(({ session, state }) => session !== undefined && state !== 'gone').length;

export class MemberClients implements Clients {
  readonly #member: ServingMember;
  readonly #host: EnsembleHost;
  /** Defined between two roles, while connections are kept. */
  wait: LeaderWait | undefined;
  /** The same, but it outlasts the connections: the successor in a handover needs its owners for other members' too. */
  #lastWait: LeaderWait | undefined;
  /** The announcement of the handover that is about to end the role. */
  #handOver: HandOver | undefined;
  /** Defined from the end of an established role until the next one has submitted its requests again. */
  #pause: { readonly since: number; readonly connections: number; closedFor?: Dismissal } | undefined;

  constructor(member: ServingMember, host: EnsembleHost) {
    this.#member = member;
    this.#host = host;
  }

  // Within a role.

  get asLeader(): LeaderClients | undefined {
    return this.#member.pipeline.leading;
  }

  get asLearner(): LearnerClients | undefined {
    return this.#member.pipeline.learning;
  }

  get bytesInFlight(): number {
    return this.#member.pipeline.bytesInFlight;
  }

  get heldBytes(): number {
    return this.#member.pipeline.heldBytes;
  }

  moved(session: SessionId): void {
    this.#member.pipeline.sessions.movedAway(session);
  }

  expireSessions(): void {
    this.#member.pipeline.expireSessions();
  }

  // From one role to the next.

  announce(handOver: HandOver): void {
    this.#handOver = handOver;
  }

  /** A role has ended, whether or not it was established. */
  roleEnded(mayWait: boolean): void {
    const { pipeline, zab } = this.#member;
    const { now, formerLease, replacement } = zab.local;
    const kind = pipeline.roleKind;
    const handOver = this.#handOver;
    this.#handOver = undefined;
    if (kind === 'leading' || kind === 'learning')
      this.#pause = { since: formerLease?.silentSince ?? now, connections: countSessions(pipeline) };
    if (!mayWait || pipeline.connections.isWithheld)
      return this.dismiss(replacement.isRequested ? 'snapshot' : 'other');
    if (kind === 'closed') return;
    this.wait = this.#lastWait = LeaderWait.begin(zab.local, handOver);
    if (this.wait === undefined) return this.dismiss('olderRelease');
    pipeline.awaitLeader(this.#among({ kind: 'closed' }));
    // A handover is short, so even handshakes wait for its end.
    if (handOver === undefined) pipeline.connections.refuseHandshakes();
    this.#changed(true);
  }

  /** Call after each input. */
  advance(): void {
    if (this.wait === undefined) return;
    const { role } = this.#member.zab;
    if (this.wait.isOver(role !== undefined && role.phase !== 'connecting')) this.dismiss('noLeader');
  }

  get areWaiting(): boolean {
    return this.wait !== undefined;
  }

  dismissWaiting(why: Dismissal): void {
    if (this.areWaiting) this.dismiss(why);
  }

  /** A role is established, under `leader`. */
  serve(ordering: Ordering, leader: number): void {
    const { pipeline, zab } = this.#member;
    const continuity = this.#lastWait?.continuityWith(leader, zab.local.epochs.current);
    this.#lastWait = undefined;
    if (continuity === undefined) return this.dismiss('olderRelease', ordering);
    if (!this.areWaiting || !pipeline.suits(ordering)) this.dismiss('other', ordering);
    this.wait = undefined;
    this.#member.pipeline.goOn(this.#among(ordering), continuity);
    this.#changed(true);
  }

  /** Call after `serve`, once the leader knows which sessions this member has kept. */
  resubmit(): void {
    const { pipeline, zab } = this.#member;
    const resubmitted = pipeline.resubmit();
    if (this.#pause === undefined) return;
    const { since, connections, closedFor } = this.#pause;
    this.#pause = undefined;
    const pausedMs = Math.round(zab.local.now - since);
    const facts = { pausedMs, kept: countSessions(pipeline), connections, resubmitted, cause: zab.local.stats.whyLeft };
    zab.local.stats.lastInterruption = { ...facts, closedFor };
    zab.local.note('info', 'writes go on after a time without a leader', facts);
  }

  /** Closes all connections, and goes on with `ordering`. */
  dismiss(why: Dismissal, ordering: Ordering = { kind: 'closed' }): void {
    const { pipeline, zab } = this.#member;
    const connections = countSessions(pipeline);
    if (this.#pause !== undefined) this.#pause.closedFor ??= why;
    if (connections > 0 && !pipeline.ctx.isReadOnly)
      zab.local.note('info', `client connections are closed: ${dismissals[why]}`, { connections });
    this.wait = undefined;
    pipeline.connections.closeAll();
    pipeline.connections.flush(zab.disk.durable);
    this.#member.replacePipeline(this.#among(ordering));
    this.#changed(false);
  }

  #among(ordering: Ordering): Ordering {
    const { roster, local } = this.#member.zab;
    return { ...ordering, roster, epoch: local.epochs.current, areMovesLogged: local.areMovesLogged };
  }

  #changed(keepsClients: boolean): void {
    const { pipeline, zab } = this.#member;
    const kind = pipeline.roleKind;
    this.#host.probe?.sessions?.roleChanged(kind === 'leading' || kind === 'learning', zab.local.now, keepsClients);
  }
}
