// Samples the reads that a client thread serves from its cache, whose paths the main thread never sees.

import { decodeText, intAt } from '@corral/protocol';
import { LoadSampler, unitsOf } from './load-sampler.ts';
import type { SampledRead, ToMain } from './messages.ts';

const batchMs = 100;

export class SampledReads {
  readonly #sampler = new LoadSampler();
  readonly #post: (message: ToMain) => void;
  readonly #reads: SampledRead[] = [];

  constructor(post: (message: ToMain) => void) {
    this.#post = post;
  }

  /** The request's opcode is at `at`, followed by its path. */
  readonly served = (serial: number, bytes: Uint8Array, at: number, replyBytes: number): void => {
    const weight = this.#sampler.weigh(unitsOf(replyBytes));
    if (weight === 0) return;
    const path = decodeText(bytes, at + 8, at + 8 + intAt(bytes, at + 4));
    if (this.#reads.length === 0) setTimeout(this.flush, batchMs).unref();
    this.#reads.push({ serial, opcode: intAt(bytes, at), path, weight });
  };

  readonly flush = (): void => {
    if (this.#reads.length > 0) this.#post({ kind: 'sampled', reads: this.#reads.splice(0) });
  };
}
