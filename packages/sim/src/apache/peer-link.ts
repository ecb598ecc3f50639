// A quorum connection that is read one packet at a time, like the blocking reads of an Apache thread.

import type { DiskOp, IncomingSnapshot, PeerLink } from '@corral/core';
import { JuteWriter, PacketReader, packetTypes, writePacket } from '@corral/protocol';
import type { PacketName, QuorumPacket, Zxid } from '@corral/protocol';

type Body = Uint8Array | ((out: JuteWriter) => void) | null;

export class QuorumLink {
  readonly #link: PeerLink;
  readonly #reader = new PacketReader();
  readonly out = new JuteWriter(64);
  isOpen = true;

  constructor(link: PeerLink) {
    this.#link = link;
  }

  received(bytes: Uint8Array, start: number, end: number): void {
    this.#reader.push(bytes.slice(start, end));
  }

  next(): QuorumPacket | undefined {
    return this.isOpen ? this.#reader.next() : undefined;
  }

  /** Feeds buffered bytes to a snapshot, and keeps those that follow its end. */
  feedSnapshot(snapshot: IncomingSnapshot): void {
    const bytes = this.#reader.takeRest();
    this.#reader.push(bytes, snapshot.push(bytes, 0, bytes.length));
  }

  send(name: PacketName, zxid: Zxid, body: Body = null, identities: QuorumPacket['authinfo'] = null): void {
    writePacket(this.out, packetTypes[name], zxid, typeof body === 'function' ? bytesOf(body) : body, identities);
  }

  flush(durable: DiskOp): void {
    if (this.isOpen && this.out.length > 0) this.#link.send(this.out.detach(64), durable);
  }

  close(durable: DiskOp): void {
    this.flush(durable);
    if (this.isOpen) this.#link.close();
    this.isOpen = false;
  }
}

export function bytesOf(write: (out: JuteWriter) => void): Uint8Array {
  const out = new JuteWriter(64);
  write(out);
  return out.view();
}
