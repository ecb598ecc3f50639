// Copies client labels to the other members, through the leader. The first line of a message gives its kind:
//
//   new          labels that the receiver cannot have yet
//   again        labels that the receiver may have
//   since ZXID   a learner has joined, and asks for the labels that it has missed
//   flush        a reader waits for the labels that the receiver holds back for its next batch

import type { InputBody } from '@corral/core';
import { timeShare } from '@corral/platform';
import { formatZxid } from '@corral/protocol';
import { formatLabels, labelBlockOf, parseLabels } from '@corral/storage';
import type { LabelRecord } from '@corral/storage';
import type { LabelStore } from './label-store.ts';

type Recipients = (sid: number) => boolean;

interface Listener {
  /** Labels of another member are in the store, and not yet in its files. */
  added(): void;
  asked(): void;
  readonly failed: (error: unknown) => void;
}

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
  readonly #listener: Listener;
  /** Ids of the members that have just joined, and are being sent the client labels (who wrote) that they missed. */
  readonly #joining = new Set<number>();
  #queue = Promise.resolve();
  #queuedBytes = 0;

  constructor(store: LabelStore, step: (input: InputBody) => void, listener: Listener) {
    this.#store = store;
    this.#step = step;
    this.#listener = listener;
  }

  publish(records: readonly LabelRecord[]): void {
    this.#send('new', records, everyone).catch(this.#listener.failed);
  }

  /** Asks the other members to publish now. */
  ask(to: Recipients = everyone): void {
    this.#sendText('flush\n', to);
  }

  /** On a learner that has joined a leader: exchanges client labels (who wrote) from `zxid` on, in both directions. */
  joined(zxid: number): void {
    this.#sendText(`since ${formatZxid(zxid)}\n`, everyone);
    this.#repeat(zxid, everyone).catch(this.#listener.failed);
  }

  /** Queues a message from member `from`. It is handled later, because the engine is in the middle of an event. */
  received(from: number, bytes: Uint8Array): void {
    const size = bytes.length + overheadBytes;
    if (this.#queuedBytes + size > queuedBytesMax) return;
    const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString();
    this.#queuedBytes += size;
    this.#queue = this.#queue
      .then(() => this.#handle(from, text))
      .catch(this.#listener.failed)
      .finally(() => (this.#queuedBytes -= size));
  }

  async #handle(from: number, text: string): Promise<void> {
    // A leader passes a message on to its other learners. A learner has no other recipient.
    const others: Recipients = (sid) => sid !== from;
    if (text === 'flush\n') {
      this.ask(others);
      return this.#listener.asked();
    }
    const [head, kind, zxid] = /^(?:(new|again)|since (0x[\da-f]{1,14}))\n/.exec(text) ?? [];
    if (head === undefined) return;
    if (kind === undefined) return void this.#answer(from, Number(zxid)).catch(this.#listener.failed);
    const added: LabelRecord[] = [];
    for (const record of await parseLabels(text.slice(head.length))) {
      if (kind === 'again' && (await this.#store.has(record))) continue;
      this.#store.add(record);
      added.push(record);
    }
    this.#listener.added();
    await this.#send(kind, added, others);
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
