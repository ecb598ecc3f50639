// 64-bit xids of one connection. A transaction has room for 32 bits, so each request gets a 32-bit alias on arrival,
// and its reply gets the original back.

import { intAt, opcodes, traceContext, xids } from '@corral/protocol';
import type { JuteReader, JuteWriter } from '@corral/protocol';

/** The highest 32-bit xid that may stand in for a 64-bit one. Higher xids are reserved for traced writes. */
const aliasMax = traceContext.firstXid - 1;

export class WideXids {
  /** The 64-bit xids of unanswered requests, keyed by the 32-bit xid that stands in for each. */
  readonly #originals = new Map<number, bigint>();
  #lastAlias = 0;

  /** Copies a request to `to`, with a 32-bit xid. Throws ProtocolError if its header is incomplete. */
  narrow(request: JuteReader, to: JuteWriter): void {
    const xid = request.long();
    const opcode = request.int();
    // A ping gets no 32-bit alias: its reply has a fixed xid, so the alias would never be released.
    to.int(opcode === opcodes.ping ? xids.ping : this.#alias(xid));
    to.int(opcode);
    to.rawFrom(request.bytes, request.at, request.end);
  }

  #alias(xid: bigint): number {
    this.#lastAlias = (this.#lastAlias % aliasMax) + 1;
    this.#originals.set(this.#lastAlias, xid);
    return this.#lastAlias;
  }

  /** Gives the last reply or event in `out`, which starts at `frame`, its 64-bit xid. */
  widen(out: JuteWriter, frame: number): void {
    const alias = intAt(out.bytes, frame + 4);
    const xid = this.#originals.get(alias) ?? BigInt(alias);
    this.#originals.delete(alias);
    const end = out.skip(4);
    out.bytes.copyWithin(frame + 12, frame + 8, end);
    out.setInt(frame + 4, Number(xid >> 32n));
    out.setInt(frame + 8, Number(BigInt.asIntN(32, xid)));
  }
}
