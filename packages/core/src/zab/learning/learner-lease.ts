// A learner's side of its lease. It answers clients only until `end`, which each answer of the leader moves on.
//
// The leader offers leases before NEWLEADER. Apache and older releases do not, and their learners serve without one.

import { readLeaseMessage } from '@corral/protocol';
import type { LeaseMessage, QuorumPacket } from '@corral/protocol';
import { Lapse, withDrift } from '../lease-terms.ts';
import type { MemberState } from '../member-state.ts';
import type { RoleParts } from '../role-parts.ts';
import type { PeerPort } from '../../contract/effects.ts';
import type { Lease } from '../zab.ts';
import type { LeaderChannel } from './leader-channel.ts';

export class LearnerLease implements Lease {
  readonly #parts: RoleParts;
  readonly #local: MemberState;
  readonly #link: LeaderChannel;
  readonly #leader: number;
  /** The leader's message with the latest term; undefined unless it has offered leases. */
  #latest: LeaseMessage | undefined;
  /** True once NEWLEADER is acknowledged, so that the leader may count on this member. */
  #hasJoined = false;
  /** Defined from UPTODATE on. */
  #lapse: Lapse | undefined;
  /** The time up to which clients may be answered. */
  end = Infinity;
  /** The requests of this role. An answer to an earlier role's may still arrive at the election port. */
  #firstAskedAt = Infinity;
  #askedAt = -Infinity;
  /** The latest request that the leader has answered: on any port, and on the quorum port. */
  #answered = -Infinity;
  #answeredInBand = -Infinity;
  #hasAskedAgain = false;
  /** The last two round trips. One alone may show a pause, which says nothing about the next. */
  #roundTrips: readonly number[] = [];
  #renewedAt = -Infinity;
  #renewAt = Infinity;
  /** How long the last role's lease had been over when this role began; 0 from the first grant on. */
  #inheritedLapseMs = 0;
  /** For how long requests have brought no lease. A pause of this process counts as one renewal. */
  #silentMs = 0;
  #wasGranted = true;

  constructor(parts: RoleParts, link: LeaderChannel, leader: number) {
    this.#parts = parts;
    this.#local = parts.local;
    this.#link = link;
    this.#leader = leader;
  }

  get lapsedMs(): number {
    return this.#inheritedLapseMs + (this.#lapse?.ms ?? 0);
  }

  /** Call before NEWLEADER is acknowledged: by then, the leader must know whether this member takes leases. */
  join(): void {
    const { formerLease, now } = this.#local;
    this.#hasJoined = true;
    // Once all members have joined, the leader no longer waits for their earlier leases.
    if (formerLease !== undefined) formerLease.end = Math.min(formerLease.end, now);
    if (this.#latest !== undefined) this.#link.lease(this.#request(this.#latest));
  }

  /** Call at UPTODATE. `serve` lets the clients in, who wait for the first lease. */
  begin(serve: () => void): void {
    const { now, leaseTerms, formerLease, epochs } = this.#local;
    if (this.#latest !== undefined) {
      // To the leader, an election or a new synchronization is a lapse like any other: it keeps the sessions for a
      // timeout after the lease.
      this.#lapse = new Lapse(leaseTerms, now);
      this.end = formerLease?.end ?? now;
      this.#inheritedLapseMs = now - this.end;
      this.#renewedAt = now;
      this.#renewAt = now + leaseTerms.renewalMs;
    }
    serve();
    this.#local.formerLease = undefined;
    if (this.#latest === undefined) return;
    const kept = formerLease?.epoch === epochs.current ? formerLease.sessions : undefined;
    // The leader must learn of these claims before it grants a lease.
    this.#link.claim(this.#parts.app.clients.asLearner?.beginClaims(kept) ?? []);
    this.#firstAskedAt = Math.floor(now);
    this.#ask();
  }

  received(from: number, message: LeaseMessage): void {
    if (from === this.#leader) this.#handle(message, 'election');
  }

  packet({ data }: QuorumPacket): void {
    this.#handle(readLeaseMessage(data), 'quorum');
  }

  #handle(message: LeaseMessage, port: PeerPort): void {
    const { now, options, epochs } = this.#local;
    if (message.epoch !== epochs.accepted || options.withoutLeases === true) return;
    const outstandingUntil = now + message.outstandingMs;
    if (this.#lapse === undefined) {
      if (port !== 'quorum' || this.#hasJoined) return;
      this.#latest = message;
      this.#local.leasesEndAt = Math.max(this.#local.leasesEndAt, outstandingUntil);
      return;
    }
    if (message.askedAt < this.#firstAskedAt || message.askedAt > this.#askedAt) return;
    // An established leader has heard from a quorum, so it knows better than this member did.
    if (message.term >= this.#latest!.term) {
      this.#latest = message;
      this.#local.leasesEndAt = outstandingUntil;
    }
    // Only a lease counts as a sign of life: a leader that hears nobody still sends pings.
    if (message.leaseMs > 0) this.#wasGranted = true;
    this.#measure(message.askedAt, port);
    this.#granted(message, this.#lapse);
  }

  #measure(askedAt: number, port: PeerPort): void {
    if (port === 'quorum') this.#answeredInBand = askedAt;
    if (askedAt <= this.#answered) return;
    this.#answered = askedAt;
    this.#roundTrips = [this.#local.now - askedAt, ...this.#roundTrips.slice(0, 1)];
  }

  #granted({ askedAt, leaseMs }: LeaseMessage, lapse: Lapse): void {
    const { now, leaseTerms } = this.#local;
    // The leader expires sessions one timeout after the lease, whether or not this process ran meanwhile.
    if (now >= this.end) this.#parts.app.clients.asLearner?.lapsed(withDrift(now - this.end));
    this.end = Math.max(this.end, askedAt + leaseMs);
    lapse.observe(now, this.end);
    if (now < this.end) return void (this.#inheritedLapseMs = 0);
    // The link has become so slow that this lease was over when it arrived. The next request asks for a longer one.
    const roundTripMs = now - askedAt;
    if (leaseMs > 0 && roundTripMs < leaseTerms.unleasedMs / 2) lapse.extend(2 * roundTripMs);
    // After a pause, the leader needs a quorum's word on its new term, and clients are waiting.
    if (this.#hasAskedAgain) return;
    this.#hasAskedAgain = true;
    this.#ask();
  }

  /** Client threads learn of the lease's end only from a step. */
  get deadline(): number {
    return this.#local.now < this.end ? Math.min(this.#renewAt, this.end) : this.#renewAt;
  }

  /** Renews the lease if that is due. Returns why the role must end, if it must. */
  tick(): string | undefined {
    const { now, leaseTerms } = this.#local;
    if (this.#lapse === undefined || now < this.#renewAt) return undefined;
    this.#lapse.observe(now, this.end);
    if (this.#lapse.isTooLong)
      return `the lease from leader ${this.#leader} ended ${Math.round(now - this.end)} ms ago, and was not renewed (lease ${leaseTerms.leaseMs} ms, from syncLimit)`;

    // After a pause, the timer comes before the sockets. So silence counts only up to the renewal before this one.
    this.#link.release(this.#parts.app.clients.asLearner?.releaseSilent(this.#renewedAt) ?? []);
    this.#renewedAt = now;
    this.#renewAt = now + leaseTerms.renewalMs;
    this.#hasAskedAgain = false;
    this.#silentMs = this.#wasGranted ? 0 : this.#silentMs + leaseTerms.renewalMs;
    this.#wasGranted = false;
    this.#ask();
    // A false alarm would disconnect the clients of Apache and of older releases.
    if (this.#latest!.isTakenByAll) this.#parts.suspicion.observe(this.#leader, this.#silentMs, this.#roundTripMs);
    return undefined;
  }

  get #roundTripMs(): number {
    return this.#roundTrips.length === 0 ? 0 : Math.min(...this.#roundTrips);
  }

  /**
   * The election port is used too while answers are late on the quorum port, where they wait behind proposals. The first
   * answer must not be asked for there: it also shows that the leader has the claims.
   */
  #ask(): void {
    const request = this.#request(this.#latest!);
    const isLate = this.#answered > -Infinity && this.#answeredInBand < this.#askedAt;
    this.#askedAt = request.askedAt;
    this.#link.lease(request);
    if (isLate) this.#parts.sendLease(this.#leader, request);
  }

  /** The lease must last for two round trips more: its own, and the one by which the leader renews its lease. */
  #request({ epoch, term }: LeaseMessage): LeaseMessage {
    const { now, leaseTerms, leasesEndAt } = this.#local;
    const leaseMs = Math.min(leaseTerms.leaseMs + 2 * this.#roundTripMs, leaseTerms.unleasedMs);
    const outstandingMs = Math.max(0, leasesEndAt - now);
    return { epoch, askedAt: Math.floor(now), term, leaseMs, outstandingMs, isTakenByAll: false };
  }

  /** Call when the role ends. A leader that grants no leases may go on serving, and so may its learners. */
  left(): void {
    if (this.#hasJoined && this.#latest === undefined) this.#local.expectUnleased();
    if (this.#lapse === undefined) return;
    const { now, epochs, pace } = this.#local;
    const hasLagged = this.#answered > -Infinity && pace.hasLagged;
    const sessions = (hasLagged ? this.#parts.app.clients.asLearner?.keptAlive() : undefined) ?? new Map();
    const silentSince = this.#wasGranted ? now : this.#renewedAt - this.#silentMs;
    this.#local.formerLease = { epoch: epochs.current, end: this.end, silentSince, sessions };
  }
}
