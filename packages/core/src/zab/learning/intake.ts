// Parses the leader's packets in order, including the snapshot stream after SNAP. Reading pauses while a packet waits
// for a disk operation.

import { JuteWriter, PacketReader, limits } from '@corral/protocol';
import type { QuorumPacket } from '@corral/protocol';
import { invariant } from '../../base/invariant.ts';
import type { IncomingSnapshot } from '../zab.ts';
import type { LeaderChannel } from './leader-channel.ts';

export class Intake {
  readonly #link: LeaderChannel;
  readonly #handle: (packet: QuorumPacket) => void;
  readonly #takeAgain: (bytes: Uint8Array) => void;
  readonly #reader = new PacketReader(limits.leaderFieldBytesMax);
  /** Bytes that arrived while the disk was busy. */
  readonly #kept = new JuteWriter(64);
  #stream: { readonly snapshot: IncomingSnapshot; readonly complete: () => void } | undefined;
  /** Defined while reading is paused because the log is behind. */
  #unthrottle: (() => void) | undefined;
  isBusy = false;

  /** `takeAgain` is called with the bytes that were buffered during a disk operation. */
  constructor(link: LeaderChannel, handle: (packet: QuorumPacket) => void, takeAgain: (bytes: Uint8Array) => void) {
    this.#link = link;
    this.#handle = handle;
    this.#takeAgain = takeAgain;
  }

  get isStreaming(): boolean {
    return this.#stream !== undefined;
  }

  /** Treats the bytes after the current packet as a snapshot. */
  stream(snapshot: IncomingSnapshot, complete: () => void): void {
    this.#stream = { snapshot, complete };
  }

  /** Consumes bytes from the leader, or buffers them during a disk operation. Throws ProtocolError. */
  take(bytes: Uint8Array, start: number, end: number): void {
    if (this.isBusy) return this.#kept.raw(bytes.subarray(start, end));
    if (this.#stream === undefined) return this.#packets(bytes, start, end);
    const { snapshot, complete } = this.#stream;
    const at = snapshot.push(bytes, start, end);
    if (!snapshot.isComplete) return;
    this.#stream = undefined;
    complete();
    this.take(bytes, at, end);
  }

  #packets(bytes: Uint8Array, start: number, end: number): void {
    this.#reader.push(bytes, start, end);
    while (this.#link.isOpen && !this.isBusy && this.#stream === undefined) {
      const packet = this.#reader.next();
      if (packet === undefined) return;
      this.#handle(packet);
    }
    if (!this.#link.isOpen) return;
    const rest = this.#reader.takeRest();
    this.take(rest, 0, rest.length);
  }

  /** Pauses reading until `work` calls `done`, which it may do synchronously. */
  waitFor(work: (done: () => void) => void): void {
    invariant(!this.isBusy, 'a learner waits for one disk operation at a time');
    let isAtOnce = true;
    this.isBusy = true;
    work(() => {
      this.isBusy = false;
      if (isAtOnce) return;
      this.#link.resume();
      this.#takeAgain(this.#kept.detach(64));
    });
    isAtOnce = false;
    if (this.isBusy) this.#link.pause();
  }

  /** Back pressure: pauses reading while the log is behind, and resumes it afterwards. */
  throttle(isLogBehind: boolean): void {
    if (!this.#link.isOpen) return;
    if (isLogBehind) return this.isBusy ? undefined : this.waitFor((done) => (this.#unthrottle = done));
    const resume = this.#unthrottle;
    this.#unthrottle = undefined;
    resume?.();
  }

  /** Drops an incomplete snapshot when the connection closes. */
  end(): void {
    this.#stream?.snapshot.abandon();
    this.#stream = undefined;
  }
}
