// Holds short replies until the end of the event loop turn, and sends them back to back. Alternating between requests and
// system calls costs a quarter of the throughput, because each evicts the other from the CPU caches.

import { JuteWriter } from '@corral/protocol';

export interface BatchedSender {
  readonly id: number;
  /** Sends bytes[start, end), which are valid only during the call. Must not add to the batch. */
  sendBatched(bytes: Uint8Array, start: number, end: number): void;
}

/** Output longer than this is sent at once: copying it would cost more than batching saves. */
export const batchedBytesMax = 2048;
/** A full batch is sent at once, which bounds the delay of its first reply. */
const sendersMax = 64;

const held = new JuteWriter(sendersMax * batchedBytesMax);
const senders: (BatchedSender | undefined)[] = [];
/** The offset in `held` at which each sender's bytes end. */
const ends: number[] = [];
let count = 0;
let isScheduled = false;
let lastId = -1;

/** Moves the content of `out` into the batch. */
export function sendLater(sender: BatchedSender, out: JuteWriter): void {
  // A single client has nothing to batch, so it needs no callback at the end of the turn.
  if (!isScheduled && sender.id === lastId) {
    sender.sendBatched(out.bytes, 0, out.length);
    return out.clear();
  }
  lastId = sender.id;
  held.rawFrom(out.bytes, 0, out.length);
  out.clear();
  senders[count] = sender;
  ends[count++] = held.length;
  // Send the first reply of an event loop turn at once: it is often the only one, so batching would only delay it.
  if (count === sendersMax || !isScheduled) sendBatch();
  if (!isScheduled) setImmediate(endOfTurn);
  isScheduled = true;
}

/** Sends the batch now. A sender in it must call this before it writes or closes, to keep its bytes in order. */
export function sendBatch(): void {
  for (let i = 0; i < count; i++) {
    senders[i]!.sendBatched(held.bytes, i === 0 ? 0 : ends[i - 1], ends[i]);
    senders[i] = undefined;
  }
  count = 0;
  held.clear();
}

function endOfTurn(): void {
  isScheduled = false;
  sendBatch();
}
