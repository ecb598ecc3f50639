// Proposals that a learner cannot read, as an Apache leader or a newer release may send them.

import { JuteReader } from '@corral/protocol';
import type { Pipe } from './pipe.ts';

/** Byte offsets of fields in a PROPOSAL packet. */
const zxidAt = 4;
const txnTypeAt = 16 + 28;
const unknownType = 77;

export class Garbling {
  readonly #learner: number;
  readonly #repeats: boolean;
  #zxid: number | undefined;

  /** Corrupts the next proposal to `learner`; with `repeats`, every resend too, so it can only catch up by SNAP. */
  constructor(learner: number, repeats: boolean) {
    this.#learner = learner;
    this.#repeats = repeats;
  }

  /** Gives the targeted proposal an unknown type. Call it after `pipe.tap` has parsed `bytes`, before `pipe.add`. */
  apply(pipe: Pipe, bytes: Uint8Array): Uint8Array {
    if (pipe.to !== this.#learner || pipe.isOver || (this.#zxid !== undefined && !this.#repeats)) return bytes;
    for (const { name, start } of pipe.tap?.seen ?? []) {
      const at = start - pipe.delivered - pipe.waiting;
      if (name !== 'proposal' || at < 0) continue;
      const zxid = new JuteReader(bytes, at + zxidAt).longNumber();
      if ((this.#zxid ??= zxid) === zxid) return bytes.with(at + txnTypeAt, unknownType);
    }
    return bytes;
  }
}
