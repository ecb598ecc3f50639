// Tracks members that claim an accepted epoch above the leader's. Such a member can rejoin only after a discovery that
// passes its epoch. But any host can forge the claim, so a claim alone neither deposes a leader nor moves the epoch
// far:
//
// - An established leader keeps leading. Once a member has kept claiming, and LOOKING on the election port, for long
//   enough, the leader starts a new epoch by handover. Clients keep their sessions.
// - Each discovery advances the epoch toward the claim by a bounded step, until the member can join.
//
// A leader that finds no quorum also carries the claims into its next discovery.

import { epochMax } from '@corral/protocol';

/**
 * Bounds on how far one discovery raises the epoch toward a member's claimed acceptedEpoch. The step doubles each time,
 * so a forged claim gains little, and a member thousands of epochs ahead joins after a few discoveries.
 */
const stepMin = 64;
const stepMax = 1024;
/**
 * In units of initLimit: how long a member must claim a higher accepted epoch before the leader starts a new epoch
 * (`patience`), and how long a claim is remembered (`memory`).
 */
const patience = 3;
const memory = 6;
/** Bounds of the doubling delay between epochs started to let a member rejoin, in units of initLimit. */
const pauseMin = 30;
const pauseMax = 7200;

interface EpochClaim {
  accepted: number;
  readonly since: number;
  last: number;
}

export class EpochClaims {
  readonly #unitMs: number;
  readonly #claims = new Map<number, EpochClaim>();
  /** The next discovery picks an epoch above this value. 0 if no member claims a higher accepted epoch. */
  #floor = 0;
  #step = stepMin;
  #notBefore = -Infinity;
  #pause = pauseMin;

  constructor(initLimitMs: number) {
    this.#unitMs = initLimitMs;
  }

  /** Records the unverified claim that member `sid` has accepted the epoch `accepted`. */
  received(sid: number, accepted: number, now: number): void {
    if (accepted >= epochMax) return;
    const claim = this.#claims.get(sid);
    if (claim === undefined || now - claim.last > memory * this.#unitMs)
      return void this.#claims.set(sid, { accepted, since: now, last: now });
    claim.accepted = accepted;
    claim.last = now;
  }

  /** Forgets a member's claim of a higher accepted epoch, once the member has joined the leader. */
  joined(sid: number): void {
    this.#claims.delete(sid);
    this.#forget();
  }

  /**
   * Returns a member whose claim of a higher accepted epoch has lasted long enough to justify a new epoch. `lookedAt`
   * gives the time of a member's last LOOKING notification.
   */
  due(now: number, lookedAt: (sid: number) => number): number | undefined {
    if (this.#claims.size === 0 || now < this.#notBefore) return undefined;
    const patienceMs = patience * this.#unitMs;
    for (const [sid, { since, last }] of this.#claims) {
      if (now - last > patienceMs) this.#claims.delete(sid);
      else if (now - since >= patienceMs && lookedAt(sid) > since && now - lookedAt(sid) < patienceMs) return sid;
    }
    return undefined;
  }

  /**
   * Raises the epoch that the next discovery must exceed (the floor) toward the highest epoch that a member claims, by
   * at most one step above `accepted` or the previous floor.
   */
  adopt(accepted: number): void {
    let claimed = 0;
    for (const claim of this.#claims.values()) claimed = Math.max(claimed, claim.accepted);
    this.#floor = Math.min(claimed, Math.max(accepted, this.#floor) + this.#step);
    this.#step = Math.min(2 * this.#step, stepMax);
  }

  /** Records that a new epoch was started to let a member rejoin, and delays the next such epoch. */
  granted(now: number): void {
    this.#notBefore = now + this.#pause * this.#unitMs;
    this.#pause = Math.min(this.#pause * 2, pauseMax);
  }

  /**
   * Expires members' old claims of a higher accepted epoch, and returns the epoch that the next discovery must exceed.
   */
  floor(now: number): number {
    for (const [sid, { last }] of this.#claims) if (now - last > memory * this.#unitMs) this.#claims.delete(sid);
    this.#forget();
    return this.#floor;
  }

  #forget(): void {
    if (this.#claims.size > 0) return;
    this.#floor = 0;
    this.#step = stepMin;
  }
}
