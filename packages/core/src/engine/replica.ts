// A standalone server: a write is committed as soon as it is durable locally.

import { epochOf } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';
import { Engine } from './engine.ts';
import type { Host, Input } from '../contract/effects.ts';
import { appendRecord } from '../log/log-codec.ts';
import { moveData } from '../log/txn-views.ts';
import type { ReplicaOptions } from '../contract/options.ts';
import { Pipeline } from '../pipeline/pipeline.ts';
import { Reaper } from '../state/reaper.ts';
import type { RestoredState } from '../state/restored-state.ts';
import { LogBatches } from '../zab/log-batches.ts';
import { batchBytesMax } from '../zab/queue-limits.ts';
import { inFlightBytesMax } from '../pipeline/writes/write-queue.ts';

export class Replica extends Engine {
  readonly pipeline: Pipeline;
  readonly zab = undefined;
  readonly isHandingOver = false;
  protected readonly lease = undefined;
  readonly #broadcast: LogBatches;
  #ops = 0;
  /** Proposals since the last commit, for the snapshot schedule. */
  #proposed = 0;

  /** `key`: the secret from which session passwords are derived. */
  constructor(options: ReplicaOptions, host: Host, state: RestoredState, replayed = 0, key = '') {
    super(options, host, state, replayed);
    this.#broadcast = new LogBatches(
      host,
      () => ++this.#ops,
      (zxid) => this.#committed(zxid),
      () => state.tree.lastZxid,
      batchBytesMax(inFlightBytesMax(options)),
    );
    let epoch = epochOf(state.tree.lastZxid);
    this.pipeline = new Pipeline(options, host, state, {
      kind: 'leading',
      roster: { key, isAllCorral: true },
      lastZxid: state.tree.lastZxid,
      propose: (header, txn, digest) => {
        this.#proposed++;
        if (epochOf(header.zxid) > epoch) host.enterEpochAlone?.((epoch = epochOf(header.zxid)));
        const out = this.#broadcast.log(header.zxid);
        const start = appendRecord(out, header, txn, digest);
        moveData(txn, out.bytes, start);
        return out.length - start;
      },
    });
    this.reaper = new Reaper(state.tree, options);
  }

  get pendingLogBytes(): number {
    return this.#broadcast.pendingBytes;
  }

  get isIdle(): boolean {
    return this.#broadcast.idle;
  }

  protected override handle(input: Input): void {
    switch (input.kind) {
      case 'start':
        return; // a standalone server needs no election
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

  protected override tick(): void {
    this.#broadcast.tick();
    super.tick();
  }

  protected flush(): void {
    this.pipeline.connections.flush(this.#broadcast.durable);
  }

  #committed(zxid: Zxid): void {
    this.pipeline.committed(zxid);
    this.snapshots.committed(this.#proposed, this.#broadcast.bytesAppended, this.state);
    this.#proposed = 0;
  }
}
