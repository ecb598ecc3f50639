// Queue of received frames. It makes the application see replies and watch events in wire order.

import { JuteReader, xids } from '@corral/protocol';
import type { Clock } from '../lib/clock.ts';
import type { Frame } from '../transport/frames.ts';

export class Inbox {
  readonly #clock: Clock;
  readonly #handle: (frame: Frame) => void;
  #frames: Frame[] = [];
  #drainPlanned = false;
  #settledThisTurn = false;

  constructor(clock: Clock, handle: (frame: Frame) => void) {
    this.#clock = clock;
    this.#handle = handle;
  }

  push(frames: readonly Frame[]): void {
    for (const frame of frames) this.#frames.push(frame);
    if (!this.#drainPlanned) this.#drain();
  }

  /** Discards the frames of the previous connection. */
  clear(): void {
    this.#frames = [];
  }

  /** Records that a call's promise settled in this event loop turn, so the code awaiting it has not run yet. */
  settled(): void {
    this.#settledThisTurn = true;
  }

  /**
   * Handles frames in order. A watch event that follows a reply is deferred to the next event-loop turn, so that the
   * code awaiting the reply runs first.
   */
  #drain(): void {
    this.#drainPlanned = false;
    this.#settledThisTurn = false;
    for (let frame = this.#frames[0]; frame !== undefined; frame = this.#frames[0]) {
      if (this.#settledThisTurn && isEvent(frame)) {
        this.#drainPlanned = true;
        return this.#clock.soon(() => this.#drain());
      }
      this.#frames.shift();
      this.#handle(frame);
    }
  }

  /** Handles all remaining frames without yielding, because the connection has closed. */
  drainAll(): void {
    const frames = this.#frames;
    this.#frames = [];
    for (const frame of frames) this.#handle(frame);
  }
}

const isEvent = (frame: Frame): boolean =>
  frame.kind === 'frame' && frame.bytes.length > 4 && new JuteReader(frame.bytes).int() === xids.watchEvent;
