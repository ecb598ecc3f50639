// A ring buffer of the times at which recent transactions were proposed, acknowledged by each server, and committed. It
// stores zxid ranges, because all three happen in batches.

import { epochOf, zxidOf } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';
import type { Probe } from '../contract/probe.ts';

export type Step = 'proposed' | 'accepted' | 'decided';

interface Event {
  step: Step;
  sid: number;
  from: Zxid;
  to: Zxid;
  wall: number;
  now: number;
}

/** The timeline of one transaction. Times are wall-clock ms; `afterMs` counts from the proposal. */
export interface Decision {
  readonly zxid: Zxid;
  readonly proposed: { readonly by: number; readonly at: number } | undefined;
  readonly accepted: readonly { readonly by: number; readonly at: number; readonly afterMs: number | undefined }[];
  readonly decided: { readonly at: number; readonly afterMs: number | undefined } | undefined;
}

const eventsKept = 4096;

/** Number of recent batches whose proposal time is kept, to measure ACK and commit latency. */
const proposalsKept = 1024;

export class DecisionTrace {
  readonly #events: Event[] = [];
  #next = 0;
  /** When each batch was proposed, ascending. */
  readonly #proposals: { readonly to: Zxid; readonly now: number }[] = [];
  readonly #probe: Probe;

  /** `probe` receives the ACK and commit latency of the last transaction of each batch. */
  constructor(probe: Probe = {}) {
    this.#probe = probe;
  }

  /** Records that the transactions in (after, to] were proposed, acknowledged or committed, as `step` says. */
  add(step: Step, sid: number, after: Zxid, to: Zxid, now: number, wall: number): void {
    if (to <= after) return;
    // Clamp the range to the epoch of `to`, because the zxids between two epochs do not exist.
    const from = Math.max(after, zxidOf(epochOf(to), 0)) as Zxid;
    // Reuse the oldest event: a new one would live long enough to be copied by the garbage collector.
    if (this.#events.length < eventsKept) this.#events.push({ step, sid, from, to, wall, now });
    const event = this.#events[this.#next];
    event.step = step;
    event.sid = sid;
    event.from = from;
    event.to = to;
    event.wall = wall;
    event.now = now;
    this.#next = (this.#next + 1) % eventsKept;
    if (step === 'proposed') this.#remember(to, now);
    else if (this.#probe[step] !== undefined) this.#measure(step, sid, to, now);
  }

  #remember(to: Zxid, now: number): void {
    this.#proposals.push({ to, now });
    if (this.#proposals.length >= 2 * proposalsKept) this.#proposals.splice(0, proposalsKept);
  }

  #measure(step: 'accepted' | 'decided', sid: number, to: Zxid, now: number): void {
    // Search from the newest batch backwards, because most ACKs are for recent proposals.
    let proposed: { readonly to: Zxid; readonly now: number } | undefined;
    for (let i = this.#proposals.length - 1; i >= 0 && this.#proposals[i].to >= to; i--) proposed = this.#proposals[i];
    if (proposed !== undefined) this.#probe[step]?.(sid, now - proposed.now, to);
  }

  /** When a transaction was proposed, acknowledged and committed, on the monotonic clock. Cheap if it is recent. */
  stepsOf(zxid: Zxid): Pick<Event, 'step' | 'sid' | 'now'>[] {
    const steps: Event[] = [];
    for (let back = 1; back <= this.#events.length; back++) {
      const event = this.#events[(this.#next - back + eventsKept) % eventsKept];
      if (event.from >= zxid || zxid > event.to) continue;
      steps.unshift({ ...event });
      if (event.step === 'proposed') break;
    }
    return steps;
  }

  /** The proposal, ACK and commit times of a transaction; undefined once the ring buffer has dropped them all. */
  find(zxid: Zxid): Decision | undefined {
    const events = this.#events.filter(({ from, to }) => from < zxid && zxid <= to);
    if (events.length === 0) return undefined;
    const proposed = events.find(({ step }) => step === 'proposed');
    const since = (now: number): number | undefined =>
      proposed === undefined ? undefined : Math.round((now - proposed.now) * 1000) / 1000;
    const decided = events.find(({ step }) => step === 'decided');
    return {
      zxid,
      proposed: proposed && { by: proposed.sid, at: proposed.wall },
      accepted: events
        .filter(({ step }) => step === 'accepted')
        .sort((a, b) => a.now - b.now)
        .map(({ sid, wall, now }) => ({ by: sid, at: wall, afterMs: since(now) })),
      decided: decided && { at: decided.wall, afterMs: since(decided.now) },
    };
  }
}
