// Broadcast phase of the simulated Apache leader: proposals, commits and sync replies.

import type { Proposer } from '@corral/core';
import {
  JuteReader,
  JuteWriter,
  counterOf,
  epochOf,
  errorCodes,
  opcodes,
  readRequest,
  zxidZero,
} from '@corral/protocol';
import type { QuorumPacket, Zxid } from '@corral/protocol';
import type { Peer } from './catch-up.ts';
import { settle } from './parts.ts';
import type { Entry, Parts } from './parts.ts';
import { inApachesForm } from './txns.ts';

interface Outstanding extends Entry {
  readonly since: number;
  /** Callbacks of the syncs that are answered right after this proposal commits. */
  readonly syncs: (() => void)[];
}

const creates = new Set<number>([opcodes.create, opcodes.create2]);

export class ApacheBroadcast implements Proposer {
  readonly epochStart: Zxid;
  readonly #parts: Parts;
  readonly #listeners: () => Peer[];
  readonly #outstanding: Outstanding[] = [];
  readonly #dueSyncs: (() => void)[] = [];
  #durable = zxidZero;
  /** True while the leader prepares a multi whose first operation is a create. */
  #beginsWithCreate = false;
  lastProposed: Zxid;

  /** `listeners` returns the learners that get proposals and commits: those already sent DIFF, TRUNC or SNAP. */
  constructor(parts: Parts, epochStart: Zxid, listeners: () => Peer[]) {
    this.#parts = parts;
    this.#listeners = listeners;
    this.epochStart = this.lastProposed = epochStart;
  }

  /** Time of the oldest uncommitted proposal. */
  get waitsSince(): number {
    return this.#outstanding[0]?.since ?? Infinity;
  }

  request({ sid, line }: Peer, { data, authinfo }: QuorumPacket): void {
    const request = readRequest(data);
    if (request.opcode === opcodes.sync) return this.confirm(() => line.send('sync', zxidZero));
    this.#beginsWithCreate = request.opcode === opcodes.multi && creates.has(new JuteReader(request.body).int());
    this.#parts.app.request(sid, request, authinfo);
    this.#beginsWithCreate = false;
  }

  /** Returns a scratch buffer for the next transaction, which `end` converts to Apache's encoding. */
  begin(): JuteWriter {
    return new JuteWriter(128);
  }

  end(zxid: Zxid, draft: Uint8Array): number {
    const { disk, local, ghost } = this.#parts;
    const payload = inApachesForm(ghost, draft, this.#beginsWithCreate);
    disk.log(zxid, payload);
    this.lastProposed = zxid;
    this.#outstanding.push({ zxid, payload, since: local.now, syncs: [] });
    for (const { line, isObserver } of this.#listeners()) if (!isObserver) line.send('proposal', zxid, payload);
    this.#parts.node.requestTurn();
    return payload.length;
  }

  plan(): number {
    return errorCodes.ReconfigDisabled;
  }

  reconfigure(): void {
    // Never called: the simulated Apache leader rejects every reconfig request in `plan`.
  }

  moved(): void {
    // Nothing to do: when a session moves, Apache does not notify the server that owned it before.
  }

  confirm(done: () => void): void {
    // Apache does not confirm a sync with a quorum, so a deposed leader replies from a stale state. The model avoids
    // that known fault by consulting the simulator's global record of commits.
    const { ghost, node } = this.#parts;
    if (epochOf(ghost.lastCommitted as Zxid) > epochOf(this.epochStart)) return;
    (this.#outstanding.at(-1)?.syncs ?? this.#dueSyncs).push(done);
    node.requestTurn();
  }

  turn(): void {
    const { local, app } = this.#parts;
    this.#answerSyncs();
    // The Apache roles have no handover: the member finishes the requests in flight, and an election follows.
    if (counterOf(this.lastProposed) >= local.options.counterMax) app.beginHandOver('the zxid counter is exhausted');
  }

  #answerSyncs(): void {
    while (this.#dueSyncs.length > 0) this.#dueSyncs.shift()!();
  }

  accepted(zxid: Zxid): void {
    this.#durable = zxid;
    this.commit();
  }

  commit(): void {
    this.#answerSyncs();
    while (this.#outstanding.length > 0 && this.#hasQuorum(this.#outstanding[0].zxid)) {
      const { zxid, payload, syncs } = this.#outstanding.shift()!;
      for (const { line, isObserver } of this.#listeners()) {
        if (isObserver) line.send('inform', zxid, payload);
        else line.send('commit', zxid);
      }
      this.#dueSyncs.push(...syncs);
      settle(this.#parts, zxid);
      this.#parts.app.committed(zxid);
      this.#answerSyncs();
    }
  }

  #hasQuorum(zxid: Zxid): boolean {
    const { quorums, options } = this.#parts.local;
    const peers = this.#listeners().filter(({ acked }) => acked.has(zxid));
    return quorums.isQuorum((sid) =>
      sid === options.sid ? this.#durable >= zxid : peers.some((peer) => peer.sid === sid),
    );
  }
}
