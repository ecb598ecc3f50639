// Transaction processing of the simulated Apache learner, and the packet order that it requires of its leader.

import type { LeaderAccess } from '@corral/core';
import {
  JuteReader,
  counterOf,
  epochOf,
  opcodes,
  writeRequest,
  writeRevalidateRequest,
  zxidNone,
} from '@corral/protocol';
import type { ForwardedRequest, QuorumPacket, SessionId, Zxid } from '@corral/protocol';
import { hex } from '../ghost/ghost.ts';
import type { QuorumLink } from './peer-link.ts';
import { entriesIn, rejectPacket, settle } from './parts.ts';
import type { Entry, Parts } from './parts.ts';

export class Following implements LeaderAccess {
  readonly #parts: Parts;
  readonly #leader: number;
  readonly #line: QuorumLink;
  /** Proposals that wait for their COMMIT. */
  readonly #pending: Entry[] = [];
  #unacknowledged: Zxid[] = [];
  /** Writes and syncs that were forwarded to the leader, oldest first. */
  readonly #forwarded: Omit<ForwardedRequest, 'body'>[] = [];
  /** Committed zxids and sync replies, queued in order until the transactions are durable. */
  readonly #due: (Zxid | 'sync')[];
  /** Last zxid after DIFF, TRUNC or SNAP was received. Everything up to it counts as committed. */
  readonly start: Zxid;
  durable: Zxid;

  constructor(parts: Parts, leader: number, line: QuorumLink) {
    this.#parts = parts;
    this.#leader = leader;
    this.#line = line;
    this.start = this.durable = parts.local.history.last;
    this.#due = [this.start];
  }

  #rejectPacket(what: string): void {
    rejectPacket(this.#parts, this.#leader, what);
  }

  propose({ zxid, data }: QuorumPacket): void {
    const { last } = this.#parts.local.history;
    const isNext = epochOf(zxid) > epochOf(last) ? counterOf(zxid) === 1 : zxid === last + 1;
    if (!isNext) return this.#rejectPacket(`the proposal ${hex(zxid)} after ${hex(last)}`);
    this.#pending.push(this.#parts.disk.log(zxid, data!));
    this.#unacknowledged.push(zxid);
  }

  commit(zxid: Zxid): void {
    const oldest = this.#pending.shift();
    if (oldest === undefined) return;
    if (oldest.zxid !== zxid)
      return this.#rejectPacket(`the COMMIT of ${hex(zxid)} before that of ${hex(oldest.zxid)}`);
    this.#due.push(zxid);
    const header = new JuteReader(oldest.payload);
    const [session, cxid] = [header.long(), header.int()];
    const at = this.#forwarded.findIndex(
      (asked) => asked.session === session && asked.cxid === cxid && asked.opcode !== opcodes.sync,
    );
    // Apache matches a commit only against the oldest forwarded request, so reordering leaves a request unanswered.
    if (this.#forwarded.splice(0, at + 1).some(({ opcode }) => opcode === opcodes.sync))
      this.#rejectPacket(`the COMMIT of ${hex(zxid)} before the answer to an earlier sync`);
  }

  synced(): void {
    const at = this.#forwarded.findIndex(({ opcode }) => opcode === opcodes.sync);
    if (at < 0) return this.#rejectPacket('an unrequested SYNC');
    this.#forwarded.splice(at, 1);
    this.#due.push('sync');
  }

  /** Suppresses the ACKs of proposals that are already committed. */
  skipCommitted(): void {
    this.#unacknowledged = this.#pending.map(({ zxid }) => zxid);
  }

  /** Sends an ACK for each newly durable proposal. Returns true if it sent any. */
  acknowledge(): boolean {
    const ready = this.#unacknowledged.filter((zxid) => zxid <= this.durable);
    this.#unacknowledged.splice(0, ready.length);
    for (const zxid of ready) this.#line.send('ack', zxid);
    return ready.length > 0;
  }

  apply(): void {
    const { app } = this.#parts;
    for (let next = this.#due.at(0); next !== undefined; next = this.#due.at(0)) {
      if (next !== 'sync' && next > this.durable) return;
      this.#due.shift();
      if (next === 'sync') app.clients.asLearner?.synced();
      else this.#deliver(next);
    }
  }

  #deliver(to: Zxid): void {
    const { app } = this.#parts;
    for (const entry of entriesIn(this.#parts, app.applied, to))
      if (app.deliver(entry) === false) this.#rejectPacket(`a wrong digest with ${hex(entry.zxid)}`);
    settle(this.#parts, to);
  }

  forward(request: ForwardedRequest, identities: QuorumPacket['authinfo']): void {
    this.#forwarded.push(request);
    this.#line.send('request', zxidNone, (out) => writeRequest(out, request), identities);
  }

  revalidate(session: SessionId, timeoutMs: number): void {
    this.#line.send('revalidate', zxidNone, (out) => writeRevalidateRequest(out, { session, timeoutMs }));
  }
}
