// A learner's connection to its leader, and the packets that it sends. They are buffered until the end of the step.

import {
  JuteWriter,
  beginPacket,
  encodeText,
  endPacket,
  limits,
  opcodes,
  packetTypes,
  writeAckEpoch,
  writeHistoryId,
  writeLearnerInfo,
  writeLeaseMessage,
  writePacket,
  writeRequest,
  writeRevalidateRequest,
  writeSessionIds,
  writeTouches,
  zxidNone,
} from '@corral/protocol';
import type { Epoch, ForwardedRequest, LearnerInfo, LeaseMessage, SessionId, Zxid } from '@corral/protocol';
import type { DiskOp, PeerLink } from '../../contract/effects.ts';
import { labelBacklogMax } from '../labels.ts';
import type { Identities, LeaderAccess } from '../../contract/clients.ts';

const bytesMin = 1024;
/** Up to this size, the buffer is kept until the next ping. */
const bytesKept = 4 << 20;
/** Sessions per ping reply, at 12 bytes each, that fit an Apache leader's default jute.maxbuffer. */
const touchesMax = Math.floor(limits.frameBytesMax / 12);

export class LeaderChannel implements LeaderAccess {
  readonly #out = new JuteWriter(bytesMin);
  #link: PeerLink | undefined;
  acceptsKeeperWrites = false;

  get isOpen(): boolean {
    return this.#link !== undefined;
  }

  open(link: PeerLink): void {
    this.#link = link;
  }

  /** Called when the leader has closed the connection. */
  lost(): void {
    this.#link = undefined;
  }

  close(): void {
    this.#link?.close();
    this.#link = undefined;
  }

  pause(): void {
    this.#link?.pause();
  }

  resume(): void {
    this.#link?.resume();
  }

  flush(durable: DiskOp): void {
    if (this.#out.length === 0 || this.#link === undefined) return;
    this.#link.send(this.#out.view(), durable);
    this.#out.reset(bytesKept);
  }

  #packet(type: number, zxid: Zxid, write: (out: JuteWriter) => void): void {
    const frame = beginPacket(this.#out, type, zxid);
    write(this.#out);
    endPacket(this.#out, frame);
  }

  // Messages to the leader.

  introduce(kind: 'following' | 'observing', acceptedEpoch: Zxid, info: LearnerInfo): void {
    const type = kind === 'following' ? packetTypes.followerInfo : packetTypes.observerInfo;
    this.#packet(type, acceptedEpoch, (out) => writeLearnerInfo(out, info));
  }

  /** Sends ACKEPOCH. `current` is undefined if the epoch was accepted before, so that it is not counted twice. */
  promise(current: Epoch | undefined, last: Zxid, historyId: number, roster: string): void {
    this.#packet(packetTypes.ackEpoch, last, (out) => {
      writeAckEpoch(out, current);
      writeHistoryId(out, historyId);
      out.raw(encodeText(roster));
    });
  }

  acknowledge(zxid: Zxid): void {
    writePacket(this.#out, packetTypes.ack, zxid);
  }

  /**
   * Replies to a ping with the active sessions. Sessions over the per-packet limit follow in extra packets without a
   * zxid, because a leader that counted them as replies would confirm a sync too early.
   */
  pong(zxid: Zxid, touched: readonly (readonly [session: SessionId, timeoutMs: number])[]): void {
    if (this.#out.length === 0) this.#out.reset(bytesMin);
    const touches = touched.map(([session, timeoutMs]) => ({ session, timeoutMs }));
    for (let from = 0; from === 0 || from < touches.length; from += touchesMax) {
      const some = touches.slice(from, from + touchesMax);
      this.#packet(packetTypes.ping, from === 0 ? zxid : zxidNone, (out) => writeTouches(out, some));
    }
  }

  forward(request: ForwardedRequest, identities: Identities): void {
    const frame = beginPacket(this.#out, packetTypes.request, zxidNone);
    writeRequest(this.#out, request);
    endPacket(this.#out, frame, request.opcode === opcodes.createSession ? null : identities);
  }

  /** Confirms a handover: this learner forwards no more requests. */
  handOver(): void {
    writePacket(this.#out, packetTypes.handOver, zxidNone);
  }

  labels(bytes: Uint8Array): void {
    if ((this.#link?.backlog ?? Infinity) < labelBacklogMax)
      writePacket(this.#out, packetTypes.labels, zxidNone, bytes);
  }

  lease(request: LeaseMessage): void {
    this.#packet(packetTypes.lease, zxidNone, (out) => writeLeaseMessage(out, request));
  }

  claim(sessions: readonly SessionId[]): void {
    this.#sessions(packetTypes.claim, sessions);
  }

  release(sessions: readonly SessionId[]): void {
    this.#sessions(packetTypes.release, sessions);
  }

  #sessions(type: number, sessions: readonly SessionId[]): void {
    for (let from = 0; from < sessions.length; from += touchesMax)
      this.#packet(type, zxidNone, (out) => writeSessionIds(out, sessions.slice(from, from + touchesMax)));
  }

  readOnlyConfig(): void {
    writePacket(this.#out, packetTypes.readOnlyConfig, zxidNone);
  }

  differs(zxid: Zxid): void {
    writePacket(this.#out, packetTypes.differs, zxid);
  }

  revalidate(session: SessionId, timeoutMs: number): void {
    this.#packet(packetTypes.revalidate, zxidNone, (out) => writeRevalidateRequest(out, { session, timeoutMs }));
  }
}
