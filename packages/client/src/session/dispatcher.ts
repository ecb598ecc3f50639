// The conversation with a server that has taken the session: calls and their answers, events, and pings when there is nothing
// else to say.

import { JuteReader, errorCodes, xids } from '@corral/protocol';
import type { Infer, records } from '@corral/protocol';
import { makeError, serverError } from '../lib/errors.ts';
import type { CallTable } from './call-table.ts';
import { encodeContext, encodePing, encodeRearm } from './handshake.ts';
import type { Liveness } from './liveness.ts';
import type { Search } from './server-selection.ts';
import type { EffectQueue, Input } from './session-events.ts';

type ReplyHeader = Infer<typeof records.replyHeader>;

/** How often to look for a server that takes writes while this one only reads: seldom, the longer it takes. */
const probeMsMin = 100;
const probeMsMax = 60_000;

export class Conversation {
  readonly #search: Search;
  readonly #calls: CallTable;
  readonly #liveness: Liveness;
  readonly #effects: EffectQueue;
  /** Whether the present server takes trace contexts; each handshake decides anew. */
  sendsContext = false;
  #probeAt = Infinity;
  #probeDelay = 0;
  /** The link that its server is about to close. */
  #closingLink: number | null = null;

  constructor(search: Search, calls: CallTable, liveness: Liveness, effects: EffectQueue) {
    this.#search = search;
    this.#calls = calls;
    this.#liveness = liveness;
    this.#effects = effects;
  }

  /** Watches first, then calls: a caller that reads again must not miss what happens after. */
  begin(link: number, readOnly: boolean, now: number): void {
    this.#probeDelay = probeMsMin;
    this.#probeAt = readOnly ? now + probeMsMin : Infinity;
    const { watches, lastZxid } = this.#calls;
    for (const frame of encodeRearm(watches.rearm(), lastZxid)) this.#effects.send(link, frame, now);
    this.#calls.reset();
    this.flush(now);
  }

  /** Sends the calls that wait, if there is a server that answers them. */
  flush(now: number): void {
    const { phase } = this.#search;
    if (phase.kind !== 'live') return;
    const { sendsContext } = this;
    for (
      let call = this.#calls.next(now, sendsContext);
      call !== undefined;
      call = this.#calls.next(now, sendsContext)
    ) {
      if (sendsContext && call.traceparent !== undefined)
        this.#effects.send(phase.link, encodeContext(call.xid, call.traceparent), now);
      this.#effects.send(phase.link, call.frame, now);
    }
  }

  /** Hears a message that is no answer to a call. Returns false for any other. */
  hear(link: number, { xid, zxid, err }: ReplyHeader, reader: JuteReader, now: number): boolean {
    switch (xid) {
      case xids.watchEvent:
        this.#calls.event(reader, zxid);
        return true;
      case xids.ping:
        this.#liveness.ponged();
        if (link === this.#closingLink)
          this.#effects.hangUp(link, new Error('the server closes the connection after an unknown operation'));
        else this.#calls.linkStays();
        this.flush(now);
        return true;
      case xids.setWatches:
        // A server that is older than the last one may not know how. One that cannot watch is of no use.
        if (err !== 0) this.#effects.hangUp(link, serverError(err, { op: 'setWatches2' }));
        return true;
      default:
        return false;
    }
  }

  /** The answer to a call, which was made in this session. */
  answered(link: number, header: ReplyHeader, reader: JuteReader, session: bigint, now: number): void {
    // ZooKeeper refuses an unknown operation outside its pipeline, without a zxid. The refusal can overtake earlier replies,
    // and a ping can still be answered before the connection closes.
    if (header.err === errorCodes.Unimplemented && header.zxid === -1n) {
      this.#closingLink = link;
      this.#calls.unimplemented(header.xid);
      return this.#ping(link, now);
    }
    const call = this.#calls.answered(header.xid);
    if (call === undefined)
      return this.#effects.hangUp(link, new Error(`the server answered out of turn (xid ${header.xid})`));
    this.#liveness.answered(call.sentAt);
    this.#calls.settle(call, header, reader, session);
    if (this.#calls.isInDoubt) this.#ping(link, now);
  }

  /** An answer was longer than `bytesMax` and is not kept. */
  oversized({ link, head, length }: Extract<Input, { kind: 'oversized' }>, bytesMax: number, now: number): void {
    if (this.#search.phaseOf(link)?.kind !== 'live') return;
    const call = this.#calls.answered(new JuteReader(head).int());
    const message = `a reply of ${length} bytes exceeds maxReplyBytes ${bytesMax}`;
    if (call === undefined) return this.#effects.hangUp(link, new Error(message));
    this.#liveness.heard(now);
    this.#liveness.answered(call.sentAt);
    this.#calls.reject(call, makeError('TooLarge', { op: call.op, path: call.path, message }));
  }

  #ping(link: number, now: number): void {
    this.#liveness.pinged(now);
    this.#effects.send(link, encodePing(), now);
  }

  /** When something is due. */
  get wakeAt(): number {
    return Math.min(this.#liveness.pingAt, this.#liveness.silenceAt, this.#probeAt);
  }

  /** `isLate`: this process was not woken when it should have been. */
  wake(link: number, now: number, isLate: boolean): void {
    if (now >= this.#liveness.silenceAt) {
      if (!isLate) return this.#effects.hangUp(link, new Error('the server fell silent'));
      this.#liveness.excuse(now);
    }
    if (now >= this.#probeAt) {
      this.#probeDelay = Math.min(this.#probeDelay * 2, probeMsMax);
      this.#probeAt = now + this.#probeDelay;
      this.#effects.add({ kind: 'probe' });
    }
    if (now >= this.#liveness.pingAt) this.#ping(link, now);
  }
}
