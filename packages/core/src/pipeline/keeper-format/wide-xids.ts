// 64-bit xids of one connection. A transaction has room for 32 bits, so each request gets a 32-bit alias on arrival,
// and its reply gets the original back.

import { intAt, opcodes, traceContext, xids } from '@corral/protocol';
import type { JuteReader, JuteWriter } from '@corral/protocol';

/** Higher xids would mark a write as traced. */
const aliasMax = traceContext.firstXid - 1;

export class WideXids {
  /** Xids of the unanswered requests, by alias. */
  readonly #originals = new Map<number, bigint>();
  #lastAlias = 0;

  /** Copies a request to `to`, with a 32-bit xid. Throws ProtocolError if its header is incomplete. */
  narrow(request: JuteReader, to: JuteWriter): void {
    const xid = request.long();
    const opcode = request.int();
    // The reply to a ping has a fixed xid, and would never release an alias.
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
