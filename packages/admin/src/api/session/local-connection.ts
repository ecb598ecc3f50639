// An in-process client connection. The core treats it like any socket.
//
// The core calls `Link` methods during a step, so they must defer anything that would feed it another input.

import { ProblemError } from '@corral/api';
import type { ClientOrigin, Link } from '@corral/core';
import { outputBuffers } from '@corral/member';
import type { ClientListener, EngineHost } from '@corral/member';
import { JuteReader, JuteWriter, decodeText, intAt, xids } from '@corral/protocol';
import { pauseIfLarge } from '../common/large-buffers.ts';

/** Replies in a larger buffer are not copied out of it. */
const copiedBytesMax = 64 << 10;

export interface ConnectionParts {
  readonly host: EngineHost;
  readonly listener: Pick<ClientListener, 'adopt'>;
}

interface Waiting {
  readonly sentAt: number;
  readonly resolve: (frame: JuteReader) => void;
  readonly reject: (error: Error) => void;
}

export type WatchListener = (type: number, path: string, zxid: number) => void;

const lost = (): ProblemError =>
  new ProblemError('ConnectionLoss', 'the server lost its leader or is stopping; a write may or may not have happened');

const hasFrame = ({ bytes, length }: JuteWriter, at: number): boolean =>
  at + 4 <= length && at + 4 + intAt(bytes, at) <= length;

export class LocalConnection implements Link {
  readonly id: number;
  readonly out = outputBuffers.create();
  readonly backlog = 0;
  /** Callers share the connection, and HTTP has a status for too many requests. */
  readonly isNeverDelayed = true;
  readonly #host: EngineHost;
  readonly #release: () => void;
  readonly #onEvent: WatchListener;
  /** Requests that await a reply, oldest first: replies arrive in request order. */
  readonly #waiting: Waiting[] = [];
  readonly #unsent: Uint8Array[] = [];
  /** The start of a reply that the core sends in slices. */
  readonly #begun = outputBuffers.create();
  #isPaused = false;
  isOpen = true;

  constructor({ host, listener }: ConnectionParts, origin: ClientOrigin, onEvent: WatchListener) {
    this.#host = host;
    this.#onEvent = onEvent;
    ({ id: this.id, release: this.#release } = listener.adopt(this));
    host.opened(this, origin);
  }

  get inFlight(): number {
    return this.#waiting.length;
  }

  /** Age of the oldest request in flight. */
  get waitedMs(): number {
    return this.#waiting.length === 0 ? 0 : performance.now() - this.#waiting[0].sentAt;
  }

  /**
   * Sends a frame, and resolves to the frame that answers it. Rejects with ConnectionLoss or TooLarge. `weight` is the
   * work that the frame causes apart from its length, in bytes.
   */
  async exchange(write: (to: JuteWriter) => void, weight = 0): Promise<JuteReader> {
    const writer = new JuteWriter();
    const start = writer.beginFrame();
    write(writer);
    writer.endFrame(start);
    // Reject an oversized request here, because the core would close the connection, which other callers share.
    const { frameBytesMax } = this.#host.options;
    if (writer.length - 4 > frameBytesMax)
      throw new ProblemError(
        'TooLarge',
        `the request exceeds the limit of ${frameBytesMax} bytes (jute.maxbuffer), paths included`,
      );
    const pause = pauseIfLarge(writer.length + weight);
    if (pause !== undefined) await pause;
    if (!this.isOpen) throw lost();
    return new Promise((resolve, reject) => {
      this.#waiting.push({ sentAt: performance.now(), resolve, reject });
      this.#unsent.push(writer.view());
      this.#send();
    });
  }

  #send(): void {
    while (this.isOpen && !this.#isPaused && this.#unsent.length > 0) {
      const frame = this.#unsent.shift()!;
      this.#host.received(this, frame, 0, frame.length);
    }
  }

  flush(): void {
    if (this.#begun.length === 0) return this.#deliver(this.out);
    this.#begun.raw(this.out.view());
    outputBuffers.reuse(this.out);
    if (hasFrame(this.#begun, 0)) this.#deliver(this.#begun);
  }

  /** Handles the complete frames, and keeps the rest. */
  #deliver(out: JuteWriter): void {
    const all = new JuteReader(out.bytes, 0, out.length);
    const isGrown = out.bytes.length > copiedBytesMax;
    while (this.isOpen && hasFrame(out, all.at)) {
      const end = all.int() + all.at;
      const start = all.at;
      if (all.int() === xids.watchEvent) this.#event(all);
      else
        this.#waiting
          .shift()
          ?.resolve(new JuteReader(out.bytes[isGrown ? 'subarray' : 'slice'](start, end), 0, end - start, end - start));
      all.at = end;
    }
    const rest = out.bytes.slice(all.at, all.end);
    if (isGrown) outputBuffers.giveAway(out);
    else outputBuffers.reuse(out);
    if (this.isOpen) this.#begun.raw(rest);
  }

  #event(frame: JuteReader): void {
    const zxid = frame.longNumber();
    frame.int(); // error
    const type = frame.int();
    frame.int(); // state
    const length = frame.int();
    this.#onEvent(type, decodeText(frame.bytes, frame.at, frame.at + length), zxid);
  }

  close(): void {
    this.flush();
    this.cut();
  }

  cut(): void {
    if (!this.isOpen) return;
    this.isOpen = false;
    for (const { reject } of this.#waiting.splice(0)) reject(lost());
    queueMicrotask(() => {
      this.#host.closed(this);
      this.#release();
    });
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    queueMicrotask(() => this.#send());
  }
}
