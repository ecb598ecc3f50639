// Copies client labels to the other members, through the leader. The first line of a message gives its kind:
//
//   new          labels that the receiver cannot have yet
//   again        labels that the receiver may have
//   since ZXID   a learner has joined, and asks for the labels that it has missed

import type { InputBody } from '@corral/core';
import { timeShare } from '@corral/platform';
import { formatZxid } from '@corral/protocol';
import { formatLabels, labelBlockOf, parseLabels } from '@corral/storage';
import type { LabelRecord } from '@corral/storage';
import type { LabelStore } from './label-store.ts';

type Recipients = (sid: number) => boolean;

const recordsPerMessage = 256;
/**
 * Most files of client labels (who wrote) sent to a joining member. One that missed more gets a snapshot, not a log.
 */
const blocksRepeated = 4;
/** Limit on the received messages that wait to be handled. Further ones are dropped. */
const queuedBytesMax = 16 << 20;
/** Added to the size of each queued message, so that the queue's byte limit also bounds many short messages. */
const overheadBytes = 1024;
const everyone: Recipients = () => true;

export class LabelExchange {
  readonly #store: LabelStore;
  readonly #step: (input: InputBody) => void;
  readonly #added: () => void;
  readonly #failed: (error: unknown) => void;
  /** Ids of the members that have just joined, and are being sent the client labels (who wrote) that they missed. */
  readonly #joining = new Set<number>();
  #queue = Promise.resolve();
  #queuedBytes = 0;

  constructor(
    store: LabelStore,
    step: (input: InputBody) => void,
    added: () => void,
    failed: (error: unknown) => void,
  ) {
    this.#store = store;
    this.#step = step;
    this.#added = added;
    this.#failed = failed;
  }

  publish(records: readonly LabelRecord[]): void {
    this.#send('new', records, everyone).catch(this.#failed);
  }

  /** On a learner that has joined a leader: exchanges client labels (who wrote) from `zxid` on, in both directions. */
  joined(zxid: number): void {
    this.#sendText(`since ${formatZxid(zxid)}\n`, everyone);
    this.#repeat(zxid, everyone).catch(this.#failed);
  }

  /** Queues a message from member `from`. It is handled later, because the engine is in the middle of an event. */
  received(from: number, bytes: Uint8Array): void {
    const size = bytes.length + overheadBytes;
    if (this.#queuedBytes + size > queuedBytesMax) return;
    const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString();
    this.#queuedBytes += size;
    this.#queue = this.#queue
      .then(() => this.#handle(from, text))
      .catch(this.#failed)
      .finally(() => (this.#queuedBytes -= size));
  }

  async #handle(from: number, text: string): Promise<void> {
    const [head, kind, zxid] = /^(?:(new|again)|since (0x[\da-f]{1,14}))\n/.exec(text) ?? [];
    if (head === undefined) return;
    if (kind === undefined) return void this.#answer(from, Number(zxid)).catch(this.#failed);
    const added: LabelRecord[] = [];
    for (const record of await parseLabels(text.slice(head.length))) {
      if (kind === 'again' && (await this.#store.has(record))) continue;
      this.#store.add(record);
      added.push(record);
    }
    this.#added();
    // A leader forwards the new client labels to its other learners. On a learner, this sends nothing.
    await this.#send(kind, added, (sid) => sid !== from);
  }

  async #answer(learner: number, zxid: number): Promise<void> {
    if (this.#joining.has(learner)) return;
    this.#joining.add(learner);
    try {
      await this.#repeat(zxid, (sid) => sid === learner);
      await this.#send('again', this.#store.live(), (sid) => sid === learner);
    } finally {
      this.#joining.delete(learner);
    }
  }

  async #repeat(since: number, to: Recipients): Promise<void> {
    const { files } = this.#store;
    const blocks = (await files.blocks()).filter((block) => block >= labelBlockOf(since));
    for (const block of blocks.slice(-blocksRepeated)) {
      const missed = (await files.read(block)).filter(({ zxid }) => zxid >= since);
      await this.#send('again', missed, to);
    }
  }

  async #send(kind: string, records: readonly LabelRecord[], to: Recipients): Promise<void> {
    for (let at = 0; at < records.length; at += recordsPerMessage) {
      this.#sendText(`${kind}\n${formatLabels(records.slice(at, at + recordsPerMessage))}`, to);
      await timeShare.slice('scans');
    }
  }

  #sendText(text: string, to: Recipients): void {
    this.#step({ kind: 'sendLabels', data: Buffer.from(text), to });
  }
}
