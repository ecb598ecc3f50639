// The ordinary clients, in a process of their own so that no event delays them. Takes a job as JSON, and prints a line once
// they send requests. At the end of its input, which lists windows of time, it prints a report.

import { json } from 'node:stream/consumers';
import { xids } from '@corral/protocol';
import { PipelineLink } from '../../generator/load-pipelined.ts';
import { loop } from '../../generator/loop.ts';
import { replyBytes } from '../../generator/requests.ts';
import { Run, pause } from '../../generator/run.ts';
import { BadReply, checkReply } from '../../generator/scanner.ts';
import { clientContext } from '../../generator/tls.ts';
import { useTls } from '../../generator/wire.ts';
import { nodesOf, pipelinedWorkloads } from '../../generator/workloads.ts';
import type { Job } from '../../generator/workloads.ts';
import { measuredIn, sharedNow } from './latency.ts';
import type { Report, Window } from './latency.ts';
import { randomWatches, watchesPerSession } from './watches.ts';

const job = JSON.parse(process.argv[2]) as Job;
if (job.tlsDirectory !== undefined) useTls(clientContext(job.tlsDirectory), job.ports);
const windows = json(process.stdin) as Promise<Window[]>;
const droppedAt: number[] = [];
let isReady = false;

class Recording extends Run {
  /** Preallocated, because growing it would stall the clients. */
  readonly #samples = new Float64Array(2 * job.perSecond! * job.seconds);
  readonly #clockOffset = sharedNow() - performance.now();
  #length = 0;

  get samples(): Float64Array {
    return this.#samples.subarray(0, this.#length);
  }

  override done(dueAt: number, now: number): void {
    if (this.#length === this.#samples.length) throw new Error(`the round exceeded its limit of ${job.seconds} s`);
    this.#samples[this.#length++] = dueAt + this.#clockOffset;
    this.#samples[this.#length++] = now - dueAt;
  }

  override async timed(warmupSeconds: number): Promise<void> {
    await pause(warmupSeconds * 1000);
    isReady = true;
    console.log('ready');
    await windows;
    this.stop();
  }
}

/** Replaces each watch that fires, so that their number stays constant. */
class WatchingLink extends PipelineLink {
  protected override opened(): void {
    this.append(randomWatches(watchesPerSession, nodesOf(job)));
    super.opened();
  }

  protected override received(): void {
    if (this.frame.xid === xids.watchEvent) this.append(randomWatches(1, nodesOf(job)));
    else if (this.frame.xid === xids.setWatches) checkReply(this.frame, xids.setWatches, replyBytes.header);
    else super.received();
  }

  protected override failed(error: Error): void {
    if (!isReady || error instanceof BadReply) return super.failed(error);
    droppedAt.push(sharedNow());
    this.turns.abandon(performance.now());
  }
}

const recording = new Recording([]);
await loop(job, recording, (options) => new WatchingLink(options, pipelinedWorkloads.mixOfFill));
const measured = (await windows).map((window) => measuredIn(recording.samples, window));
console.log(JSON.stringify({ measured, droppedAt } satisfies Report));
