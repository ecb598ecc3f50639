// A standalone server: every write that is durable here is decided.

import type { Zxid } from '@corral/protocol';
import { Engine } from './engine.ts';
import type { Host, Input } from '../contract/effects.ts';
import { appendRecord } from '../log/log-codec.ts';
import type { ReplicaOptions } from '../contract/options.ts';
import { Pipeline } from '../pipeline/pipeline.ts';
import { Reaper } from '../state/reaper.ts';
import type { RestoredState } from '../state/restored-state.ts';
import { LogBatches } from '../zab/log-batches.ts';

export class Replica extends Engine {
  readonly pipeline: Pipeline;
  readonly zab = undefined;
  readonly isHandingOver = false;
  readonly #broadcast: LogBatches;
  #ops = 0;
  /** Proposed since the last decision was reported. */
  #proposed = 0;

  /** `key`: the secret behind session passwords. */
  constructor(options: ReplicaOptions, host: Host, state: RestoredState, replayed = 0, key = '') {
    super(options, host, state, replayed);
    this.#broadcast = new LogBatches(
      host,
      () => ++this.#ops,
      (zxid) => this.#decided(zxid),
    );
    this.pipeline = new Pipeline(options, host, state, {
      kind: 'leading',
      roster: { key, isAllCorral: true },
      lastZxid: state.tree.lastZxid,
      propose: (header, txn, digest) => {
        this.#proposed++;
        const out = this.#broadcast.log(header.zxid);
        const start = appendRecord(out, header, txn, digest);
        return out.length - start;
      },
    });
    this.reaper = new Reaper(state.tree, options);
  }

  get isIdle(): boolean {
    return this.#broadcast.idle;
  }

  protected override handle(input: Input): void {
    switch (input.kind) {
      case 'start':
        return; // it serves as soon as clients come
      case 'turn':
        this.#broadcast.turn();
        return this.pipeline.turn();
      case 'appended':
        return this.#broadcast.appended(input.op);
      case 'diskFailed':
        return this.halt(`the transaction log cannot be written: ${input.reason}`);
      default:
        return super.handle(input);
    }
  }

  protected flush(): void {
    this.pipeline.connections.flush(this.#broadcast.durable);
  }

  #decided(zxid: Zxid): void {
    this.pipeline.decided(zxid);
    this.snapshots.decided(this.#proposed, this.#broadcast.bytesAppended, this.state);
    this.#proposed = 0;
  }

  /** Begins a snapshot of what is applied now; false when one is being written already. */
  startSnapshot(): boolean {
    return this.snapshots.start(this.#broadcast.bytesAppended, this.state);
  }
}
