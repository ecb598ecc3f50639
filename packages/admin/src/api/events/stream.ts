// One stream of server-sent events: pulls from its feeds four times a second, while its reader keeps up.

import { PassThrough } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { ProblemError, topics } from '@corral/api';
import type { EventData, EventName, TopicName } from '@corral/api';
import { timeShare } from '@corral/platform';
import { formatZxid } from '@corral/protocol';
import type { TreeCall } from '../context/call.ts';
import { refusalFor } from '../web/callers.ts';
import type { Feed } from '../context/feed.ts';

export const streamLimits = {
  pollMs: 250,
  floodedPollMs: 1000,
  heartbeatMs: 15_000,
  /** An event stream whose client reads nothing for this long is closed. */
  stalledMsMax: 60_000,
  /** If the events of one poll exceed this length, the reader gets a `reset` event instead. */
  batchCharactersMax: 1 << 20,
  /** Reconnect delay for browsers. */
  retryMs: 1000,
} as const;

export interface Subscription {
  /** The topic as written in the request, such as `tree:/a`. */
  readonly text: string;
  readonly name: TopicName;
  readonly path: string;
}

const eventText = (name: EventName, json: string, id: number): string =>
  `event: ${name}\nid: ${formatZxid(id)}\ndata: ${json}\n\n`;

export class EventStream {
  readonly output = new PassThrough();
  readonly #call: TreeCall;
  readonly #feeds: { readonly name: TopicName; readonly feed: Feed<TopicName> }[] = [];
  /** The client of this event stream has been sent all events up to this zxid. */
  #position = 0;
  #wroteAt = performance.now();
  /** True if a poll was skipped because of backpressure. */
  #wasStalled = false;

  constructor(call: TreeCall) {
    this.#call = call;
  }

  get #lastZxid(): number {
    return this.#call.tree.lastZxid();
  }

  get #pauseMs(): number {
    return this.#feeds.some(({ feed }) => feed.isFlooded) ? streamLimits.floodedPollMs : streamLimits.pollMs;
  }

  /** Resolves when the stream is over. `resumeAfter`: the id of the last event that the reader has. */
  async run(subscriptions: readonly Subscription[], resumeAfter: number | undefined): Promise<void> {
    const { signal, onError } = this.#call;
    try {
      this.#write(`retry: ${streamLimits.retryMs}\n\n`);
      for (const subscription of subscriptions) if (!signal.aborted) await this.#subscribe(subscription);
      this.#position = resumeAfter ?? this.#lastZxid;
      if (resumeAfter !== undefined) await this.#poll();
      this.#send('ready', { zxid: formatZxid(this.#position) });
      do await sleep(this.#pauseMs, undefined, { signal });
      while (await this.#step());
    } catch (error) {
      if (!signal.aborted) onError(error);
    } finally {
      for (const { feed } of this.#feeds) feed.close?.();
      if (this.output.writableNeedDrain) this.#call.reply.raw.destroy();
      else this.output.end();
    }
  }

  async #subscribe({ text, name, path }: Subscription): Promise<void> {
    try {
      const refusal = refusalFor(this.#call.caller, topics[name].needs);
      if (refusal !== undefined) throw refusal;
      this.#feeds.push({ name, feed: await this.#call.subscribe(name, path) });
    } catch (error) {
      if (!(error instanceof ProblemError)) throw error;
      const event: EventData<'refused'> = { topic: text, problem: error.problem };
      this.#write(`event: refused\ndata: ${JSON.stringify(event)}\n\n`);
    }
    await timeShare.slice('scans');
  }

  /** Runs one polling round of the event stream. Returns false if the stream must end. */
  async #step(): Promise<boolean> {
    const can = this.#call.caller.can();
    if (!can.read || !this.#feeds.every(({ name }) => can[topics[name].needs])) return false;
    const quietMs = performance.now() - this.#wroteAt;
    if (this.output.writableNeedDrain) {
      this.#wasStalled = true;
      return quietMs < streamLimits.stalledMsMax;
    }
    // An id without data advances the browser's resume position without dispatching an event.
    if (quietMs >= streamLimits.heartbeatMs) this.#write(`: heartbeat\nid: ${formatZxid(this.#position)}\n\n`);
    await this.#poll();
    this.#wasStalled = false;
    return true;
  }

  async #poll(): Promise<void> {
    const [after, upTo] = [this.#position, this.#lastZxid];
    this.#position = upTo;
    // Send `reset` if the reader's zxid is ahead of this server, or precedes the last snapshot restore.
    if (after > upTo || after < this.#call.tree.restoredAt()) return this.#reset();
    const events: (readonly [TopicName, string])[] = [];
    let [characters, isLost] = [0, false];
    for (const { name, feed } of this.#feeds) {
      const polled = await feed.poll(after, upTo);
      if (polled === 'lost') isLost = true;
      else if (polled !== undefined) {
        const json = JSON.stringify(polled);
        events.push([name, json]);
        characters += json.length;
      }
      if (characters > streamLimits.batchCharactersMax) return this.#reset();
      if (after < upTo) await timeShare.slice('scans');
    }
    // Only the last event advances the id, so a reader that disconnects mid-batch receives the whole batch again.
    const idOf = (i: number): number => (i === events.length - 1 && !isLost ? upTo : after);
    events.forEach(([name, json], i) => this.#write(eventText(name, json, idOf(i))));
    if (isLost) this.#reset();
  }

  #reset(): void {
    this.#send('reset', { reason: this.#wasStalled ? 'slow' : 'gap', zxid: formatZxid(this.#position) });
  }

  #send<N extends 'ready' | 'reset'>(name: N, data: EventData<N>): void {
    this.#write(eventText(name, JSON.stringify(data), this.#position));
  }

  #write(text: string): void {
    this.#wroteAt = performance.now();
    this.output.write(text);
  }
}
